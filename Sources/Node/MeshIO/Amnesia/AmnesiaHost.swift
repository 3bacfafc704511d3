package import MeshCore

/// Performs the effects of a node's ``AmnesiaGuard``: it saves the history, queues reports and raises problems.
///
/// The transport and the node's loop share it, and only the node's thread uses it.
package final class AmnesiaHost: @unchecked Sendable {
    /// Passes the host, which is created with the transport, to the node's loop.
    final class Slot: @unchecked Sendable {
        var value: AmnesiaHost?

        /// Removes the host, and connects it to the node's problems.
        func take(reportingTo problems: ProblemRegistry) -> AmnesiaHost? {
            value?.problems = problems
            return value.take()
        }
    }

    let folder: String
    private let hasMarkers: Bool
    var state: AmnesiaGuard
    var problems: ProblemRegistry = ProblemRegistry()
    /// The open link of each peer.
    var links: [NodeID: Link] = [:]
    /// The links with reports that the transport has not flushed.
    var unflushed: [Link] = []
    private var entropy: UInt64 = .random(in: 0 ... .max)

    /// Reads the history in a log folder, which this process must have locked, and adds a new start to it.
    ///
    /// - Parameter isFirst: Whether the node has never run.
    /// - Throws: ``MeshError/configuration(_:)`` if the log belongs to another node, or if its peers have refused it.
    package init(startingIn folder: String, as owner: NodeID, isFirst: Bool = false) throws(MeshError) {
        var history = try IncarnationHistory(in: folder, as: owner)
        if let peer = history.refusedBy {
            throw .configuration(
                "\(folder): \(peer) refused this node as a copy: another process has run with its key and a newer log; "
                    + "join with a new folder. Only if that process and its disk are gone, remove "
                    + "\(IncarnationHistory.path(in: folder)) and start again")
        }
        history.addStart(number: .random(in: 1 ... .max), isFirst: isFirst)
        do { try history.save(in: folder) } catch { throw .storage(error) }
        self.folder = folder
        hasMarkers = StartMarkers(besideLog: folder)?.hasSettings == true
        state = AmnesiaGuard(history)
    }

    /// Begins to guard the log of a node that runs Raft.
    func watch(_ raft: Raft.Settings, _ transport: TCPTransport.Configuration, trusted: [Contact]) {
        var settings = AmnesiaGuard.Settings()
        settings.raft = raft
        settings.isFounded = StartMarkers(besideLog: folder)?.isFounded == true
        settings.waitTime = AmnesiaGuard.Settings.waitTime(transport.limits)
        settings.redialTime = transport.listen == nil ? nil : transport.limits.lastRetry
        settings.trusted = SortedSet(trusted.map(\.key.id))
        settings.joined = SortedSet(Set(settings.trusted).subtracting(transport.peers.map(\.key.id)))
        #if MUTANTS
        settings.trustsLostLog = RuntimeMutant.lostLogTrusted.isEnabled
        #endif
        state.watch(settings, foundingID: .random(in: 2 ... .max))
    }

    /// An embedded node may have no way to mark its first start, so only a node's folder counts.
    var hasForgottenPeers: Bool { hasMarkers && inPlace { $0.exchange.history.hasForgottenPeers } }

    var clusterID: UInt64 { state.exchange.history.clusterID }

    /// Why the node must accept no writes; `nil` if it may.
    func writeRefusal(at now: Instant) -> String? {
        if let member = state.recoveredMember { return Self.refusal(afterRecoveryOf: member) }
        return inPlace { $0.mayBeSecondProcess && $0.linkDeadline <= now } ? Self.copyRefusal : nil
    }

    /// Until when the writes that need no peer wait for the first link; `nil` if they need not.
    func writeDelay(at now: Instant) -> Instant? {
        inPlace { $0.mayBeSecondProcess && now < $0.linkDeadline ? $0.linkDeadline : nil }
    }

    /// The time by which to delay the election timer; `nil` if the node may campaign.
    var electionDelay: Interval? {
        guard let range = inPlace({ $0.electionDelay }) else { return nil }
        entropy = Random.further(entropy, 1)
        return Random.interval(.nanoseconds(range.lowerBound), .nanoseconds(range.upperBound), from: entropy)
    }

    /// Reads the guard without the copy that Swift makes to call a method of a class's property.
    private func inPlace<Value>(_ read: (inout AmnesiaGuard) -> Value) -> Value { read(&state) }

    func save() throws(FileError) { try state.exchange.history.save(in: folder) }

    /// Lets the guard examine what the peers have sent; call it when all records are durable.
    func advance(_ node: borrowing MeshNode, at now: Instant) -> AmnesiaGuard.Action {
        guard inPlace({ $0.isDue(at: now) }), let raft = node.raft else { return .nothing }
        let action = state.advance(raft, at: now)
        // A warning of a past loss must be durable before the history that has acted on its evidence.
        for notice in exchange(&state.notices, with: []) { publish(notice) }
        // After an error, the guard asks again within a second.
        if exchange(&state.needsSave, with: false), state.exchange.history.hasChanged { try? save() }
        for (report, peer) in exchange(&state.exchange.outgoing, with: []) {
            guard let link = links[peer] else { continue }
            LinkFrame.append(.logReport, to: &link.outgoing) { report.encode(into: &$0) }
            unflushed.append(link)
        }
        return action
    }

    /// Saves the marks before the node stops; even without a change, the file records when the node has last run.
    func end(_ node: borrowing MeshNode) {
        if let raft = node.raft, state.end(raft) { try? save() }
    }
}
