package import MeshCore

/// A peer's holdings that name the asking node as a replica; one that is no member gets an empty answer.
package struct Offer: Sendable {
    /// See ``Confirmation/run``.
    let run: UInt64
    /// By the raw value of their kind.
    private var lists: [[Holding]] = DataKind.allCases.map { _ in [] }
    /// The open channels of which the asker is no replica yet; only it knows whether it is about to become one.
    private var joinable: [Holding] = []
    /// Takes the place of a kind in the pages of `joinable`, which earlier releases skip.
    private static var joinableTag: UInt8 { 0x80 | DataKind.channels.rawValue }
    /// Whether some kind could not be listed, so that the peer may hold more.
    package var isPartial: Bool = false

    package init(run: UInt64) { self.run = run }

    subscript(kind: DataKind) -> [Holding] { lists[Int(kind.rawValue)] }

    /// Adds those of a node's holdings that the asker should have.
    ///
    /// Every member needs the log and the gossip state, whichever replicas are counted, so the leader offers both.
    package mutating func add(_ holdings: [Holding], of kind: DataKind, for asker: NodeID, in view: ClusterView) {
        #if MUTANTS
        if RuntimeMutant.readyBeforeLog.isEnabled, kind == .store { return }
        #endif
        let isForAll: Bool = (kind == .store || kind == .gossip) && view.leader == view.own
        let isWanted: Bool = isForAll && !view.outsiders.contains(asker)
        lists[Int(kind.rawValue)] += holdings.filter { $0.isHeld && (isWanted || $0.replicas.contains(asker)) }
        #if MUTANTS
        if RuntimeMutant.readyBeforeFirstCopy.isEnabled { return }
        #endif
        guard kind == .channels else { return }
        joinable = holdings.filter { $0.isHeld && !$0.isSecret && !$0.replicas.contains(asker) }
    }

    package var items: [Bytes] {
        var writer = WireWriter()
        writer.number(run)
        if isPartial { writer.flag(true) }
        var items: [Bytes] = [Bytes(writer.take())]
        for kind in DataKind.allCases where !self[kind].isEmpty {
            items += Holding.pages(of: self[kind], after: [kind.rawValue])
        }
        if !joinable.isEmpty { items += Holding.pages(of: joinable, after: [Self.joinableTag]) }
        return items
    }

    init?(items: [Bytes]?) {
        guard let items, var reader = items.first.map({ WireReader($0) }), let run = try? reader.number() else {
            return nil
        }
        self.run = run
        isPartial = (try? reader.flag()) == true
        for item in items.dropFirst() {
            reader = WireReader(item)
            // A later release may have more kinds.
            let tag: UInt8? = try? reader.byte()
            let isJoinable: Bool = tag == Self.joinableTag
            guard let kind = isJoinable ? .channels : tag.flatMap({ DataKind(rawValue: $0) }) else { continue }
            guard var holdings = try? Holding.list(in: &reader) else { return nil }
            for index in holdings.indices { holdings[index].isOptional = isJoinable }
            lists[Int(kind.rawValue)] += holdings
        }
    }
}
