import MeshCore
import MeshTestKit
import Testing

@Suite("IndexTable")
struct IndexTableTests {
    @Test("A table finds exactly the indices that it contains, also when hashes repeat", arguments: [40, 12_000])
    func matchesModel(size: Int) {
        var rng = RandomStream(seed: 1)
        var hashes = (0..<size).map { _ in UInt64(rng.number(below: 1 << 40)) }
        for index in stride(from: 1, to: size, by: 8) { hashes[index] = hashes[index - 1] }
        var table = IndexTable()
        var isPresent = [Bool](repeating: false, count: size)
        func matches(_ index: Int) -> Bool {
            table.index(of: hashes[index]) { $0 == index } == (isPresent[index] ? index : nil)
        }
        // Long runs of insertions fill the buffer of a large table; the later steps mix them with removals.
        let steps = Array(0..<size / 2) + (0..<2 * size).map { _ in rng.number(below: size) }
        for index in steps {
            if isPresent[index] {
                table.remove(index, hash: hashes[index])
            } else {
                table.insert(index, hash: hashes[index])
            }
            isPresent[index].toggle()
            if !matches(index) { Issue.record("the table is wrong after a change of \(index)") }
        }
        #expect((0..<size).allSatisfy(matches))
    }
}
