package import MeshCore

extension Overlay {
    /// The state machine that chooses a node's links and forwards packets over them.
    ///
    /// Links are soft state. Each end sends heartbeats while it has the link, and answers a heartbeat for a link that
    /// it lacks with ``Message/close(_:)``. Lost, duplicated and reordered messages therefore only cause retries.
    package struct Node: StateMachine {
        package typealias Message = Overlay.Message
        package typealias Command = Overlay.Command
        package typealias Output = Overlay.Output

        /// The only timer, which starts a round of maintenance.
        package enum Timer: String, Traceable { case round }

        package let id: NodeID
        package let position: Position
        package internal(set) var settings: Settings
        package internal(set) var directory: Directory
        /// The links, oldest first.
        package internal(set) var neighbours: [Neighbour] = []
        /// The members with which this node must be linked directly.
        package internal(set) var pinned: [NodeID] = []
        let region: Bytes
        var random: Random
        package private(set) var round: Int64 = 0
        var attempts: SortedMap<NodeID, Attempt> = SortedMap()
        var search: Search = Search()

        /// Creates a node without links.
        ///
        /// - Parameters:
        ///   - members: The distinct members that it knows, which may include itself.
        ///   - region: The name of its region; empty if it has none.
        ///   - idSeed: The seed of the ids of simulated nodes, the same on all; `nil` on real nodes.
        package init(
            id: NodeID, members: [NodeID], region: Bytes = Bytes(), settings: Settings, idSeed: UInt64? = nil,
            random: Random
        ) {
            var directory = Directory(seed: idSeed)
            directory.assign(members.filter { $0 != id })
            self.id = id
            self.position = directory.position(of: id)
            self.settings = settings
            self.directory = directory
            self.region = region.part(0..<min(region.count, State.regionLimit))
            self.random = random
        }

        package mutating func reseed(_ random: Random) { self.random = random }

        package func isLinked(to node: NodeID) -> Bool { index(of: node) != nil }

        func index(of node: NodeID) -> Int? { neighbours.firstIndex { $0.id == node } }

        package mutating func step(_ input: consuming Input<Node>, at now: Instant, into outbox: inout Effects) {
            switch input {
            case .restarted:
                // Nodes that start together must not work in lockstep.
                let delay = Random.interval(.zero, settings.interval, from: random.bits(.overlayPhase))
                outbox.setTimer(.round, at: now + delay)
            case .timer(.round): handleRound(at: now, into: &outbox)
            case .receive(let message, let peer): handle(message, from: peer, at: now, into: &outbox)
            case .command(let command): handle(command, into: &outbox)
            case .persisted: break
            }
        }

        private mutating func handleRound(at now: Instant, into outbox: inout Effects) {
            round += 1
            outbox.setTimer(.round, at: now + settings.interval)
            maintainLinks(at: now, into: &outbox)
            expireRequests()
            for node in pinned where !isLinked(to: node) && isDue(node) { request(node, .pinned, into: &outbox) }
            maintainRing(into: &outbox)
            maintainShortcuts(at: now, into: &outbox)
        }

        private mutating func handle(
            _ message: Message, from peer: NodeID, at now: Instant, into outbox: inout Effects
        ) {
            switch message {
            case .request(let reason, let state): handleRequest(reason, state, from: peer, at: now, into: &outbox)
            case .heartbeat(let state): handleHeartbeat(state, from: peer, at: now, into: &outbox)
            case .close(let reason): lose(peer, reason, into: &outbox)
            case .probe(let time): handleProbe(time, from: peer, into: &outbox)
            case .reply(let time, let state): handleReply(time, state, from: peer, at: now, into: &outbox)
            case .packet(let packet): route(packet, into: &outbox)
            }
        }

        private mutating func handle(_ command: Command, into outbox: inout Effects) {
            switch command {
            case .send(let payload, let target):
                route(Packet(origin: id, target: target, payload: payload), into: &outbox)
            case .add(let node):
                guard node != id, directory.insert(node) else { return }
                outbox.output(.discovered(node))
                search.resume(after: round)
            case .remove(let node):
                directory.remove(node)
                lose(node, .removed, into: &outbox)
                attempts[node] = nil
            case .pin(let nodes):
                pinned = nodes.filter { $0 != id }
                trim(for: .limit, into: &outbox)
            case .limit(let minimum, let maximum):
                var new = settings
                (new.minPeers, new.maxPeers) = (minimum, maximum)
                guard new.validationError == nil else { return }
                settings = new
                search.resume(after: round)
                #if MUTANTS
                if Mutant.lowerMaximumIgnored.isEnabled { return }
                #endif
                trim(for: .limit, into: &outbox)
            case .unreachable(let node):
                let wasAwaited = isLinked(to: node) || attempts[node]?.sentAt != nil
                lose(node, .unreachable, into: &outbox)
                search.candidates.removeAll { $0.id == node }
                if wasAwaited { maintainRing(into: &outbox) }
            }
        }
    }
}

extension Random.Purpose {
    static var overlayPhase: Random.Purpose { Random.Purpose(0x5001) }
    static var overlayGap: Random.Purpose { Random.Purpose(0x5002) }
    static var overlaySearch: Random.Purpose { Random.Purpose(0x5003) }
}
