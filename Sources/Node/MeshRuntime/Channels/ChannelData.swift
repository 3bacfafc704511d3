package import MeshCore

/// The channels as a kind of data: one holding for each that this node stores, whose version is a progress mark.
///
/// | The channel on this node | Its holding | Its answer to ``confirm(_:of:)`` | A dependency |
/// | --- | --- | --- | --- |
/// | healthy | its current batches | whether it has the batches | |
/// | paused | an empty version, which any copy confirms, because nobody can fetch more | the same | yes |
/// | damaged | none | whether it has the batches again | yes |
/// | failed | none | no, until a retry of its files succeeds | yes |
/// | left, deleted, or removed by the creator | none | no, and yes once the asker was told so | |
///
/// The asker thus never counts a node that has left as a copy, because that node is no replica in its next holding.
package struct ChannelData: ReplicatedData {
    let mesh: Mesh

    package init(_ mesh: Mesh) { self.mesh = mesh }

    package func holdings() async throws(MeshError) -> [Holding] {
        #if MUTANTS
        if RuntimeMutant.channelCopiesUncounted.isEnabled { return [] }
        #endif
        var holdings: [Holding] = try await ask(unlessUnused: []) { .holdings($0) }
        for index in holdings.indices {
            holdings[index].isSecret = ClosedChannelName(qualified: holdings[index].id) != nil
        }
        return holdings
    }

    package func confirm(_ holdings: [Holding], of asker: NodeID) async throws(MeshError) -> [Bool] {
        try await ask(unlessUnused: holdings.map { _ in false }) { .confirm(holdings, of: asker, $0) }
    }

    package func send(_ holdings: [Holding], to replica: NodeID) async { reconcile(holdings, with: replica) }

    /// A peer that names this node as a replica has also returned its record, which makes it rejoin the channel.
    package func fetch(_ holdings: [Holding], from peer: NodeID) async { reconcile(holdings, with: peer) }

    package func dependencies() async throws(MeshError) -> [Obstacle] {
        try await ask(unlessUnused: []) { .dependencies($0) }
    }

    package func handOver() async throws(MeshError) -> [Obstacle] {
        let keepers = try await mesh.inspect { $0.node.groupMembers }
        // The request is posted even if the task is cancelled, so that `cancelHandOver()` has one to undo.
        let (answers, answer) = AsyncStream.makeStream(of: Result<[UnconfirmedChannel], MeshError>.self)
        mesh.channels.post(.depart(keepers: keepers) { answer.yield($0) })
        return Self.obstacles(for: try (await answers.first { _ in true } ?? .failure(.cancelled)).get())
    }

    package func cancelHandOver() { mesh.channels.post(.cancelDeparture) }

    /// Returns the durable state of a channel, or with `nil` of all.
    func stored(_ name: Bytes?) async throws(MeshError) -> [StoredChannel] {
        try await Mesh.awaitReply { mesh.channels.post(.stored(name, $0)) }
    }

    private func ask<Answer: Sendable>(
        unlessUnused answer: Answer, _ request: (@escaping Reply<Answer>) -> ChannelHost.Request
    ) async throws(MeshError) -> Answer {
        if mesh.channels.isUnused { return answer }
        return try await Mesh.awaitReply { mesh.channels.post(request($0)) }
    }

    private func reconcile(_ holdings: [Holding], with peer: NodeID) {
        if !mesh.channels.isUnused { mesh.channels.post(.reconcile(holdings.map(\.id), with: peer)) }
    }
}

/// The texts for the operator.
extension ChannelData {
    static func label(of name: Bytes) -> String { ClosedChannelName(qualified: name)?.description ?? "channel \(name)" }

    /// Returns what keeps a node from leaving, as far as it knows without asking its peers.
    static func obstacles(of channels: [HostedChannel]) -> [Obstacle] {
        let all = channels.filter(\.hasEditsToHandOver)
        let healthy = all.filter { $0.condition == .healthy }
        let unconfirmed = healthy.compactMap { channel -> UnconfirmedChannel? in
            let obstacle = channel.hasOnlyCopyOfWithdrawnEdits ? .withdrawnEdits : channel.situation.certainObstacle
            return obstacle.map { UnconfirmedChannel(name: channel.name, obstacle: $0) }
        }
        let unhealthy = list(all.filter { $0.condition != .healthy }.map(\.name)).map {
            Obstacle(
                cause: "this node cannot tell whether others have all of \($0), whose files are damaged or failing",
                remedy: "follow the advice of \"mesh channel status\"")
        }
        let paused = list(healthy.filter { !$0.isSyncing }.map(\.name)).map {
            Obstacle(cause: "this node has paused \($0), so other members may lack its edits", remedy: "resume it")
        }
        let created = list(healthy.filter { $0.isCreator && $0.standing == .member }.map(\.name)).map {
            Obstacle(
                cause: "no other node can ever remove members of \($0), and adding one takes this node's key",
                remedy: "keep that key for \"mesh channel add --key\", make the last removals, and run "
                    + "\"mesh channel leave --creator self\" on this node",
                needsOnlyKey: true)
        }
        return [unhealthy, paused].compactMap { $0 } + obstacles(for: unconfirmed) + [created].compactMap { $0 }
    }

    private static func obstacles(for channels: [UnconfirmedChannel]) -> [Obstacle] {
        UnconfirmedChannel.Obstacle.allCases.compactMap { obstacle in
            list(channels.filter { $0.obstacle == obstacle }.map(\.name)).map { list in
                let (cause, remedy) = explain(obstacle, in: list)
                return Obstacle(cause: cause, remedy: "\(remedy) discard it with \"mesh channel delete\"")
            }
        }
    }

    /// Returns `nil` if there are no names.
    private static func list(_ names: [Bytes]) -> String? {
        guard !names.isEmpty else { return nil }
        let shown = names.prefix(10).map { label(of: $0) }.joined(separator: ", ")
        return shown + (names.count > 10 ? " and \(names.count - 10) more" : "")
    }

    private static func explain(_ obstacle: UnconfirmedChannel.Obstacle, in list: String) -> (String, remedy: String) {
        let gone = "resume the channel if it is paused, run \"mesh remove\" for a node that is gone for good, or"
        return switch obstacle {
        case .anyMember:
            (
                "no other member has confirmed that it has all of \(list)",
                "join each on another node of this cluster and resume it if it is paused, or"
            )
        case .creator: ("the creator has not confirmed that it has all of \(list)", "connect to the creator, \(gone)")
        case .allMembers:
            (
                "the creator is gone, and not every other member has confirmed that it has all of \(list)",
                "connect to the other members, \(gone)"
            )
        case .noMemberLeft:
            (
                "no other member is left to take \(list)",
                "add one with \"mesh channel add --key\", or copy its contents to a new channel and"
            )
        case .withdrawnEdits:
            (
                "this node has the only copy of its withdrawn edits in \(list)",
                "have the creator make it a writer again, give them up with \"mesh channel accept-loss\", or"
            )
        }
    }
}
