import MeshCore
import Simulator

/// Metrics of broadcasts and direct messages.
extension Run {
    /// Returns a count of broadcasts or direct messages, or `nil` for any other metric.
    func broadcastCount(of name: Bytes) -> Int64? {
        let messages = checkers.broadcast.messages
        switch name {
        case "broadcasts": return Int64(messages.count)
        case "deliveries": return messages.reduce(0) { $0 + $1.deliveries }
        case "payload copies": return messages.reduce(0) { $0 + $1.copies }
        case "overlay parts": return overlayComponentCount(among: nil)
        case "ended messages": return checkers.broadcast.endedCount
        case "direct messages": return checkers.broadcast.direct.sent
        case "confirmed messages": return checkers.broadcast.direct.confirmed
        case "undeliverable messages": return checkers.broadcast.direct.undeliverable
        case _: return nil
        }
    }

    /// Returns the samples of a broadcast metric, or `nil` for any other metric.
    func broadcastSamples(of name: Bytes) -> Samples? {
        let messages = checkers.broadcast.messages
        switch name {
        case "duplicates": return Samples(of: messages) { $0.copies - $0.deliveries }
        case "reach": return Samples(of: messages) { $0.deliveries + 1 }
        case "last hop": return Samples(of: messages) { Int64($0.lastHop) }
        case "last delivery time", "delivery time":
            let up = upNodes
            let awaited = messages.map { checkers.broadcast.awaitedDeliveryCount(of: $0, among: up) }
            var (complete, open): ([BroadcastChecker.Record], [Interval]) = ([], [])
            for (message, count) in zip(messages, awaited) {
                if count == 0 { complete.append(message) }
                open += repeatElement(
                    simulation.now - message.time, count: name == "delivery time" ? count : min(count, 1))
            }
            guard name == "delivery time" else {
                return Samples(of: complete) { $0.lastDelay.nanoseconds }.adding(open: open)
            }
            return Samples(nanoseconds: checkers.broadcast.delays).adding(open: open)
        case _: return nil
        }
    }

    /// Returns the number of connected components in the overlay of the running nodes.
    ///
    /// Views list unreachable neighbors for a while, so only links that pass messages count.
    ///
    /// - Parameter observers: If given, only the components that contain one of these nodes count.
    /// - Complexity: O(n log n).
    func overlayComponentCount(among observers: [NodeID]?) -> Int64? {
        let links = Reachability(self, "hyparview")
        let up = upNodes
        var parents = Array(0..<simulation.nodeCount)
        func root(_ index: Int) -> Int {
            var index = index
            while parents[index] != index {
                parents[index] = parents[parents[index]]
                index = parents[index]
            }
            return index
        }
        var isUp = [Bool](repeating: false, count: simulation.nodeCount)
        for node in up { isUp[nodeIndex(node)] = true }
        for node in up {
            guard let active = simulation[node].hyparview?.active else { return nil }
            for neighbour in active {
                let other = nodeIndex(neighbour.id)
                guard other < isUp.count, isUp[other], links.isIntact || links.areLinked(nodeIndex(node), other) else {
                    continue
                }
                let (one, two) = (root(nodeIndex(node)), root(other))
                if one != two { parents[one] = two }
            }
        }
        return Int64(BitSet((observers ?? up).map { root(nodeIndex($0)) }).members.count)
    }
}

extension MeshNode.Configuration {
    /// The time after the last fault and message by which all nodes must have every broadcast.
    var broadcastTime: Interval {
        if let tree = plumtree ?? broadcastTree { return tree.payloadRetention }
        let broadcast = broadcast ?? Broadcast.Settings()
        return broadcast.interval * Int64(broadcast.rounds) + .seconds(2)
    }

    /// How long after a broadcast a node may start and still receive it.
    ///
    /// Joining the overlay takes a few heartbeats.
    var catchUp: Interval { Interval(nanoseconds: (plumtree?.payloadRetention.nanoseconds ?? 0) / 3) }
}

extension Samples {
    fileprivate init(of messages: [BroadcastChecker.Record], _ value: (BroadcastChecker.Record) -> Int64) {
        self.init()
        for message in messages { add(Interval(nanoseconds: value(message))) }
    }
}
