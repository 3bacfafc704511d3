import MeshCore
import MeshPortable
import MeshTab

/// The operation `write`: all tabs write a few keys, in a channel's map and in the shared state.
extension SimulatedTab {
    /// One of those keys.
    struct ContestedKey: Hashable, Sendable {
        static var all: [ContestedKey] { (0..<6).map { ContestedKey(number: $0) } }

        let number: UInt64

        var name: Bytes { Bytes("key\(number)") }
        var isInChannel: Bool { number % 2 == 0 }
        var isEverDeleted: Bool { number >= 4 }
    }

    /// Returns the operations whose values the tab shows and lists as conflicts.
    func writes(of key: ContestedKey) -> (shown: UInt64?, conflicts: [UInt64]) {
        let conflicts: [WriteConflict]? =
            key.isInChannel
            ? tab?.channels["doc"]?.content(of: "map")?.map[key.name]?.register.conflicts
            : tab?.services.gossip.conflicts.filter { $0.key == key.name }.map { $0.conflict }
        func number(_ value: Bytes?) -> UInt64? { value.flatMap { Token(.bytes($0))?.number } }
        return (number(value(of: key)), (conflicts ?? []).compactMap { number($0.value) })
    }

    private func value(of key: ContestedKey) -> Bytes? {
        key.isInChannel
            ? tab?.channels["doc"]?.content(of: "map")?.map[key.name]?.register.value
            : tab?.services.gossip.value(of: key.name)
    }

    /// Writes or deletes a key, which half of the time the page has not looked at since its own last write.
    mutating func write(_ token: Token, bits: UInt64) {
        let key: ContestedKey = ContestedKey.all[Int(Random.number(below: 6, from: bits))]
        if Random.further(bits, 1) & 1 == 0 { application.seen[key.number] = value(of: key) }
        let seen: Bytes? = application.seen[key.number]
        let isDeletion: Bool = key.isEverDeleted && seen != nil && Random.further(bits, 2) % 3 == 0
        application.seen[key.number] = isDeletion ? nil : token.bytes
        outputs.append(.writing(token.number, key: key.number, over: seen.flatMap { Token(.bytes($0))?.number }))

        let basis: CBOR =
            settings.defect == .writesBlindly ? .null : .object([.field("seen", seen.map { .bytes($0) } ?? .null)])
        let value: CBOR = isDeletion ? .null : .bytes(token.bytes)
        let next: Application.Continuation = .written(token.number, isDeletion: isDeletion)
        if key.isInChannel {
            let edit: CBOR = .item("map", [.list([.bytes(key.name)]), .word("write"), value, basis])
            call("channel.edit", [.field("channel", .word("doc")), .field("edits", .list([edit]))], then: next)
        } else {
            call(
                "state.set", [.field("key", .bytes(key.name)), .field("value", value), .field("basis", basis)],
                then: next)
        }
    }
}
