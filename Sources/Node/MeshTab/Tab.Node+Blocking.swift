import MeshCore
import MeshRoom

/// Blocked peers, which have no link with this tab, and which its application neither sees nor hears.
///
/// Replication goes on through other peers: they would pass on a blocked peer's edits anyway, and it may be a replica.
extension Tab.Node {
    func hides(_ peer: NodeID) -> Bool { Services.isWhole && network.blocked.contains(peer) }

    mutating func performBlocking(_ call: Tab.Call) throws(Tab.Failure) {
        var reader = WireReader(try call.arguments["peer"].string())
        guard let number = try? reader.fixed64(), number != 0, case let peer = NodeID(number), peer != network.id else {
            throw Tab.Failure("bad-argument", "this is not the id of another peer")
        }
        if call.arguments["on"].isTrue != hides(peer) {
            reportPeers()
            if hides(peer) { unblock(peer) } else { block(peer) }
            hasNewPeers = true
            reportPeers()
        }
        items.append(.done(call.id))
    }

    private mutating func block(_ peer: NodeID) {
        if peers.contains(peer) { reportLeave(of: peer, .blocked) }
        stopAwaiting(peer, isMissed: false)
        network.block(peer)
        stepNetwork(.abandon(peer))
        if let link = network.connection(to: peer) { stepNetwork(.connection(link, .closed(detail: Bytes()))) }
    }

    private mutating func unblock(_ peer: NodeID) {
        network.unblock(peer)
        if peers.contains(peer) { joined.append(peer) }
        stepNetwork(.retry)
    }
}
