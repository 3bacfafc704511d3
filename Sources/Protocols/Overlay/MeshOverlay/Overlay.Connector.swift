package import MeshCore

extension Overlay {
    /// Runs a ``Node`` on a transport whose messages need connections.
    ///
    /// The node's requests and probes open connections on demand. A connection counts as a link only once both nodes
    /// have chosen it; the others are closed again. A peer that runs no overlay has a *plain* link outside the maximum.
    package struct Connector: Sendable {
        /// What the transport knows about a trusted peer.
        package struct Peer: Sendable {
            package enum Connection: Sendable {
                /// There is none, and the last attempt has failed or the last one was lost.
                case failed
                /// There is none yet.
                case pending
                case plain
                case overlay
            }

            let connection: Connection
            /// Whether the peer has an address, and is not suspended.
            let canDial: Bool

            package init(_ connection: Connection, canDial: Bool) {
                (self.connection, self.canDial) = (connection, canDial)
            }

            var isConnected: Bool { connection == .plain || connection == .overlay }
        }

        /// Why a link has ended.
        package enum Loss: Hashable, Sendable {
            case revoked
            /// Its connection has closed, or leads to a new process.
            case connection
            case overlay(Reason, byPeer: Bool)
        }

        /// What the transport must do or report.
        package enum Action: Hashable, Sendable {
            case send(Message, to: NodeID)
            /// Connect at once, because the overlay has its own backoff.
            case dial(NodeID)
            /// Close the connection, unless it has queued bytes.
            case close(NodeID)
            case linked(NodeID)
            case unlinked(NodeID, Loss)
            /// A packet was dropped because its next hop has no connection.
            case lostPacket
            /// A round has passed.
            case round
            case output(Output)
        }

        /// How long a connection that is no link stays open after its last use, 2 s, the timeout of a request.
        private static var lingerTime: Interval { .seconds(2) }

        package private(set) var node: Node
        /// The peers that were reported as linked.
        package private(set) var linked: SortedSet<NodeID> = []
        package private(set) var plain: SortedSet<NodeID> = []
        private let dialTimeout: Interval
        private var nextRound: Instant = .zero
        /// The peers whose connection or trust has changed, the node's effects, and the resulting actions.
        private var changed: Ring<NodeID> = Ring()
        private var effects: Ring<Effect<Node>> = Ring()
        private var actions: Ring<Action> = Ring()
        /// The messages that wait for a connection, and since when.
        private var waiting: SortedMap<NodeID, (messages: [Message], since: Instant)> = SortedMap()
        /// When each connection was opened, or last carried a message other than a packet.
        private var lastUses: SortedMap<NodeID, Instant> = SortedMap()

        package init(_ node: Node, dialTimeout: Interval, at now: Instant) {
            (self.node, self.dialTimeout) = (node, dialTimeout)
            step(.restarted, at: now)
        }

        // MARK: Questions

        /// The time at which to call ``nextAction(at:_:)`` again.
        package var deadline: Instant { effects.isEmpty && changed.isEmpty && actions.isEmpty ? nextRound : .zero }

        package func wantsConnection(to peer: NodeID) -> Bool { waiting.contains(peer) || plain.contains(peer) }

        /// Whether the node keeps trying to link with a peer, whatever its other links are.
        package func insists(on peer: NodeID) -> Bool { plain.contains(peer) || node.pinned.contains(peer) }

        /// Whether frames for a peer must take a route.
        ///
        /// A voter uses any connection to another, which may learn only through it that it has become a voter.
        package func needsRoute(to peer: NodeID, isConnected: Bool) -> Bool {
            !linked.contains(peer) && !plain.contains(peer) && !(isConnected && node.pinned.contains(peer))
        }

        /// Whether a message may take a route.
        ///
        /// Raft's between two voters may not, because they detect each other's lost logs when they connect.
        package func mayRelay(_ message: MeshNode.Message, with peer: NodeID) -> Bool {
            if case .raft = message { !node.pinned.contains(peer) } else { true }
        }

        // MARK: Inputs

        /// Notes that a peer was trusted or revoked, or that a connection with it has opened or ended.
        package mutating func noteChange(of peer: NodeID) { changed.append(peer) }

        package mutating func receive(_ message: Message, from peer: NodeID, isTrusted: Bool, at now: Instant) {
            if case .packet = message {} else { lastUses[peer] = now }
            // The peer may have been admitted by the handshake that came with this message.
            if isTrusted, !node.directory.contains(peer) { step(.command(.add(peer)), at: now) }
            step(.receive(message, from: peer), at: now)
        }

        package mutating func route(_ payload: Bytes, to peer: NodeID, at now: Instant) {
            step(.command(.send(payload, to: peer)), at: now)
        }

        /// Keeps direct links with the other voters, if this node is one.
        package mutating func pinVoters(of group: Raft.Configuration?, at now: Instant) {
            let voters = group?.members.map { $0.id }.filter { group?.isVoter($0) == true } ?? []
            let others = voters.contains(node.id) ? voters.filter { $0 != node.id } : []
            if others != node.pinned { step(.command(.pin(others)), at: now) }
        }

        /// Changes the limits, or returns what is wrong with them.
        ///
        /// A limit that is `nil` keeps its value, except that the minimum follows a maximum below it.
        package mutating func setLimits(min minimum: Int?, max maximum: Int?, at now: Instant) -> String? {
            var settings = node.settings
            settings.maxPeers = maximum ?? settings.maxPeers
            settings.minPeers = minimum ?? min(node.settings.minimum, max(settings.maxPeers, 0))
            if let error = settings.validationError { return error }
            step(.command(.limit(min: settings.minimum, max: settings.maxPeers)), at: now)
            return nil
        }

        /// Returns the next action, which the transport performs before it asks again; `nil` if there is none.
        ///
        /// - Parameter peer: The present state of a peer; `nil` unless it is trusted.
        package mutating func nextAction(at now: Instant, _ peer: (NodeID) -> Peer?) -> Action? {
            while actions.isEmpty {
                if let id = changed.popFirst() {
                    update(id, peer(id), at: now)
                } else if let effect = effects.popFirst() {
                    switch effect {
                    case .send(let message, to: let id): send(message, to: id, peer(id), at: now)
                    case .output(let output): handle(output, peer)
                    case .setTimer, .cancelTimer, .persist: break
                    }
                } else if now >= nextRound {
                    handleRound(at: now, peer)
                } else {
                    return nil
                }
            }
            return actions.popFirst()
        }

        // MARK: Decisions

        private mutating func step(_ input: consuming Input<Node>, at now: Instant) {
            var outbox = Node.Effects(capacity: 8)
            node.step(input, at: now, into: &outbox)
            while !outbox.isEmpty {
                let effect = outbox.take()
                if case .setTimer(_, at: let instant) = effect { nextRound = instant } else { effects.append(effect) }
            }
        }

        private mutating func handleRound(at now: Instant, _ peer: (NodeID) -> Peer?) {
            step(.timer(.round), at: now)
            actions.append(.round)
            for (id, entry) in waiting where now - entry.since >= dialTimeout { waiting[id] = nil }
            for (id, time) in lastUses {
                if peer(id)?.connection != .overlay {
                    lastUses[id] = nil
                } else if now - time >= Self.lingerTime, !node.isLinked(to: id), !node.pinned.contains(id) {
                    actions.append(.close(id))
                }
            }
        }

        /// Brings the node up to date with a peer's trust and connection.
        private mutating func update(_ id: NodeID, _ peer: Peer?, at now: Instant) {
            guard let peer else {
                waiting[id] = nil
                plain.remove(id)
                step(.command(.remove(id)), at: now)
                return reportLink(with: id, nil, lostTo: .revoked)
            }
            if peer.isConnected {
                if peer.connection == .plain { plain.insert(id) } else { plain.remove(id) }
                lastUses[id] = now
                for message in waiting.removeValue(forKey: id)?.messages ?? [] { send(message, to: id, peer, at: now) }
            }
            step(.command(plain.contains(id) ? .remove(id) : .add(id)), at: now)
            if !peer.isConnected, peer.connection == .failed && waiting.contains(id) || node.isLinked(to: id) {
                waiting[id] = nil
                step(.command(.unreachable(id)), at: now)
            }
            reportLink(with: id, peer, lostTo: .connection)
        }

        private mutating func handle(_ output: Output, _ peer: (NodeID) -> Peer?) {
            actions.append(.output(output))
            switch output {
            case .connected(let id, _): reportLink(with: id, peer(id), lostTo: .connection)
            case .evicted(let id, let reason): reportLink(with: id, peer(id), lostTo: .overlay(reason, byPeer: false))
            case .disconnected(let id, let reason):
                reportLink(with: id, peer(id), lostTo: .overlay(reason, byPeer: true))
            case .discovered, .delivered, .dropped: break
            }
        }

        /// Reports that a peer has gained or lost its link, if so.
        private mutating func reportLink(with id: NodeID, _ peer: Peer?, lostTo loss: Loss) {
            if peer?.isConnected == true, plain.contains(id) || node.isLinked(to: id) {
                if linked.insert(id) { actions.append(.linked(id)) }
            } else if linked.remove(id) != nil {
                actions.append(.unlinked(id, loss))
            }
        }

        /// Sends a message of the node, and first connects to the peer if need be.
        private mutating func send(_ message: Message, to id: NodeID, _ peer: Peer?, at now: Instant) {
            if let peer, peer.isConnected {
                guard peer.connection == .overlay else { return }
                if case .packet = message {} else { lastUses[id] = now }
                return actions.append(.send(message, to: id))
            }
            switch message {
            case .request, .probe: break
            case .packet: return actions.append(.lostPacket)
            case .heartbeat, .close, .reply: return
            }
            guard peer?.canDial == true else { return step(.command(.unreachable(id)), at: now) }
            // Newer requests and probes supersede the older ones.
            let earlier = waiting[id]
            waiting[id] = (Array(earlier?.messages.suffix(3) ?? []) + [message], earlier?.since ?? now)
            actions.append(.dial(id))
        }
    }
}
