import MeshCore
import Simulator
import Testing

@Suite("The bytes of a simulated file")
struct ByteDiskTests {
    @Test("Padded appends, overwrites and flipped bits read back as from a plain array", arguments: 1...UInt64(20))
    func content(seed: UInt64) throws {
        let file = Storage.File.segment(1)
        var disk = ByteDisk()
        try disk.perform(.create(file, byteCount: 0), capacity: .max)
        disk.flush()
        var expected: [UInt8] = []
        var draws: UInt64 = 0
        func number(below bound: Int) -> Int {
            draws += 1
            return Int(Random.further(seed, draws) % UInt64(bound))
        }
        for _ in 0..<60 {
            // Zeros come before, between and after the other bytes, and some writes have nothing else.
            var bytes = [UInt8](repeating: 0, count: 1 + number(below: 200))
            for _ in 0..<number(below: 4) { bytes[number(below: bytes.count)] = UInt8(1 + number(below: 255)) }
            let offset = number(below: 5) == 0 ? number(below: expected.count + 40) : expected.count
            try disk.perform(.write(file, at: Int64(offset), bytes), capacity: .max)
            try disk.perform(.sync(file), capacity: .max)
            expected += [UInt8](repeating: 0, count: max(offset + bytes.count - expected.count, 0))
            expected.replaceSubrange(offset..<offset + bytes.count, with: bytes)
            if number(below: 8) == 0 {
                let position = number(below: expected.count)
                let didFlip = disk.flipBit(0, ofByteAt: Int64(position), in: file)
                #expect(didFlip)
                expected[position] ^= 1
            }
            if number(below: 8) == 0 { disk.crash(keptNames: 0, sectorBytes: 512) { _ in .lost } }
            #expect(try disk.read(file, at: 0, count: expected.count + 1) == expected)
        }
    }
}
