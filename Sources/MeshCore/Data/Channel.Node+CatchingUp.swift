extension Channel {
    /// When a node that lags asks for batches in their order.
    ///
    /// The pauses grow while no answer helps: it may be on its way over a thin link, or a liar may hide a cause.
    struct Lag: Sendable {
        private var rest = 0
        private var pause = 1

        /// The longest pause, in rounds.
        private static let longest = 16

        /// Counts a round, and returns whether a question is due.
        mutating func isDue() -> Bool {
            rest -= 1
            guard rest < 0 else { return false }
            rest = pause
            pause = min(2 * pause, Self.longest)
            return true
        }

        /// An answer has helped, and the next question is on its way.
        mutating func noteProgress() { (rest, pause) = (1, 1) }
    }
}

/// A node that lacks more batches than may wait gets them causes first.
///
/// A comparison delivers them in the order of hashes or of authors. Each one would then fetch all, and keep a few.
extension Channel.Node {
    /// Asks a random member for the batches behind those that are applied here, if many wait.
    mutating func catchUp(at now: Instant, into outbox: inout Effects) {
        #if MUTANTS
        if Mutant.orderNeverAskedFor.isPlanted { return }
        #endif
        guard copy.waitingCount >= settings.maxWaiting, lag.isDue(), let partner = partner(among: partners, at: now)
        else { return }
        askForSequel(from: partner, into: &outbox)
    }

    func askForSequel(from peer: NodeID, into outbox: inout Effects) { outbox.send(.behind(shortEnds), to: peer) }

    /// The last applied operations of as many authors as fit a message; a reference has at most 16 bytes.
    var shortEnds: [Channel.Reference] { Array(copy.graph.ends.prefix((settings.bodyLimit - 64) / 16)) }

    /// Sends the first batches behind the last operations of a peer, as many as fit a message.
    func handleBehind(_ ends: [Channel.Reference], from peer: NodeID, into outbox: inout Effects) {
        var page: [Channel.Item] = []
        var bytes = Reconciliation.listOverhead
        copy.graph.forEach(behind: ends) { vertex in
            // An own batch without a signature is not stored yet.
            guard let item = comparer.replica.store.item(Channel.Item.name(of: vertex)) else { return false }
            bytes += item.wireCount
            guard bytes <= settings.bodyLimit else { return false }
            page.append(item)
            // The peer needs a state before anything else.
            return item.kind != .forgotten
        }
        if !page.isEmpty { outbox.send(.sequel(page), to: peer) }
    }
}
