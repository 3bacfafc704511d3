import MeshCore
import MeshPortable
import MeshRoom

extension Tab {
    /// What peers have not confirmed of this tab's broadcasts and writes, and the calls that wait for that.
    ///
    /// Frames to one peer arrive in order, and every node answers a probe. So the answer to a probe confirms all
    /// earlier frames, unless their link has ended.
    struct Delivery: Sendable {
        struct Receiver: Sendable {
            let peer: NodeID
            /// The link that has carried the broadcasts; `nil` if the peer has none.
            let link: UInt32?
            /// The number of the first probe that follows all of them.
            var probe: Int64
            /// Whether there are broadcasts; a write that does not arrive is still stored.
            var hasBroadcasts: Bool = false
        }

        /// A channel that no application can name, because that is not UTF-8.
        static var channel: Bytes { Bytes([0xff]) }
        /// The ticks for which a call waits: 30 s, like `sync()` by default.
        static var timeoutTicks: Int64 { 120 }
        /// The ticks between probes: 2.5 s, after which a quiet link would be pinged anyway.
        static var probeTicks: Int64 { 10 }

        var receivers: [Receiver] = []
        var lastProbe: Int64 = 0
        /// The tick of the last broadcast.
        var lastSending: Int64 = 0
        var hasWritten: Bool = false
        var calls: [Int64] = []
        var deadline: Int64 = 0
        /// A peer that may have missed a broadcast while the calls waited.
        var missed: NodeID?
    }
}

/// The call `flush`, with which a tab that leaves delivers what it has sent.
extension Tab.Node {
    mutating func awaitConfirmations(ofBroadcast isBroadcast: Bool) {
        if isBroadcast { delivery.lastSending = tick }
        for peer in peers where !isBroadcast || network.peer(peer)?.features.contains(.messages) == true {
            if hides(peer) { continue }
            let index = delivery.receivers.firstIndex { $0.peer == peer } ?? delivery.receivers.count
            if index == delivery.receivers.count {
                delivery.receivers.append(.init(peer: peer, link: network.connection(to: peer), probe: 0))
            }
            delivery.receivers[index].probe = delivery.lastProbe + 1
            if isBroadcast { delivery.receivers[index].hasBroadcasts = true }
        }
    }

    mutating func beginFlush(_ call: Tab.Call) {
        if delivery.hasWritten { awaitConfirmations(ofBroadcast: false) }
        if delivery.calls.isEmpty { delivery.deadline = tick + Tab.Delivery.timeoutTicks }
        delivery.calls.append(call.id)
        askForConfirmations()
    }

    /// While a tab goes on broadcasting, an answer would be outdated at once, and cost as much as two broadcasts.
    var needsConfirmations: Bool {
        !delivery.calls.isEmpty || tick - delivery.lastSending >= Tab.Delivery.probeTicks
            || delivery.receivers.contains { $0.link != network.connection(to: $0.peer) }
    }

    mutating func askForConfirmations() {
        delivery.lastProbe += 1
        // The tickets of `sync()` are positive.
        let ticket = UInt64(bitPattern: -delivery.lastProbe)
        for receiver in delivery.receivers {
            send(
                .probe(ChannelProbe(channel: Tab.Delivery.channel, ticket: ticket, kind: .question)), to: receiver.peer)
        }
    }

    mutating func noteConfirmation(_ answer: ChannelProbe, from peer: NodeID) {
        guard let receiver = delivery.receivers.first(where: { $0.peer == peer }),
            Int64(bitPattern: answer.ticket) <= -receiver.probe
        else { return }
        let isWhole = receiver.link == nil || receiver.link == network.connection(to: peer)
        if !isWhole, receiver.hasBroadcasts, delivery.calls.isEmpty {
            items.append(
                Tab.Failure("undeliverable", "a link has ended, and may have lost messages").problem(with: peer))
        }
        stopAwaiting(peer, isMissed: !isWhole)
    }

    mutating func stopAwaiting(_ peer: NodeID, isMissed: Bool) {
        guard let index = delivery.receivers.firstIndex(where: { $0.peer == peer }) else { return }
        if delivery.receivers.remove(at: index).hasBroadcasts, isMissed, !delivery.calls.isEmpty {
            delivery.missed = peer
        }
    }

    mutating func advanceFlush() {
        guard delivery.receivers.isEmpty || tick >= delivery.deadline else { return }
        let missed = delivery.missed ?? delivery.receivers.first { $0.hasBroadcasts }?.peer
        let text = missed.map { Bytes($0.description + " has not confirmed this tab's last messages") }
        for call in delivery.calls {
            items.append(text.map { .error(call, Tab.Failure("undeliverable", explained: $0)) } ?? .done(call))
        }
        (delivery.calls, delivery.missed) = ([], nil)
    }
}
