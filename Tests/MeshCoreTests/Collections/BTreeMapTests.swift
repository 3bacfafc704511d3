import MeshCore
import MeshTestKit
import Testing

@Suite("BTreeMap")
struct BTreeMapTests {
    private func compare(_ map: BTreeMap<Int, Int>, _ model: [Int: Int], at key: Int) {
        let keys = model.keys.sorted()
        let rank = keys.count { $0 < key }
        #expect(map.isBalanced && map.count == keys.count)
        #expect(map.keys == keys && map.values == keys.map { model[$0] })
        #expect(map.rank(of: key) == rank && map[key] == model[key])
        #expect(map.elements(from: rank).prefix(70).map { $0.key } == Array(keys[rank...].prefix(70)))
    }

    @Test("A map and its copies match a dictionary while it grows to three levels and empties", arguments: 1...3)
    func matchesModel(seed: Int) {
        var rng = RandomStream(seed: UInt64(seed))
        var (map, model) = (BTreeMap<Int, Int>(), [Int: Int]())
        var copy = (map: map, model: model)
        let size = 5_000
        // Ascending, descending and scattered.
        let order = (0..<size).map { $0 * [1, size - 1, 1_237][seed - 1] % size }
        let mixed = order.map { _ in (Int(rng.number(below: 5_000)), rng.number(below: 2) == 0) }
        for (step, (key, isSet)) in (order.map { ($0, true) } + mixed + order.map { ($0, false) }).enumerated() {
            let old = map.set(isSet ? step : nil, for: key)
            if old != model[key] { Issue.record("step \(step) returns a wrong value") }
            model[key] = isSet ? step : nil
            guard step % 997 == 0 else { continue }
            compare(map, model, at: key)
            compare(copy.map, copy.model, at: key)
            copy = (map, model)
        }
        #expect(map.isEmpty && map.isBalanced)
    }

    @Test("A store's snapshot lists keys of any length in the order of their bytes", arguments: 1...3)
    func store(seed: Int) throws {
        var rng = RandomStream(seed: UInt64(seed))
        var (store, model) = (KeyValueStore(), [Bytes: Bytes]())
        for step in 0..<1_500 {
            // Mostly zeros, which also pad the abbreviated keys.
            let bytes: [UInt8] = (0...rng.number(below: 22)).map { _ in rng.number(below: 10) == 0 ? 255 : 0 }
            let key = Bytes(bytes).part(1..<bytes.count)
            #expect(store.value(of: key) == model[key])
            model[key] = rng.number(below: 4) == 0 ? nil : Bytes("\(step)")
            _ = store.apply(.init(id: 1, model[key].map { .put(key: key, value: $0) } ?? .delete(key: key)))
        }
        var writer = WireWriter()
        writer.field(model.count)
        for (key, value) in model.sorted(by: { $0.key < $1.key }) { writer.fields(key, value) }
        writer.field(store.sessions)
        var position: Int? = 0
        var parts: [UInt8] = []
        while position != nil { parts += store.snapshotPart(at: &position, byteLimit: 100).slice }
        #expect(parts == writer.bytes && store.snapshot == Bytes(parts))
        #expect(try KeyValueStore(snapshot: Bytes(parts)) == store)
    }
}
