import MeshCore

extension Mesh {
    /// Leaves the Raft group permanently and stops the node.
    ///
    /// If the group needs its vote, or no other node has some of its data, the node only stops and can be started
    /// again; ``leaveGroup()`` reports those cases as errors.
    public func leave() async {
        post(.stop(leavesGroup: await canHandOver()))
        _ = await waitUntilStopped()
    }

    /// Leaves the Raft group permanently and stops the node, provided that a majority of the remaining voters is
    /// running, and that other nodes have stored its gossip state and each of its channels.
    ///
    /// Meanwhile, the node refuses gossip writes and channel edits.
    ///
    /// - Throws: ``MeshError/configuration(_:)`` naming the voters to start or remove first, or the data that is
    ///   damaged or only on this node; the node then keeps running.
    public func leaveGroup() async throws(MeshError) { try await leaveGroup(force: false) }

    /// Leaves as ``leaveGroup()`` does.
    ///
    /// - Parameter force: Whether to leave even if data remains only in this node's folder, or is damaged. The
    ///   remaining nodes then warn with `data-left-behind`.
    public func leaveGroup(force: Bool) async throws(MeshError) {
        _ = try await beginLeaving(force: force)
        _ = await waitUntilStopped()
    }

    /// Returns once the node has left the group, and is about to stop.
    ///
    /// - Returns: What a forced departure has overridden, or what else the operator should know.
    package func beginLeaving(force: Bool) async throws(MeshError) -> [String] {
        let losses = try await depart(force: force)
        var isPosted = false
        defer { if !isPosted { cancelDeparture() } }
        // The removal continues if the caller is cancelled, so only its failure may allow writes again.
        let _: Bool = try await submit { reply in
            isPosted = true
            return .leave { [self] result in
                if case .failure(let error) = result { cancelDeparture(mayHaveLeft: error == .outcomeUnknown) }
                reply(result)
            }
        }
        return losses
    }

    /// Returns whether the node can leave without a loss of data, and reports the reason if it cannot.
    func canHandOver() async -> Bool {
        do { _ = try await depart(force: false) } catch {
            if error != .notRunning { problems.report(.leaveRefused, "the node only stops: \(error)") }
            return false
        }
        return true
    }

    /// Stops accepting writes other than to the store, and waits until other nodes have stored the earlier ones.
    ///
    /// - Returns: What a forced departure has overridden, of which the remaining nodes are warned.
    private func depart(force: Bool) async throws(MeshError) -> [String] {
        guard configuration.bft == nil else { throw .needsApproval }
        if !force, let problem = damage.first { throw Self.refusal(because: problem.text) }
        mailbox.beginDeparture()
        services.beginDeparture()
        do throws(MeshError) {
            switch try await run(Departure(isForced: force)).outcome {
            case .cleared(let warnings)? where force: return warnings
            // A creator takes no data with it, but no hand-over can pass on its key.
            case .cleared?: return try await data(of: .channels).dependencies().filter(\.needsOnlyKey).map(\.cause)
            case .damaged(let text)?: throw Self.refusal(because: text)
            case .refused(let obstacles)?:
                let reasons: [String] = obstacles.map { "\($0.cause), so the node has not left; \($0.remedy)" }
                throw .configuration(reasons.joined(separator: "; also, ") + "; to leave anyway, add --force")
            case nil: throw .cancelled
            }
        } catch {
            cancelDeparture()
            throw error
        }
    }

    private func cancelDeparture(mayHaveLeft: Bool = false) {
        mailbox.cancelDeparture()
        services.cancelDeparture()
        for kind in DataKind.allCases { data(of: kind).cancelHandOver() }
        if !mayHaveLeft { _ = try? problems.acknowledge(.dataLeftBehind, includesInherited: false) }
    }

    /// The problems that would end with this node's departure, although their cause remains.
    var damage: [Problem] {
        let kinds: [Problem.Kind] = [
            .channelDamaged, .channelFailed, .logDiverged, .writesMayBeLost, .editsLost, .editsWithdrawn,
        ]
        return problems.current.filter { kinds.contains($0.kind) }
    }

    private static func refusal(because cause: String) -> MeshError {
        .configuration("the node has not left, because \(cause); to leave anyway, add --force")
    }
}

extension Mesh.Problem.Kind {
    /// ``Mesh/leave()`` has only stopped the node, because leaving would have lost data.
    static let leaveRefused: Self = Self("leave-refused")
}
