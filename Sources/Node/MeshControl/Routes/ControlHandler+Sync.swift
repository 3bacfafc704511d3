import MeshCore
import MeshHTTP
import MeshRuntime

/// The route that waits until the node has caught up.
extension ControlHandler {
    static let syncRoutes: [Route] = [
        Route("POST /sync", options: ["peer=", "without="]) { handler, request in
            func node(_ text: some StringProtocol) throws -> NodeID {
                guard let node = NodeID(text: String(text)) else { throw RequestError("write the peer as n7") }
                return node
            }
            let peer: NodeID? = try request.text("peer").map(node)
            let excused: [NodeID] = try request.text("without")?.split(separator: ",").map(node) ?? []
            handler.respond { [mesh = handler.mesh] in try await sync(mesh, with: peer, without: excused) }
        }
    ]

    /// Waits until the node has applied everything committed before the request, has the same gossip state and channels
    /// as one peer or all, and has what else they hold for it.
    private static func sync(_ mesh: Mesh, with peer: NodeID?, without excused: [NodeID]) async throws(MeshError)
        -> JSON
    {
        if !excused.isEmpty { try await mesh.stopWaiting(for: excused) }
        func applied(_ status: Mesh.Status) -> UInt64 {
            (status.raft?.appliedIndex ?? status.bft?.appliedIndex)?.rawValue ?? 0
        }
        let before = applied(try await mesh.status)
        let obstacles: [Mesh.Problem.Kind] = [.logDiverged, .memberRecovered, .consensusDiverged]
        if let problem = mesh.problems.current.first(where: { obstacles.contains($0.kind) }) {
            throw .configuration(problem.text)
        }
        // A linearizable read waits for the whole log.
        do { _ = try await mesh.read("") } catch {
            guard case .switchedOff = error else { throw error }
        }
        let (matched, channels) = try await compare(mesh, with: peer, without: excused)
        let (lacking, unheard) = try await mesh.syncCopies(
            with: peer, without: excused, fetchesChannels: channels.problems.isEmpty)
        let status = try await mesh.status
        let separate = try await mesh.inspect { $0.liveSeparateLogMembers ?? [] }
        var diverged = status.problems.filter { problem in
            problem.kind == .peerLogDiverged && peer.map { "\($0)" == problem.subject } ?? true
        }.map(\.text)
        if status.bft != nil {
            let asked = try await mesh.inspect { $0.linked }.filter { peer == nil || peer == $0 }
            diverged += await mesh.peers(among: asked, answering: .divergence, with: .divergence, wantsAll: true)
                .map(BFTDivergence.text(of:))
        }
        // Peers with the same entries can all lack part of a value.
        let incomplete = try await incompleteKeys(on: mesh).map { RequestHandler.stalledText($0) }
        return [
            "applied": .number(applied(status)), "new": .number(applied(status) - min(applied(status), before)),
            "keys": ["store": .count(status.keyCounts.store), "state": .count(status.keyCounts.gossip)],
            "settled": .flag(matched != nil), "peer": .node(matched?.first),
            "peers": .list((matched ?? []).map { .node($0) }),
            "unheard": .list(unheard.map { .node($0) }),
            "separateLogs": .list(separate.map { .node($0) }),
            "logProblems": .texts(diverged), "stateProblems": .texts(incomplete + lacking),
            "channels": channels.problems.isEmpty ? .count(channels.channelCount) : .null,
            "channelsMatched": .count(channels.matchedCount),
            "channelProblems": .list(channels.problems.map { .bytes(Bytes($0)) }),
        ]
    }

    /// Reconciles the gossip state and the channels.
    ///
    /// - Returns: The peers with the same gossip state, or `nil` if one has not matched; and the state of the channels.
    private static func compare(_ mesh: Mesh, with peer: NodeID?, without excused: [NodeID]) async throws(MeshError)
        -> (matched: [NodeID]?, channels: Mesh.ChannelSyncReport)
    {
        let linked: [NodeID] = try await mesh.inspect { $0.linked.sorted() }
        // A peer that is frozen keeps its link, and would be waited for among all peers.
        let asksEach: Bool = peer == nil && linked.contains(where: excused.contains)
        let targets: [NodeID?] = asksEach ? linked.filter { !excused.contains($0) } : [peer]
        var matched: [NodeID]? = []
        var channels: Mesh.ChannelSyncReport = Mesh.ChannelSyncReport()
        for target in targets {
            do {
                let peers: [NodeID] = try await mesh.syncGossip(with: target)
                matched?.append(contentsOf: peers)
            } catch {
                guard error == .outcomeUnknown else { throw error }
                matched = nil
            }
            let report: Mesh.ChannelSyncReport = try await mesh.syncChannels(with: target)
            channels.channelCount = report.channelCount
            channels.matchedCount = max(channels.matchedCount, report.matchedCount)
            channels.problems += report.problems.filter { [known = channels.problems] in !known.contains($0) }
        }
        return (matched, channels)
    }

    /// The keys of the large gossip values that lack chunks, and have not received them after two seconds.
    private static func incompleteKeys(on mesh: Mesh) async throws(MeshError) -> [Bytes] {
        var keys = try await mesh.inspect { $0.node.gossip }.map { $0.incompleteKeys } ?? []
        for _ in 0..<20 where !keys.isEmpty {
            try? await Task.sleep(for: .milliseconds(100))
            guard let gossip = try await mesh.inspect({ $0.node.gossip }) else { break }
            keys.removeAll { !ChunkedGossipValue.isIncomplete($0, gossip) }
        }
        return keys
    }
}
