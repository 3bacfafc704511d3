import MeshCore

extension Mesh {
    /// Leaves as ``leaveGroup()`` does.
    ///
    /// - Parameter force: Whether to leave even if data remains only in this node's folder, or is damaged.
    public func leaveGroup(force: Bool) async throws(MeshError) {
        try await beginLeaving(force: force)
        _ = await waitUntilStopped()
    }

    /// Returns once the node has left the group, and is about to stop.
    func beginLeaving(force: Bool) async throws(MeshError) {
        try await depart(force: force)
        var isPosted = false
        defer { if !isPosted { cancelDeparture() } }
        // The removal continues if the caller is cancelled, so only its failure may allow writes again.
        let _: Bool = try await submit { reply in
            isPosted = true
            return .leave { [self] result in
                if case .failure = result { cancelDeparture() }
                reply(result)
            }
        }
    }

    /// Returns whether the node can leave without a loss of data, and reports the reason if it cannot.
    func canHandOver() async -> Bool {
        do { try await depart(force: false) } catch {
            if error != .notRunning { problems.report(.leaveRefused, "the node only stops: \(error)") }
            return false
        }
        return true
    }

    /// Stops accepting gossip writes and channel edits, and waits until other nodes have stored the earlier ones.
    ///
    /// The replicated log needs no such step, because the remaining voters commit the removal after all its entries.
    private func depart(force: Bool) async throws(MeshError) {
        mailbox.beginDeparture()
        let (answers, answer) = AsyncStream.makeStream(of: Result<[Bytes], MeshError>.self)
        // Even a forced departure must keep other nodes from handing their data to this one.
        channels.post(.depart { answer.yield($0) })
        guard !force else { return }
        do throws(MeshError) {
            try checkForLoss()
            let writeCount = try await GossipHandOver(mesh: self).run()
            let names = try (await answers.first { _ in true } ?? .failure(.cancelled)).get()
            try checkForLoss()
            try checkHandOver(writeCount: writeCount, channels: names)
        } catch {
            cancelDeparture()
            throw error
        }
    }

    private func cancelDeparture() {
        mailbox.cancelDeparture()
        channels.post(.cancelDeparture)
    }

    /// Throws while the node reports damage, because no other node would report it.
    private func checkForLoss() throws(MeshError) {
        let kinds: [Problem.Kind] = [.channelDamaged, .channelFailed, .logDiverged]
        guard let problem = problems.current.first(where: { kinds.contains($0.kind) }) else { return }
        throw .configuration("the node has not left, because \(problem.text); to leave anyway, add --force")
    }

    private func checkHandOver(writeCount: Int, channels names: [Bytes]) throws(MeshError) {
        var reasons: [String] = []
        if writeCount > 0 {
            reasons.append(
                "no remaining node has confirmed that it has all of the gossip state (unconfirmed writes: "
                    + "\(writeCount)), so the node has not left; resume it if it is paused, start another node, "
                    + "and try again after \"mesh sync\"")
        }
        let own = channels.signer.identity?.publicKey
        let foreign = names.filter { ClosedChannelName(qualified: $0).map { $0.creator != own } == true }
        let others = names.filter { !foreign.contains($0) }
        func list(_ names: [Bytes]) -> String {
            let shown = names.prefix(10).map { ClosedChannelName(qualified: $0)?.description ?? "channel \($0)" }
            return shown.joined(separator: ", ") + (names.count > 10 ? " and \(names.count - 10) more" : "")
        }
        if !others.isEmpty {
            reasons.append(
                "no other member has confirmed that it has all of \(list(others)), so the node has not left; "
                    + "join each on another node and resume it if it is paused, "
                    + "or discard it with \"mesh channel delete\"")
        }
        if !foreign.isEmpty {
            reasons.append(
                "the creator has not confirmed that it has all of \(list(foreign)), so the node has not left; "
                    + "connect to the creator, or to all other members if it has left, and resume the channel if it "
                    + "is paused, or discard it with \"mesh channel delete\"")
        }
        guard !reasons.isEmpty else { return }
        throw .configuration(reasons.joined(separator: "; also, ") + "; to leave anyway, add --force")
    }
}

extension Mesh.Problem.Kind {
    /// ``Mesh/leave()`` has only stopped the node, because leaving would have lost data.
    static let leaveRefused: Self = Self("leave-refused")
}
