package import MeshBFT
package import MeshCore
import MeshCryptography
import Synchronization

/// Runs Byzantine consensus as a service of a node, and makes the node's links follow the decided voters.
package final class BFTHost: Sendable {
    private struct State {
        /// `nil` while the node is not running.
        var service: Service<BFT.Node>?
        var status: Mesh.BFTStatus?
        var supervisor: BFT.Supervisor = BFT.Supervisor(hasDiverged: false)
        var trustChanges: [TrustChange] = []
        var equivocations: [NodeID: BFT.Equivocation] = [:]
        var standing: VoterStanding = VoterStanding()
        var failure: FileError?
        var hasNewDivergence: Bool = false
    }

    let id: NodeID
    let settings: Mesh.BFTSettings
    private let state: Mutex<State> = Mutex(State())

    init(_ settings: Mesh.BFTSettings, id: NodeID) { (self.settings, self.id) = (settings, id) }

    /// The state after the service's last iteration; `nil` until it has read its log.
    var status: Mesh.BFTStatus? { state.withLock { $0.status } }

    /// The failure of the log of votes, for which the node must stop.
    var failure: FileError? { state.withLock { $0.failure } }

    var standing: VoterStanding.Verdict { state.withLock { $0.standing.verdict } }

    package var hasDiverged: Bool { state.withLock { $0.supervisor.hasDiverged } }

    /// The latest proof against each voter that has equivocated since the node started.
    package var equivocations: [NodeID: BFT.Equivocation] { state.withLock { $0.equivocations } }

    package var service: Service<BFT.Node> {
        get throws(MeshError) {
            guard let service = state.withLock({ $0.service }) else { throw .notRunning }
            return service
        }
    }

    /// Returns the index before the oldest entry that is kept, and the entries after an index.
    func entries(after position: Raft.LogIndex?, limit: Int) -> (base: Raft.LogIndex, entries: [Mesh.LogEntry]) {
        let (base, items) = state.withLock {
            ($0.supervisor.log.base, $0.supervisor.log.items(after: position?.rawValue, limit: limit))
        }
        let entries = items.map { item in
            Mesh.LogEntry(
                term: Raft.Term(item.epoch), index: Raft.LogIndex(item.applied.index),
                payload: item.command.map { .command($0) } ?? .noOp, created: item.applied.created, applied: item.time)
        }
        return (Raft.LogIndex(base), entries)
    }

    // MARK: - Called by the node's event loop

    /// Starts the service, once the host accepts services.
    func open(in services: ServiceHost, _ notifier: Notifier, waking alarm: Wakeup) {
        guard let genesis = settings.genesis else { fatalError("the settings are checked before a node starts") }
        var definition = ServiceDefinition<BFT.Node>(data: .store(name: BFTFolder.name), tag: UInt8(ascii: "B")) {
            [settings] in
            BFT.Node($0.node, genesis: genesis, settings: settings.machineSettings, nonce: $0.seed)
        }
        definition.limitsEachPeer = true
        definition.reclaim = { [self] in hastenCheckpoint($0, $1, on: $2) }
        let divergence = services.configuration.folder.map { BFTDivergence(in: $0) }
        definition.observe = { [self] node, _ in observe(node, divergence, notifier, alarm) }
        definition.admits = { [self] message, peer in
            state.withLock { $0.supervisor.admits(message, from: peer, at: SystemClock.now.elapsed) }
        }
        definition.onFatalFailure = { [self] error in
            state.withLock { $0.failure = BFTFolder.explaining(error) }
            alarm.signal()
        }
        guard let service = try? services.service(definition) else { fatalError("a node on TCP has an identity") }
        let hasDiverged = divergence?.isRecorded == true
        state.withLock { $0 = State(service: service, supervisor: BFT.Supervisor(hasDiverged: hasDiverged)) }
        if hasDiverged { notifier.problems.raise(.consensusDiverged, BFTDivergence.text) }
        service.onEvent { [self] in handle($0, notifier) }
        service.start()
    }

    func close() { state.withLock { $0 = State() } }

    /// Tells the machine of a new link, over which it may have missed messages.
    func greet(_ peer: NodeID) {
        state.withLock { $0.standing.noteLink(with: peer) }
        _ = try? service.post(.connected(peer))
    }

    func takeNewDivergence() -> Bool { state.withLock { exchange(&$0.hasNewDivergence, with: false) } }

    /// One voter may lie, so its word makes no other node unhealthy.
    func noteDivergence(of peer: NodeID, _ problems: ProblemRegistry) {
        guard status?.voters.contains(peer) == true else { return }
        problems.raise(
            .peerLogDiverged, subject: "\(peer)", severity: .warning, BFTDivergence.text(of: peer))
    }

    /// Records that a peer refuses this node's key as revoked.
    func noteRevocation(by peer: NodeID) { state.withLock { $0.standing.noteRevocation(by: peer) } }

    /// Removes and returns the changes of trust that the voters have decided.
    func takeTrustChanges() -> [TrustChange] { state.withLock { exchange(&$0.trustChanges, with: []) } }

    // MARK: - Called by the service's thread

    private func handle(_ output: BFT.Output, _ notifier: Notifier) {
        state.withLock { $0.supervisor.note(output, at: SystemClock.now.wall) }
        switch output {
        case .applied(_, _, let entries):
            if let last = entries.last { notifier.publish(Mesh.Event(.applied, index: Raft.LogIndex(last.index))) }
        case .equivocated(let voter, let proof):
            state.withLock { $0.equivocations[voter] = proof }
            notifier.problems.raise(
                .voterEquivocated, subject: "\(voter)", severity: .warning,
                "\(voter) is faulty, or its key runs twice: it signed \(proof.first.statement) and "
                    + "\(proof.second.statement); replace it with \"mesh voters\"")
        case .rejected(let peer):
            notifier.problems.report(
                .messageIgnored, subject: "\(peer)",
                "\(peer) sent an invalid signature or snapshot: it is faulty, or has other initial voters")
        case .cryptographyFailed(let failure):
            notifier.problems.report(.messageIgnored, subject: BFTFolder.name, "OpenSSL failed: \(failure)")
        case .halted:
            notifier.problems.raise(
                .serviceFailed, subject: BFTFolder.name, "the snapshot of the store is unreadable; replace this node")
        case .reply, .outcomeUnknown, .installed, .reconfigured, .cryptography: break
        }
    }

    private func observe(_ node: BFT.Node, _ divergence: BFTDivergence?, _ notifier: Notifier, _ alarm: Wakeup) {
        let (status, problems) = (Mesh.BFTStatus(node), notifier.problems)
        let events = state.withLock { state in
            state.status = status
            return state.supervisor.observe(node, at: SystemClock.now.elapsed)
        }
        for event in events {
            switch event {
            case .trust(let voter):
                guard let key = PublicKey(voter.key) else { continue }
                state.withLock { $0.trustChanges.append(.trust(Contact(key: key, address: nil))) }
            case .revoke(let voter):
                if let key = PublicKey(voter.key) { state.withLock { $0.trustChanges.append(.revoke(key)) } }
            case .skipped(to: let index): notifier.publish(Mesh.Event(.applied, index: Raft.LogIndex(index)))
            case .diverged:
                state.withLock { $0.hasNewDivergence = true }
                var text = BFTDivergence.text
                do { try divergence?.record() } catch {
                    text += "; a restart would discard this node's history, because \(error)"
                }
                problems.raise(.consensusDiverged, text)
            case .stalled(for: let limit):
                problems.raise(
                    .consensusStalled,
                    "this node has executed no block for \(limit), although commands wait; check that a quorum is "
                        + "running, that all nodes have the same setting \"voters\", and that \"view-timeout\" exceeds "
                        + "the latency")
            case .resumed: problems.clear(.consensusStalled)
            case .enteredEpoch(let leavers, let isRemoved):
                state.withLock { $0.standing.note(voters: status.voters, quorum: status.quorum, isRemoved: isRemoved) }
                for voter in leavers { problems.clear(.voterEquivocated, subject: "\(voter)") }
                if node.ownIndex == nil {
                    problems.raise(.notAVoter, Self.notAVoterText)
                } else {
                    problems.clear(.notAVoter)
                }
            case .probe: _ = try? service.post(.submit(id: 0, .request(KeyValueStore.Request(id: 0, .get(key: "")))))
            }
        }
        if !events.isEmpty { alarm.signal() }
    }

    static let removedText: String =
        "this node has been removed and is not a voter, so no write could reach the cluster; use another node"

    static let notAVoterText: String =
        "this node is not a voter: it has been removed, or waits until a quorum approves it with \"mesh voters\""
}
