package import MeshCore
import MeshCryptography
package import MeshVault
package import Scenarios
package import Simulator

/// Checks ``VaultProperties`` against the clients' requests and against everything that nodes store or send.
///
/// It does not check that requests complete, and it accepts the exceptions that nodes report: after a disk was lost or
/// the members changed, a result that is marked as unconfirmed may be stale.
///
/// A Byzantine node's results are not checked, and its writes may take effect at any time. Once it may have concealed a
/// record, reads may be stale and revocations may be missed, as the vault's threat model says.
package struct VaultChecker: OutputChecker, StepChecker, HostChecker, InjectionChecker, TwinChecker {
    package typealias Machine = SimulatedVaultNode

    package private(set) var violations: [Violation] = []
    var histories: SortedMap<Hash256, ObjectHistory> = SortedMap()
    /// The object of each request, and when it began.
    var calls: SortedMap<UInt64, (object: Hash256, entry: ObjectHistory.Entry)> = SortedMap()
    var knowledge: KnowledgeTracker = KnowledgeTracker()
    /// The records and chunks that were inspected, by object.
    var inspected: SortedMap<Hash256, [(record: Vault.Record, isAuthentic: Bool)]> = SortedMap()
    var inspectedChunks: SortedMap<Hash256, Bytes> = SortedMap()
    /// The nodes that are or have been Byzantine.
    private(set) var byzantine: [NodeID] = []
    /// Whether a twin or a mutation has answered for a replica, which may thus deny a record that it acknowledged.
    private(set) var mayBeConcealed: Bool = false { didSet { doubtDeletions() } }
    /// The objects that a Byzantine owner has asked to change.
    private var uncheckedObjects: SortedMap<Hash256, Bool> = SortedMap()
    /// Whether a disk was lost or the members changed.
    var hasLostReplica: Bool = false { didSet { doubtDeletions() } }
    /// The latest time that any node's clock has shown.
    private(set) var latestClock: Instant = .zero
    private var clocks: SortedMap<NodeID, Instant> = SortedMap()
    /// The event at which each node's clock last went back.
    private(set) var setBack: SortedMap<NodeID, UInt64> = SortedMap()
    /// The properties for which something has happened that could have broken them.
    private var tested: [Property] = []

    package init() {}

    package static var exemptsByzantineNodes: Bool { true }
    package static var conditionalProperties: [Property] { properties }
    package static var properties: [Property] {
        [
            VaultProperties.confidentiality, VaultProperties.revocation, VaultProperties.authorisedWrites,
            VaultProperties.freshReads, VaultProperties.grantedAccess, VaultProperties.frozen, VaultProperties.expiry,
        ]
    }

    package static var eventualProperties: [Property] { [VaultProperties.durability] }

    /// A request may go on for 5 s, and its result then spreads within two sync intervals.
    package static var settlingTime: Interval { .seconds(9) }

    package func requires(_ property: Property, after operations: [Bytes]) -> Bool {
        switch property {
        case VaultProperties.confidentiality: operations.contains("put")
        case VaultProperties.frozen: operations.contains("freeze")
        case _: false
        }
    }

    package func untestedReason(for property: Property) -> UntestedReason? {
        if mayBeConcealed, property == VaultProperties.freshReads || property == VaultProperties.revocation {
            return UntestedReason(
                reason: "a Byzantine replica may have concealed a record, which the vault does not tolerate",
                advice: "use only the Byzantine faults \"withholds\" and \"replays\"")
        }
        if property == VaultProperties.durability, !uncheckedObjects.isEmpty,
            !histories.values.contains(where: { $0.writes.contains { $0.acknowledged != nil } })
        {
            return UntestedReason(reason: "only objects of Byzantine owners were written", advice: "keep owners honest")
        }
        guard !tested.contains(property) else { return nil }
        let (reason, operations): (String, String) =
            switch property {
            case VaultProperties.confidentiality: ("no private put succeeded", "put")
            case VaultProperties.revocation: ("no put succeeded after a revocation", "grant, revoke and put")
            case VaultProperties.authorisedWrites: ("no node without the right tried to write", "put or intrude")
            case VaultProperties.freshReads: ("no get returned an acknowledged value", "put and get")
            case VaultProperties.grantedAccess: ("no node with a grant read a value", "put, grant and get")
            case VaultProperties.expiry: ("no get began after a value had expired", "lend and get")
            case VaultProperties.frozen: ("nobody tried to change a frozen value", "freeze")
            case _: ("no write succeeded", "put")
            }
        return UntestedReason(reason: reason, advice: "add a workload with \(operations), also on the owner")
    }

    private mutating func doubtDeletions() {
        for id in histories.keys { histories[id]?.mayMissDeletions = true }
    }

    mutating func noteTested(_ property: Property) {
        if !tested.contains(property) { tested.append(property) }
    }

    mutating func report(
        _ property: Property, _ text: String, _ evidence: [Evidence?], file: StaticString = #fileID, line: UInt = #line
    ) {
        let evidence = evidence.compactMap { $0 }.sorted { $0.event < $1.event }
        violations.append(Violation(property, text, evidence: evidence, file: file, line: line))
    }

    // MARK: - Events

    package mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        let context = simulation.eventContext(at: node)
        let time: Instant = simulation.localTime(of: node)
        if time < clocks[node] ?? time {
            setBack[node] = context.event
            for id in histories.keys where histories[id]?.owner == node { histories[id]?.mayMissExpiry = true }
        }
        (clocks[node], latestClock) = (time, max(latestClock, time))
        if simulation.wasEverByzantine(node), !byzantine.contains(node) { byzantine.append(node) }
        effects.forEach { observe($0, context) }
    }

    package mutating func twinDidStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        if !byzantine.contains(node) { byzantine.append(node) }
        let context = simulation.eventContext(at: node)
        effects.forEach { effect in
            guard case .output(.began(let call)) = effect, call.kind != .get else { return }
            // The twin's own answer counts towards its majority.
            mayBeConcealed = true
            begin(call, context)
        }
    }

    package mutating func willInject(
        _ message: Vault.Message, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<Machine>
    ) {
        guard behavior != .replays else { return }
        if case .state = message { mayBeConcealed = true }
        // A replica that has lost its disk relies on these to catch up.
        if case .changes = message, hasLostReplica { mayBeConcealed = true }
    }

    /// Returns the event before which revocations must have been acknowledged to apply to a write.
    func revocationDeadline(for write: ObjectHistory.Entry, _ history: ObjectHistory) -> UInt64 {
        // An owner knows its own revocations while it keeps its disk.
        mayBeConcealed && (write.node != history.owner || hasLostReplica) ? 0 : write.began.event
    }

    /// Observes an effect when it is emitted, which is before it may leave the node.
    package mutating func observe(_ effect: Effect<Machine>, _ context: EventContext) {
        switch effect {
        case .output(.began(let call)): begin(call, context)
        case .output(.rolledBack), .output(.membersChanged): hasLostReplica = true
        case .persist(.change(.record(let record)), _):
            guard !inspect(record, context) else { return }
            report(
                VaultProperties.authorisedWrites, "\(context.node) stores a record that is not authentic",
                [context.evidence("stores \(record.fieldText ?? "")")])
        case .persist(.change(.chunk(let hash, let bytes)), _): inspect(chunk: bytes, hash, context)
        case .send(.chunk(_, let hash, let bytes?), _): inspect(chunk: bytes, hash, context)
        case .send(.store(_, let record), _), .send(.state(_, _, let record?), _): inspect(record, context)
        case .send(.changes(_, let page), _): for record in page.records { inspect(record, context) }
        case .output, .persist, .send, .setTimer, .cancelTimer: break
        }
    }

    package mutating func didOutput(_ output: Machine.Output, _ context: EventContext) {
        guard case .completed(let number, let outcome) = output, let (object, entry) = calls[number] else { return }
        guard !byzantine.contains(context.node) else { return }
        if entry.call.kind == .get {
            checkRead(entry, of: object, outcome, context)
        } else {
            complete(entry.call, of: object, outcome, context)
        }
    }

    package mutating func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>)
    {
        if case .crashed(.wiped) = change { hasLostReplica = true }
        if case .salvaged = change { hasLostReplica = true }
    }

    private mutating func begin(_ call: VaultCall, _ context: EventContext) {
        if byzantine.contains(context.node), context.node == call.owner, call.kind != .get {
            (uncheckedObjects[call.object], histories[call.object]) = (true, nil)
        }
        guard !uncheckedObjects.contains(call.object) else { return }
        let (object, entry) = (call.object, ObjectHistory.Entry(call: call, began: context.evidence("begins \(call)")))
        calls[call.number] = (object, entry)
        var history = histories.removeValue(forKey: object) ?? ObjectHistory(owner: call.owner, space: call.space)
        history.mayMissDeletions = mayBeConcealed || hasLostReplica
        if call.kind == .put || call.kind == .delete {
            if history.writes.contains(where: { $0.acknowledged != nil }) {
                if call.space == .frozen, context.node == call.owner { noteTested(VaultProperties.frozen) }
                if !history.mayHave(.writer, context.node, from: context.event) {
                    noteTested(VaultProperties.authorisedWrites)
                }
            }
            history.writes.append(entry)
        } else if call.kind != .get, context.node == call.owner {
            history.changes.append(entry)
        }
        histories[object] = history
    }

    private mutating func complete(
        _ call: VaultCall, of object: Hash256, _ outcome: Vault.Outcome, _ context: EventContext
    ) {
        guard var history = histories.removeValue(forKey: object) else { return }
        func record(in entries: inout [ObjectHistory.Entry]) -> ObjectHistory.Entry? {
            guard let index = entries.lastIndex(where: { $0.call.number == call.number }) else { return nil }
            entries[index].isConfirmed = outcome.isConfirmed
            switch outcome.result {
            case .success: entries[index].acknowledged = context.evidence("acknowledges \(call)")
            case .failure(let failure): entries[index].isRefused = !failure.isIndefinite
            }
            return entries[index]
        }
        _ = record(in: &history.changes)
        let write = record(in: &history.writes)
        histories[object] = history
        guard let write, write.acknowledged != nil else { return }
        checkAuthor(of: write, history, context.evidence("acknowledges it"))
        noteTested(VaultProperties.durability)
        if call.space == .frozen, let other = history.writes.first(where: { $0.isAcknowledged(before: context.event) })
        {
            report(VaultProperties.frozen, "\(call.name) is written twice", [other.acknowledged, write.acknowledged])
        }
        guard call.kind == .put, call.space == .private else { return }
        // What is in the clear would be found even if every node had a grant.
        noteTested(VaultProperties.confidentiality)
        for node in history.changes.compactMap({ $0.call.grantee })
        where !history.mayHave(.reader, node, from: write.began.event)
            && history.revocation(of: node, before: write.began.event) != nil
        {
            noteTested(VaultProperties.revocation)
        }
    }

    /// Checks that a write which has taken effect was made by a node that had the right.
    mutating func checkAuthor(of write: ObjectHistory.Entry, _ history: ObjectHistory, _ effect: Evidence) {
        guard !history.mayHave(.writer, write.node, from: revocationDeadline(for: write, history)) else { return }
        report(
            VaultProperties.authorisedWrites, "\(write.node) changes \(write.call.name) without the right",
            [history.revocation(of: write.node, before: write.began.event)?.acknowledged, write.began, effect])
    }
}
