import MeshCore
import MeshTables
import Testing

/// The compression of the rows in batches and snapshots.
@Suite struct CompressionTests {
    /// Returns bytes of which each value is about half as frequent as the previous, or else uniform ones.
    private static func sample(count: Int, values: UInt64, isSkewed: Bool = false) -> [UInt8] {
        var state = UInt64(count)
        return (0..<count).map { _ in
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return UInt8(isSkewed ? UInt64(state.leadingZeroBitCount) : (state >> 40) % values)
        }
    }

    @Test(arguments: [0, 1, 8, 9, 257, 3_000, 20_000]) func `Any bytes return unchanged`(count: Int) throws {
        let uniform = [1, 2, 16, 256].map { Self.sample(count: count, values: $0) }
        for input in uniform + [Self.sample(count: count, values: 0, isSkewed: true), uniform[3] + uniform[3]] {
            #expect(try Compression.decompress(Compression.compress(input)).storage == input)
        }
    }

    @Test func `Hexadecimal digits and repetitions take about half the space`() {
        #expect(Compression.compress(Self.sample(count: 8_000, values: 16)).count < 4_200)
        let random = Self.sample(count: 4_000, values: 256)
        #expect(Compression.compress(random + random).count < 4_200)
    }

    @Test func `A truncated block is refused, and a damaged one is refused or keeps its size`() {
        let input = Self.sample(count: 400, values: 8) + Self.sample(count: 400, values: 8)
        let block = Compression.compress(input).storage
        for index in stride(from: 2, to: block.count, by: 3) {
            #expect(throws: WireError.self) { try Compression.decompress(Bytes(Array(block[..<index]))) }
            var damaged = block
            damaged[index] ^= 0x55
            #expect([nil, input.count].contains(try? Compression.decompress(Bytes(damaged)).count))
        }
    }

    @Test func `A batch of several blocks arrives whole`() throws {
        let computers = try Computers("CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, v)", ["t"])
        try computers.run("a", "INSERT INTO t SELECT key, hex(zeroblob(70000)) || key FROM json_each('[0,0,0,0,0]')")
        #expect(try computers["a"].batches(after: computers["b"].progress).map { $0.bytes.count < 1_000 } == [true])
        try computers.expect("SELECT count(*) FROM t WHERE v = hex(zeroblob(70000)) || id", "5")
    }
}
