import MeshCore
import MeshPortable
import MeshRoom

extension Tab {
    /// A call that waits until this tab and each of its peers have what the other had at the start.
    struct Sync: Sendable {
        /// A channel, or the shared state, that a peer has not confirmed yet.
        struct Comparison: Sendable {
            let peer: NodeID
            /// `nil` for the shared state.
            let channel: Bytes?
            var ownHeads: [Channel.BatchReference] = []
            /// The heads in the peer's first answer.
            var peerHeads: [Channel.BatchReference]?
            /// Whether the peer has stored the batches of ``ownHeads``.
            var isStoredByPeer: Bool = false
            /// The tick of the next question; an answer brings it forward.
            var nextQuestion: Int64 = 0
            /// The ticks to wait for an answer; they double with each repetition, so that a slow peer can catch up.
            var backoff: Int64 = 4
            var nextReconciliation: Int64 = 0
        }

        let call: Int64
        /// The tick at which the call fails.
        let deadline: Int64
        /// The channels that a peer must hold in order to count, unless they are empty; likewise the shared state.
        let required: [Bytes]
        let requiresState: Bool
        /// Whether the tab has found its peers, and has begun to compare.
        var hasBegun: Bool = false
        /// The peers that count: as far as is known, they hold the required data, and may pass it on.
        var peers: [NodeID] = []
        var pending: [Comparison] = []
    }
}

/// Compares channels by means of probes, as native nodes do, and the shared state by its hash.
extension Tab.Node {
    mutating func beginSync(_ call: Tab.Call) throws(Tab.Failure) {
        guard syncs.count < 64 else { throw Tab.Failure("crowded", "too many calls of sync() are in progress") }
        let timeout = Interval.milliseconds(Int64(try call.arguments["timeout"].count()))
        let deadline = tick + 2 + timeout.nanoseconds / Room.Network.tickInterval.nanoseconds
        var required: [Bytes] = []
        for channel in call.arguments["channels"].elements {
            let name = try Self.qualifiedName(of: channel)
            if channels[name]?.heads.isEmpty == false { required.append(name) }
        }
        syncs.append(
            Tab.Sync(
                call: call.id, deadline: deadline, required: required, requiresState: call.arguments["state"].isTrue))
    }

    mutating func advanceSyncs() {
        let all = syncs
        syncs = []
        for var sync in all {
            if !sync.hasBegun, network.hasFoundPeers { listComparisons(of: &sync) }
            // The result leaves out a peer that has left, even if it has returned.
            for comparison in sync.pending where !peers.contains(comparison.peer) {
                sync.peers.removeAll { $0 == comparison.peer }
            }
            sync.pending = sync.pending.filter { peers.contains($0.peer) && !isFinished($0) }
            if sync.hasBegun, sync.pending.isEmpty {
                effects.append(.output(.done(sync.call, .list(sync.peers.map { CBOR($0) }))))
            } else if tick >= sync.deadline {
                items.append(.error(sync.call, sync.pending.first.map { Self.failure(of: $0) } ?? .notJoined))
            } else {
                for index in sync.pending.indices where sync.pending[index].nextQuestion <= tick {
                    ask(&sync.pending[index], for: sync.call)
                }
                syncs.append(sync)
            }
        }
    }

    private func listComparisons(of sync: inout Tab.Sync) {
        sync.hasBegun = true
        for peer in peers {
            // Nobody accepts from a reader what an absent author has written.
            var counts = network.mayWrite(peer)
            if Services.features.contains(.messages), network.peer(peer)?.features.contains(.messages) == true {
                sync.pending.append(Tab.Sync.Comparison(peer: peer, channel: nil))
            } else if sync.requiresState {
                counts = false
            }
            for name in channels.names {
                // An outsider must not learn the name of a closed channel.
                if let node = channels[name], node.roster == nil || node.members.contains(peer) {
                    sync.pending.append(Tab.Sync.Comparison(peer: peer, channel: name, ownHeads: node.heads))
                } else if sync.required.contains(name) {
                    counts = false
                }
            }
            if counts { sync.peers.append(peer) }
        }
    }

    private func isFinished(_ comparison: Tab.Sync.Comparison) -> Bool {
        guard comparison.isStoredByPeer, let heads = comparison.peerHeads, let name = comparison.channel,
            let node = channels[name]
        else { return false }
        return heads.allSatisfy { node.contains(reference: $0) }
    }

    private mutating func ask(_ comparison: inout Tab.Sync.Comparison, for call: Int64) {
        // Reconciling again while items still arrive would fetch them twice, so that waits for 2 s.
        let (peer, reconciles) = (comparison.peer, comparison.nextReconciliation <= tick)
        if reconciles { comparison.nextReconciliation = tick + 8 }
        comparison.nextQuestion = tick + 1
        guard let name = comparison.channel else { return stepServices(.compare(with: peer, hashOnly: !reconciles)) }
        guard let node = channels[name] else { return }
        if reconciles { send(.message(channel: name, node.enclosed(node.reconciliationRequest)), to: peer) }
        guard !comparison.isStoredByPeer else { return }
        (comparison.nextQuestion, comparison.backoff) = (tick + comparison.backoff, min(2 * comparison.backoff, 32))
        let question = ChannelProbe(
            channel: name, ticket: UInt64(bitPattern: call), kind: .question, heads: comparison.ownHeads,
            isUrgent: true, roster: node.roster?.hash)
        send(.probe(question), to: peer)
    }

    mutating func noteAnswer(_ answer: ChannelProbe, from peer: NodeID) {
        guard let index = syncs.firstIndex(where: { UInt64(bitPattern: $0.call) == answer.ticket }),
            let place = syncs[index].pending.firstIndex(where: { $0.peer == peer && $0.channel == answer.channel }),
            let node = channels[answer.channel]
        else { return }
        var comparison = syncs[index].pending.remove(at: place)
        switch answer.kind {
        case .absent:
            if syncs[index].required.contains(answer.channel) { syncs[index].peers.removeAll { $0 == peer } }
            return
        case .lacksBatches, .hasBatches:
            if answer.roster == node.roster?.hash {
                comparison.peerHeads = comparison.peerHeads ?? answer.heads
                comparison.isStoredByPeer = answer.kind == .hasBatches
            } else {
                // A change of roles may withdraw batches of either side.
                comparison = Tab.Sync.Comparison(peer: peer, channel: answer.channel, ownHeads: node.heads)
            }
        case .question, .unavailable, .conflict: break
        }
        comparison.nextQuestion = tick + 1
        syncs[index].pending.append(comparison)
    }

    mutating func noteSameState(of peer: NodeID) {
        for index in syncs.indices {
            syncs[index].pending = syncs[index].pending.filter { $0.peer != peer || $0.channel != nil }
        }
    }

    private static func failure(of comparison: Tab.Sync.Comparison) -> Tab.Failure {
        let subject = comparison.channel.map { "the channel " + $0.description } ?? "the shared state"
        let text = comparison.peer.description + " has not confirmed in time that it matches this tab in " + subject
        return Tab.Failure("unsynced", explained: Bytes(text))
    }
}
