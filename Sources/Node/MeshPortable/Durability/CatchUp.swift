package import MeshCore

/// Asks the peers afresh what they hold for a running node, and fetches that.
package struct CatchUp: Procedure {
    /// A sync compares the other kinds through their own protocols.
    private static var kinds: [DataKind] { [.dht, .vault] }

    /// The only peer to ask; `nil` for all.
    private let peer: NodeID?
    private let endTime: Instant
    package private(set) var refill: Refill
    private var round: Refill.Round?
    private var backoff: Backoff = Backoff()
    /// `nil` during an inspection and a round.
    private var nextInspection: Instant? = .zero
    private var hasNewOffer: Bool = false
    private var hasFailed: Bool = false
    /// The members that have made no offer.
    package private(set) var unheard: [NodeID] = []

    /// - Parameter fetchesChannels: Whether to wait for channels too, which the node may have joined after comparing.
    package init(
        with peer: NodeID?, without excused: [NodeID], fetchesChannels: Bool = false, within timeout: Interval,
        at now: Instant
    ) {
        let kinds: [DataKind] = Self.kinds + (fetchesChannels ? [.channels] : [])
        (self.peer, endTime, refill) = (peer, now + timeout, Refill(of: kinds, at: now))
        refill.excuse(excused)
    }

    package var deadline: Instant? { min(nextInspection ?? endTime, endTime) }

    package var isFinished: Bool { hasFailed || refill.isFinished }

    package var hasSucceeded: Bool { refill.isFinished && !hasFailed }

    package mutating func advance(at now: Instant) -> [DataAction] {
        if now >= endTime, !refill.isFinished { hasFailed = true }
        guard let due = nextInspection, due <= now || hasNewOffer else { return [] }
        (nextInspection, hasNewOffer) = (nil, false)
        return [.inspect]
    }

    package mutating func handle(_ result: DataResult, of action: DataAction, at now: Instant) -> [DataAction] {
        var actions: [DataAction] = []
        switch (action, result) {
        case (.askForOffer(let peer, _), _):
            refill.receive(result.items, from: peer)
            hasNewOffer = true
        case (.inspect, .view(let view)):
            if let peer { refill.excuse(view.members.filter { $0 != peer }) }
            round = Refill.Round(in: view)
            actions = round?.begin(&refill, at: now) ?? []
        case _: actions = round?.handle(result, of: action, &refill, at: now) ?? []
        }
        guard let ended = round, ended.isFinished else { return actions }
        if !refill.advance(in: ended.view, at: now).isEmpty { hasFailed = true }
        unheard = refill.unheard(in: ended.view).filter { $0 == peer ?? $0 }
        if ended.hasRequested { backoff = Backoff() }
        (round, nextInspection) = (nil, backoff.next(after: now))
        return actions
    }
}
