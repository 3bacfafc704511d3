import MeshCore
import Simulator

/// The bounds of `broadcast-stability`, derived from the settings and the worst conditions of any link.
struct BroadcastBounds {
    /// The length of the windows in which messages are evaluated together.
    var window: Interval = .seconds(1)
    /// The longest time that one hop may take.
    var hop: Interval = .zero
    /// The time after which Plumtree requests a message; `nil` for flooding.
    var graftTimeout: Interval?
    /// The number of copies of a message that one node may send when it floods.
    var floodCopies: Int64 = 0
    /// Whether the network duplicates messages.
    var isDuplicating: Bool = false
    /// Why no bounds can be derived, if that is so.
    var obstacle: UntestedReason?

    /// Returns the most copies that may arrive for some messages.
    func copies(messages: Int64, deliveries: Int64) -> Int64 {
        // In a flood, the sender and every node that delivers a message send it on.
        guard graftTimeout != nil else { return (messages + deliveries) * floodCopies * (isDuplicating ? 2 : 1) }
        return deliveries * (isDuplicating ? 5 : 3) / 2
    }
}

extension Run {
    var broadcastBounds: BroadcastBounds {
        let configuration = scenario.cluster.configuration
        let flooding = configuration.broadcast ?? Broadcast.Settings()
        let others = Int64(simulation.nodeCount - 1)
        let links = worstBroadcastLink
        var bounds = BroadcastBounds(hop: links.addedLatency, isDuplicating: links.duplication > .zero)
        var rounds: Int64 = 1
        if let plumtree = configuration.plumtree ?? configuration.broadcastTree {
            bounds.window = plumtree.referenceWindow
            bounds.graftTimeout = plumtree.graftTimeout
            // A duplicate prunes a link only while the message is in the seen-set.
            if plumtree.seenLimit < min(checkers.broadcast.messages.count, 4_096)
                || plumtree.seenRetention < bounds.window
            {
                bounds.obstacle = UntestedReason(
                    "nodes may evict messages that are still in flight", "raise \"plumtree seen\" and \"seen-limit\"")
            }
        } else {
            rounds = Int64(flooding.rounds)
            let degree = configuration.hyparview?.activeSize ?? flooding.degree
            let limits = [degree, flooding.fanout].filter { $0 > 0 }
            bounds.floodCopies = limits.reduce(others) { min($0, Int64($1)) } * rounds
            bounds.hop = bounds.hop + flooding.interval * (rounds - 1)
        }
        if links.bytesPerSecond > 0 {
            bounds.hop = bounds.hop + broadcastQueueDelay(bytesPerSecond: links.bytesPerSecond, copies: rounds)
        }
        // Only Plumtree repairs, and thereby delays, a lost copy; it may do so for one message in twenty.
        let loss = links.loss.millionths + links.corruption.millionths
        if bounds.graftTimeout != nil, loss * others > 50_000 || links.queueBytes > 0 {
            bounds.obstacle = UntestedReason(
                "the network loses messages all the time", "move the loss or the queue limit to the timeline")
        }
        let sharesLinks = checkers.broadcast.direct.sent > 0 || configuration.swim != nil
        if configuration.raft != nil || configuration.gossip != nil || links.bytesPerSecond > 0 && sharesLinks {
            bounds.obstacle = UntestedReason(
                "broadcasts wait for the disk writes or the messages of other protocols",
                "check this property in a scenario with broadcasts only")
        }
        return bounds
    }

    /// The worst of each condition over all links, with all delays other than queueing summed in `addedLatency`.
    private var worstBroadcastLink: LinkConditions {
        let network = simulation.network
        var worst = LinkConditions()
        func include(_ link: LinkConditions) {
            let reordering = link.reordering > .zero ? link.reorderDelay : .zero
            worst.addedLatency = max(
                worst.addedLatency, Self.highLatency(link.latency) + link.addedLatency + reordering)
            worst.loss = max(worst.loss, link.loss)
            worst.corruption = max(worst.corruption, link.corruption)
            worst.duplication = max(worst.duplication, link.duplication)
            guard link.bytesPerSecond > 0 else { return }
            worst.queueBytes = max(worst.queueBytes, link.queueBytes)
            if worst.bytesPerSecond == 0 || link.bytesPerSecond < worst.bytesPerSecond {
                worst.bytesPerSecond = link.bytesPerSecond
            }
        }
        include(network.base)
        let id = Broadcast.MessageID(origin: NodeID(1), number: 0)
        let envelope: Broadcast.Envelope = Broadcast.Envelope(id: id, timeToLive: 1, path: [], payload: "")
        let messages: [MeshNode.Message] = [
            .broadcast(.broadcast(envelope)),
            .plumtree(.payload(id, hops: 1, age: 0, "")), .plumtree(.have([])), .plumtree(.graft(nil)),
            .plumtree(.prune), .plumtree(.envelope(envelope, age: .zero, isPushedToAll: false)),
        ]
        let kinds = messages.map { $0.kind }
        for node in simulation.nodes {
            // All pairs of a large mesh are too many, and its current links are a sample of them.
            let peers =
                simulation.nodeCount <= 256
                ? simulation.nodes.filter { $0 != node }
                : simulation[node].plumtree?.links.map { $0.peer } ?? simulation[node].broadcast?.links ?? []
            for peer in peers {
                for kind in kinds {
                    include(network.conditions(from: nodeIndex(node), to: nodeIndex(peer), kind: kind))
                }
            }
        }
        worst.addedLatency = worst.addedLatency + (network.priorities?.delay ?? .zero) + .milliseconds(1)
        return worst
    }

    /// Returns a latency that at most one message in a thousand exceeds.
    private static func highLatency(_ latency: Latency) -> Interval {
        switch latency {
        case .constant(let value), .uniform(_, let value): value
        case .exponential(let minimum, let mean): minimum + mean * 8
        // Eight bytes of 224 are 3.7 standard deviations above the median.
        case .lognormal: latency.sample(0xe0e0_e0e0_e0e0_e0e0)
        case .bimodal(let fast, let slow, _): max(fast.upperBound, slow.upperBound)
        }
    }

    /// Returns twice the longest wait on a link that carries every message, which allows for bursts along the way.
    private func broadcastQueueDelay(bytesPerSecond: Int64, copies: Int64) -> Interval {
        // The header includes the path of a flooded message.
        let header = 64 + 2 * Int64(min(simulation.nodeCount, Broadcast.Envelope.wirePathLimit))
        var free = Instant.zero
        var longest = Interval.zero
        for record in checkers.broadcast.messages {
            let bytes = (Int64(record.size) + header) * copies
            free = max(free, record.time) + .microseconds(bytes * 1_000_000 / bytesPerSecond + 1)
            longest = max(longest, free - record.time)
        }
        // Heartbeats and summaries use the link too.
        return longest * 2 + .microseconds(512 * 1_000_000 / bytesPerSecond)
    }
}
