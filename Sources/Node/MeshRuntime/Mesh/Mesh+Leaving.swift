import MeshCore

extension Mesh {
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
    /// - Returns: What a forced departure has overridden.
    func beginLeaving(force: Bool) async throws(MeshError) -> [String] {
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
    /// The replicated log needs no such step, because the remaining voters commit the removal after all its entries.
    ///
    /// - Returns: What a forced departure has overridden, of which the remaining nodes are warned.
    private func depart(force: Bool) async throws(MeshError) -> [String] {
        guard configuration.bft == nil else { throw .needsApproval }
        let keepers = try await inspect { $0.node.groupMembers }
        mailbox.beginDeparture()
        services.beginDeparture()
        let (answers, answer) = AsyncStream.makeStream(of: Result<[UnconfirmedChannel], MeshError>.self)
        channels.post(.depart(keepers: keepers) { answer.yield($0) })
        do throws(MeshError) {
            if !force { try checkForLoss() }
            let writeCount = try await GossipHandOver(mesh: self).run()
            let unconfirmed = await answers.first { _ in true } ?? .failure(.cancelled)
            if force { return try await abandon(writeCount: writeCount, channels: unconfirmed) }
            try checkForLoss()
            let reasons = Self.obstacles(writeCount: writeCount, channels: try unconfirmed.get())
                .map { "\($0.cause), so the node has not left; \($0.remedy)" }
            guard reasons.isEmpty else {
                throw .configuration(reasons.joined(separator: "; also, ") + "; to leave anyway, add --force")
            }
            try await vault.handOver()
            try await dht.handOver()
            return []
        } catch {
            cancelDeparture()
            throw error
        }
    }

    /// Returns what a forced departure may lose, after passing a warning on to the remaining nodes.
    private func abandon(
        writeCount: Int, channels: Result<[UnconfirmedChannel], MeshError>
    ) async throws(MeshError) -> [String] {
        var losses = Self.obstacles(writeCount: writeCount, channels: (try? channels.get()) ?? []).map(\.cause)
        if case .failure(let error) = channels { losses.append("its channels were not handed over: \(error)") }
        losses += damage.map(\.text)
        do { try await vault.handOver() } catch {
            losses.append("the remaining nodes may lack some of its vault objects, or be unable to decrypt them")
        }
        do { try await dht.handOver() } catch { losses.append("the remaining nodes may lack some of its DHT values") }
        guard !Task.isCancelled else { throw .cancelled }
        guard !losses.isEmpty else { return [] }
        problems.raiseUntilAcknowledged(
            .dataLeftBehind, "this node is forced to leave, although " + losses.joined(separator: "; also, "))
        await shareWarnings()
        // Peers that have just confirmed nothing would only cost another timeout.
        let unshared = writeCount > 0 ? writeCount : try await GossipHandOver(mesh: self).run()
        if unshared > 0 { losses.append("no remaining node has confirmed that it will warn of this") }
        return losses
    }

    private func cancelDeparture(mayHaveLeft: Bool = false) {
        mailbox.cancelDeparture()
        services.cancelDeparture()
        dht.cancelHandOver()
        channels.post(.cancelDeparture)
        if !mayHaveLeft { _ = try? problems.acknowledge(.dataLeftBehind, includesInherited: false) }
    }

    /// The problems that would end with this node's departure, although their cause remains.
    private var damage: [Problem] {
        let kinds: [Problem.Kind] = [
            .channelDamaged, .channelFailed, .logDiverged, .writesMayBeLost, .editsLost, .editsWithdrawn,
        ]
        return problems.current.filter { kinds.contains($0.kind) }
    }

    private func checkForLoss() throws(MeshError) {
        guard let problem = damage.first else { return }
        throw .configuration("the node has not left, because \(problem.text); to leave anyway, add --force")
    }

    private static func obstacles(writeCount: Int, channels: [UnconfirmedChannel]) -> [(cause: String, remedy: String)]
    {
        var all: [(cause: String, remedy: String)] = []
        if writeCount > 0 {
            all.append(
                (
                    "no remaining node has confirmed that it has all of the gossip state (unconfirmed writes: "
                        + "\(writeCount))",
                    "resume it if it is paused, start another node, and try again after \"mesh sync\""
                ))
        }
        for obstacle in UnconfirmedChannel.Obstacle.allCases {
            let names = channels.filter { $0.obstacle == obstacle }.map(\.name)
            guard !names.isEmpty else { continue }
            let shown = names.prefix(10).map { ClosedChannelName(qualified: $0)?.description ?? "channel \($0)" }
            let list = shown.joined(separator: ", ") + (names.count > 10 ? " and \(names.count - 10) more" : "")
            let (cause, remedy) = explain(obstacle, in: list)
            all.append((cause, "\(remedy) discard it with \"mesh channel delete\""))
        }
        return all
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
            ("no other member is left to take \(list)", "copy its contents to a new channel, and")
        case .withdrawnEdits:
            (
                "this node has the only copy of its withdrawn edits in \(list)",
                "have the creator make it a writer again, give them up with \"mesh channel accept-loss\", or"
            )
        }
    }
}

extension Mesh.Problem.Kind {
    /// ``Mesh/leave()`` has only stopped the node, because leaving would have lost data.
    static let leaveRefused: Self = Self("leave-refused")
    /// A node was forced to leave with data that the remaining nodes may lack.
    static let dataLeftBehind: Self = Self("data-left-behind")
}
