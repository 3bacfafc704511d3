import MeshCore

extension Mesh {
    /// Leaves as ``leaveGroup()`` does.
    ///
    /// - Parameter force: Whether to leave even if channel edits remain only in this node's folder.
    public func leaveGroup(force: Bool) async throws(MeshError) {
        try await beginLeaving(force: force)
        _ = await waitUntilStopped()
    }

    /// Returns once the node has left the group, and is about to stop.
    func beginLeaving(force: Bool) async throws(MeshError) {
        if !force { try await handOverChannels() }
        do { _ = try await submit { .leave($0) } } catch {
            if !force { cancelDeparture() }
            throw error
        }
    }

    /// Returns whether the node can leave without a loss of channel edits, and reports the reason if it cannot.
    func canHandOverChannels() async -> Bool {
        do { try await handOverChannels() } catch {
            if error != .notRunning { problems.report(.leaveRefused, "the node only stops: \(error)") }
            return false
        }
        return true
    }

    /// Stops accepting channel edits, and waits until other members have the earlier ones.
    private func handOverChannels() async throws(MeshError) {
        // Without a group, leaving is stopping.
        guard configuration.node.raft != nil else { return }
        var isPosted = false
        do throws(MeshError) {
            let names: [Bytes] = try await Self.awaitReply { reply in
                isPosted = true
                channels.post(.depart(reply))
            }
            guard !names.isEmpty else { return }
            let list = names.prefix(10).map { ClosedChannelName(qualified: $0)?.description ?? "channel \($0)" }
            throw .configuration(
                "no other member has confirmed that it has all of \(list.joined(separator: ", "))"
                    + (names.count > list.count ? " and \(names.count - list.count) more" : "")
                    + ", so the node has not left; join each on another node and resume it if it is paused, "
                    + "or discard it with \"mesh channel delete\"; to leave anyway, add --force")
        } catch {
            if isPosted { cancelDeparture() }
            throw error
        }
    }

    private func cancelDeparture() { if configuration.node.raft != nil { channels.post(.cancelDeparture) } }
}

extension Mesh.Problem.Kind {
    /// ``Mesh/leave()`` has only stopped the node, because leaving would have lost channel edits.
    static let leaveRefused: Self = Self("leave-refused")
}
