import MeshCore

extension Refill {
    /// One pass of a refill: it asks the peers for their offers, and takes each kind as far as it goes without waiting.
    struct Round: Sendable {
        let view: ClusterView
        /// The number of actions without a result.
        private var openCount: Int = 0
        private var hasChecked: Bool = false
        private(set) var hasRequested: Bool = false

        init(in view: ClusterView) { self.view = view }

        var isFinished: Bool { hasChecked && openCount == 0 }

        mutating func begin(_ refill: inout Refill, at now: Instant) -> [DataAction] {
            var peers: [NodeID] = refill.unasked(among: view.running)
            if peers.isEmpty, refill.beginReview(at: now) { peers = refill.sources.filter(view.running.contains) }
            return track(peers.map { .ask($0, .offers) }, refill)
        }

        mutating func handle(_ result: DataResult, of action: DataAction, _ refill: inout Refill, at now: Instant)
            -> [DataAction]
        {
            openCount -= 1
            var actions: [DataAction] = []
            switch action {
            case .ask(let peer, .offers) where result.items?.isEmpty == true: refill.noteRefusal(by: peer, at: now)
            case .ask(let peer, .offers): take(Offer(items: result.items), of: peer, &refill, at: now)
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
            return track(actions, refill)
        }

        private func take(_ offer: Offer?, of peer: NodeID, _ refill: inout Refill, at now: Instant) {
            let isFirst: Bool = !refill.unasked(among: [peer]).isEmpty
            refill.noteAsked(peer)
            guard let offer else { return }
            for kind in DataKind.allCases {
                if isFirst {
                    refill.add(offer[kind], of: kind, from: peer, run: offer.run, at: now)
                } else {
                    refill.review(offer[kind], of: kind, from: peer, run: offer.run)
                }
            }
        }

        /// Counts new actions, and starts the checks once all offers are in, which would change the current batches.
        private mutating func track(_ new: [DataAction], _ refill: Refill) -> [DataAction] {
            var actions: [DataAction] = new
            if openCount == 0, new.isEmpty, !exchange(&hasChecked, with: true) {
                actions = refill.kinds.compactMap { kind in
                    refill.batch(of: kind).map { .check(kind, $0.holdings, offeredBy: $0.peer) }
                }
            }
            openCount += actions.count
            return actions
        }
    }
}
