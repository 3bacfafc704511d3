import MeshCore

extension Refill {
    /// One pass of a refill: it asks the peers for their offers, and takes each kind as far as it goes without waiting.
    struct Round: Sendable {
        let view: ClusterView
        /// The number of actions without a result.
        private var openCount: Int = 0
        private(set) var hasRequested: Bool = false

        init(in view: ClusterView) { self.view = view }

        var isFinished: Bool { openCount == 0 }

        /// The round does not wait for the offers that it asks for, so that a silent peer holds up no other's data.
        mutating func begin(_ refill: inout Refill, at now: Instant) -> [DataAction] {
            let questions: [DataAction] = refill.exchangeOffers(in: view, at: now)
            let checks: [DataAction] = refill.kinds.compactMap { kind in
                refill.batch(of: kind).map { .check(kind, $0.holdings, offeredBy: $0.peer) }
            }
            openCount = checks.count
            return questions + checks
        }

        mutating func handle(_ result: DataResult, of action: DataAction, _ refill: inout Refill, at now: Instant)
            -> [DataAction]
        {
            var actions: [DataAction] = []
            switch action {
            case .check(let kind, let holdings, _):
                let flags: [Bool] = if case .flags(let flags) = result { flags } else { holdings.map { _ in false } }
                let step: Step = refill.check(kind, has: flags, at: now)
                guard let batch = refill.batch(of: kind) else { break }
                if step == .next { actions = [.check(kind, batch.holdings, offeredBy: batch.peer)] }
                if step == .request, view.running.contains(batch.peer) {
                    (actions, hasRequested) = ([.fetch(kind, batch.holdings, from: batch.peer)], true)
                }
            case .fetch(let kind, let holdings, from: let peer): actions = [.ask(peer, .send(kind, holdings))]
            case .ask(_, .send(let kind, _)):
                if let answer = Confirmation(items: result.items) { refill.note(answer, about: kind) }
            case _: break
            }
            openCount += actions.count - 1
            return actions
        }
    }
}
