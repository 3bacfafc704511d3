import MeshCore

/// The machine keeps every acknowledgement, also after its author has discarded its copy or was revoked.
extension ChannelHost {
    /// Returns the progress of the other members that are not known to have left a channel.
    func holders(of name: Bytes, in machine: Channel.Node) -> [Channel.SyncState.Member] {
        machine.syncStateInput(of: nil).state.members.filter { !hasLeft($0.node, name) }
    }

    /// Whether a node has reported that it has left or deleted a channel.
    func hasLeft(_ node: NodeID, _ name: Bytes) -> Bool { memberships.record(of: name, by: node)?.state == .left }
}

extension Channel.SyncState.Member {
    /// The number of an author's operations that the member has acknowledged.
    func acknowledgedCount(of author: NodeID) -> Int {
        Int(vectorClock.filter { $0.author == author }.map(\.number).max() ?? 0)
    }
}
