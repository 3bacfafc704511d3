import MeshCore
import MeshRoom

extension Tab {
    /// Runs the watches of Raft's store and the log of commands, by ordinary requests.
    ///
    /// A key is read again when a tab says that it has written it, and regularly, for the writers that do not say so.
    struct StoreClient: Sendable {
        private struct KeyWatch: Sendable {
            let key: Bytes
            var watcher: Watcher
            var isStale: Bool = true
            var isReading: Bool = false
        }

        /// The ticks between reads: 2 s, because among tabs each read costs the voters a commit.
        private static var pollTicks: Int64 { 8 }
        /// The ticks between subscriptions: 10 s, a third of the time for which one lasts.
        private static var renewalTicks: Int64 { 40 }

        private var log: CommandLog
        private var watches: [KeyWatch] = []
        /// The tick of each peer's last subscription.
        private var subscribers: SortedMap<NodeID, Int64> = SortedMap()
        private let takesSubscribers: Bool

        init(_ plan: Plan) {
            log = CommandLog(plan)
            takesSubscribers = plan.extendsServices
        }

        private var isWatching: Bool { !watches.isEmpty || log.follower != nil }

        /// Returns whether the call is one of this part.
        mutating func perform(_ call: Call, _ context: inout ServiceContext) throws(Failure) -> Bool {
            let arguments = call.arguments
            let wasWatching = isWatching
            switch call.method {
            case "raft.propose":
                guard context.mayWrite else { throw .readOnly }
                try log.propose(try arguments["command"].string(), for: call.id)
                return true
            case "raft.follow": log.follow(Watcher(call))
            case "raft.snapshot":
                try log.compaction.take(try arguments["state"].string(), at: try arguments["index"].integer())
            case "raft.watch":
                let key = try arguments["key"].string()
                guard key.count <= KeyValueStore.keyByteLimit else {
                    throw Failure("too-large", "a key has at most 1 KiB")
                }
                watches.append(KeyWatch(key: key, watcher: Watcher(call)))
            case "raft.unwatch":
                let id = try arguments["watch"].integer()
                watches.removeAll { $0.watcher.id == id }
                if log.follower?.id == id { log.follower = nil }
            case _: return false
            }
            if !wasWatching { subscribe(to: context.network.reachable, &context) }
            context.emit(.done(call.id))
            return true
        }

        mutating func step(_ input: ServiceInput, _ consensus: borrowing Consensus, _ context: inout ServiceContext) {
            switch input {
            case .tick:
                let tick = consensus.tick
                if log.tick() { log.failCalls(with: consensus.timeout(mayHaveEffect: false, context), &context) }
                if tick % Self.pollTicks == 0 { markStale(nil) }
                guard tick % Self.renewalTicks == 0 else { return }
                subscribe(to: context.network.reachable, &context)
                for (peer, last) in subscribers where tick - last > 3 * Self.renewalTicks { subscribers[peer] = nil }
            case .peers(let new): subscribe(to: new, &context)
            case .frame(let frame, let peer):
                switch StoreNotice(frame) {
                case .subscribe: if takesSubscribers { subscribers[peer] = consensus.tick }
                case .written(let key): if context.network.mayWrite(peer) { markStale(key) }
                case .offer(let proposals):
                    if context.mayWrite, context.network.mayWrite(peer) { log.accept(proposals, from: peer) }
                case nil: break
                }
            case .restarted, .timer, .persisted, .call, .compare, .answer: break
            }
        }

        private func subscribe(to peers: [NodeID], _ context: inout ServiceContext) {
            guard isWatching, !peers.isEmpty else { return }
            for peer in context.peers(with: .services) where peer.role >= .writer && peers.contains(peer.id) {
                context.effects.append(.send(StoreNotice.subscribe.frame, to: peer.id))
            }
        }

        /// - Parameter key: `nil` for all.
        private mutating func markStale(_ key: Bytes?) {
            for index in watches.indices where key == nil || key == watches[index].key { watches[index].isStale = true }
            guard key == nil || key == CommandLog.headKey else { return }
            log.isStale = true
            log.isPaused = false
        }

        /// Takes the outcomes of requests and makes new ones; it ends each step, so that neither interrupts Raft.
        mutating func advance(_ consensus: inout Consensus, _ context: inout ServiceContext) {
            repeat {
                for key in exchange(&consensus.writtenKeys, with: []) { announceWrite(of: key, &context) }
                for (client, outcome) in exchange(&consensus.outcomes, with: []) {
                    handle(outcome, of: client, &context)
                }
                for index in watches.indices where watches[index].isStale && !watches[index].isReading {
                    watches[index].isStale = false
                    watches[index].isReading = true
                    consensus.submit(.get(key: watches[index].key), for: .watch(watches[index].watcher.id), &context)
                }
                if let operation = log.nextOperation(&context) { consensus.submit(operation, for: .log, &context) }
                if let head = log.head, let operation = log.compaction.nextOperation(head: head) {
                    consensus.submit(operation, for: .compaction, &context)
                }
            } while !consensus.outcomes.isEmpty
        }

        private mutating func announceWrite(of key: Bytes, _ context: inout ServiceContext) {
            let isOfLog = key.hasPrefix(CommandLog.headKey)
            if !isOfLog { markStale(key) }
            guard !isOfLog || key == CommandLog.headKey else { return }
            for peer in subscribers.keys where context.network.peer(peer) != nil {
                context.effects.append(.send(StoreNotice.written(key: key).frame, to: peer))
            }
        }

        private mutating func handle(
            _ outcome: Consensus.Outcome, of client: Consensus.Client, _ context: inout ServiceContext
        ) {
            switch client {
            case .log: log.handle(outcome, &context)
            case .compaction: log.compaction.handle(outcome)
            case .watch(let id):
                guard let index = watches.firstIndex(where: { $0.watcher.id == id }) else { return }
                watches[index].isReading = false
                if case .success(.value(let value)) = outcome { watches[index].watcher.report(value, &context) }
                if case .failure(let failure) = outcome { watches[index].watcher.interrupt(failure, &context) }
            case .call: break
            }
        }
    }
}
