package import MeshCore
import MeshCryptography
import MeshDHT
import Scenarios
package import Simulator

/// Checks the DHT's safety properties against the requests that clients made and the records that nodes wrote.
///
/// It checks nothing that a Byzantine node stores or reports. ``DHTProperties`` lists the conditions of each property.
package struct DHTChecker: StepChecker, HostChecker, InputChecker, ReleaseChecker, InjectionChecker {
    package typealias Machine = SimulatedDHT

    /// A request that has not ended.
    private struct Request: Sendable {
        let command: DHT.Command
        /// The newest record that an operation had returned when the request began.
        let floor: Observation?
        let evidence: Evidence
    }

    struct Observation: Sendable {
        let record: DHT.Record
        let evidence: Evidence
    }

    /// What is known of one key.
    struct History: Sendable {
        let key: DHT.Key
        /// The newest record that a get or a write has returned.
        var floor: Observation?
        /// The newest acknowledged write with an honest replica.
        var acknowledged: Observation?
        /// The last acknowledged record of which lost disks have left no copy.
        var destroyed: DHT.Record?
        /// The deletions and the records with a time to live that nodes have written to disk.
        var perishable: [DHT.Record] = []
        /// The acknowledged compare-and-swap that replaced each sequence number.
        var swaps: SortedMap<UInt64, Evidence> = SortedMap()
        /// The acknowledged records of an immutable value.
        var promises: [DHT.Record] = []
        /// The nodes that have handed their record over to closer ones.
        var formerReplicas: [NodeID] = []

        /// Whether the last acknowledged write can be expected to be found.
        var hasSurvivingWrite: Bool { acknowledged.map { destroyed?.isSameVersion(as: $0.record) != true } ?? false }

        /// Returns whether a read that must see `floor` may find no value.
        func mayBeAbsent(since floor: DHT.Record, at now: Instant) -> Bool {
            !floor.isLive(at: now) || perishable.contains { !floor.supersedes($0) && !$0.isLive(at: now) }
        }
    }

    /// A value that a client asked to write.
    private struct Submission: Sendable {
        let key: DHT.Key
        let node: NodeID
        /// The answer that said that the write had no effect.
        var refusal: Evidence?
        var sighting: Evidence?
    }

    /// A watch, with what it has last reported.
    struct Watch: Sendable {
        let key: DHT.Key
        var reported: DHT.Record?
    }

    package static var exemptsByzantineNodes: Bool { true }
    package static var conditionalProperties: [Property] { properties }
    package static var properties: [Property] {
        [
            DHTProperties.authentic, DHTProperties.durable, DHTProperties.fresh, DHTProperties.compareAndSwap,
            DHTProperties.expiry, DHTProperties.quota, DHTProperties.watchOrder, DHTProperties.query,
            DHTProperties.handOver,
        ]
    }

    package private(set) var violations: [Violation] = []
    private var requests: SortedMap<UInt64, Request> = SortedMap()
    private var submissions: SortedMap<Bytes, Submission> = SortedMap()
    private(set) var histories: SortedMap<Hash256, History> = SortedMap()
    private(set) var watches: SortedMap<NodeID, SortedMap<UInt64, Watch>> = SortedMap()
    /// The nodes that are or have been Byzantine.
    private(set) var byzantine: SortedMap<NodeID, Bool> = SortedMap()
    /// Those of them that are running, and had a Byzantine fault in their last step.
    private(set) var activeByzantine: SortedMap<NodeID, Bool> = SortedMap()
    /// The Byzantine nodes that have sent something that their machine did not, so that their answers may be wrong.
    private var faulty: SortedMap<NodeID, Bool> = SortedMap()
    /// Whether some nodes are Byzantine for the whole run.
    private(set) var hasColluders: Bool = false
    /// Whether a node has had a list of members without the last one.
    private(set) var hasMissedMember: Bool = false
    /// Whether a replica has refused a record for lack of room; a get then returns it without a majority.
    private(set) var hasReachedQuota: Bool = false
    /// The nodes that have lost records that were on their disks.
    private(set) var amnesiacs: SortedMap<NodeID, Bool> = SortedMap()
    /// The properties that an event of the run could have broken.
    private(set) var tested: [Property] = []
    /// The properties that were not checked on such an event, because the protocol promises nothing there.
    private(set) var skipped: [(property: Property, reason: UntestedReason)] = []
    /// The nodes that have finished a hand-over, and have not returned to work.
    var departed: SortedMap<NodeID, Bool> = SortedMap()

    package init() {}

    mutating func check(
        _ property: Property, _ holds: Bool, _ text: @autoclosure () -> String,
        _ evidence: @autoclosure () -> [Evidence],
        line: UInt = #line
    ) {
        if !tested.contains(property) { tested.append(property) }
        guard !holds, !violations.contains(where: { $0.property == property }) else { return }
        violations.append(Violation(property, text(), evidence: evidence(), line: line))
    }

    /// Returns whether a property applies, and otherwise notes why the run has not checked it.
    mutating func applies(_ property: Property, unless reason: UntestedReason?) -> Bool {
        guard let reason else { return true }
        if !skipped.contains(where: { $0.property == property }) { skipped.append((property, reason)) }
        return false
    }

    // MARK: - Steps

    package mutating func willStep(
        _ input: borrowing Input<SimulatedDHT>, at node: NodeID, in simulation: borrowing Simulation<SimulatedDHT>
    ) {
        if SimulatedDHT.isByzantine(node, in: simulation) {
            (byzantine[node], activeByzantine[node]) = (true, true)
        } else if !activeByzantine.isEmpty {
            activeByzantine[node] = nil
        }
        if simulation.hasFault("misses a member", at: node) { hasMissedMember = true }
        guard case .command(let request) = copy input, let command = simulation[node].command(for: request) else {
            return
        }
        let evidence = simulation.eventContext(at: node).evidence("begins \(command.description)")
        switch command {
        case .write(let id, let write, _):
            if let value = write.value, write.key.kind != .immutable {
                submissions[value] = Submission(key: write.key, node: node)
            }
            requests[id] = Request(command: command, floor: history(of: write.key).floor, evidence: evidence)
        case .get(let id, let key, _), .getStale(let id, let key, _):
            requests[id] = Request(command: command, floor: history(of: key).floor, evidence: evidence)
        case .query(let id, _, _, _): requests[id] = Request(command: command, floor: nil, evidence: evidence)
        case .watch(let id, let key): watches[node, default: SortedMap()][id] = Watch(key: history(of: key).key)
        case .unwatch(let id): watches[node]?[id] = nil
        case .closest, .serve, .respond, .members, .cryptography, .repair, .leave, .layout: break
        }
    }

    private mutating func history(of key: DHT.Key) -> History {
        let location = key.location
        let history = histories[location] ?? History(key: key)
        histories[location] = history
        return history
    }

    package mutating func didStep(
        _ effects: borrowing Outbox<Effect<SimulatedDHT>>, at node: NodeID,
        in simulation: borrowing Simulation<SimulatedDHT>
    ) {
        let context = simulation.eventContext(at: node)
        var lastHeld: DHT.Record?
        effects.forEach { effect in
            switch effect {
            case .persist(.hold(let location, let record), _):
                checkHolding(record, at: location, context)
                checkValueKept(by: record, at: location, context, simulation)
                lastHeld = record
            case .persist(.drop(let location), _): histories[location]?.formerReplicas.append(node)
            case .send(.stored(_, .overQuota), to: _):
                hasReachedQuota = true
                check(DHTProperties.quota, true, "", [])
            case .output(.done(_, .found(let record))), .output(.changed(_, let record?)):
                guard record.expires < .distantFuture else { return }
                check(
                    DHTProperties.expiry, record.value == nil || simulation.localTime(of: node) < record.expires,
                    "\(node.description) returned \(record.description) after \(record.expires.description)",
                    [context.evidence("returns \(record.description)")])
            default: break
            }
        }
        if let lastHeld { checkQuota(after: lastHeld, by: simulation[node].node, context) }
        checkHandOver(hasStored: lastHeld != nil, context, simulation)
    }

    private mutating func checkValueKept(
        by record: DHT.Record, at location: Hash256, _ context: EventContext,
        _ simulation: borrowing Simulation<SimulatedDHT>
    ) {
        guard record.key.kind == .immutable, record.value == nil,
            histories[location]?.formerReplicas.contains(context.node) == false,
            simulation.stable(of: context.node)[location]?.value(at: latestClock(simulation) + .seconds(1)) != nil
        else { return }
        check(
            DHTProperties.durable, false, "\(context.node.description) discards an immutable value",
            [context.evidence("stores \(record.description)")])
    }

    private mutating func checkHolding(_ record: DHT.Record, at location: Hash256, _ context: EventContext) {
        checkAuthentic(record, of: histories[location]?.key ?? record.key, context, verb: "stores")
        if !record.isLive(at: .distantFuture - .seconds(1)),
            histories[location]?.perishable.contains(where: { $0.isSameVersion(as: record) }) == false
        {
            histories[location]?.perishable.append(record.header)
        }
    }

    /// Checks the last record that a step stores; the node's usage includes it, and deletions may exceed the quota.
    private mutating func checkQuota(after record: DHT.Record, by node: DHT.Node, _ context: EventContext) {
        let used = node.store.usage[record.origin.id] ?? 0
        guard record.value != nil, used > node.settings.quota else { return }
        check(
            DHTProperties.quota, false, "\(context.node.description) holds \(used) bytes for one origin",
            [context.evidence("stores \(record.description)")])
    }

    private mutating func checkAuthentic(_ record: DHT.Record, of key: DHT.Key, _ context: EventContext, verb: String) {
        guard let value = record.value else { return }
        let origin = SimulatedCryptography.node(of: record.origin)
        var isAuthentic = record.key == key && key == .hash(of: value)
        if key.kind != .immutable, let submission = submissions[value] {
            isAuthentic = record.key == key && submission.key == key && submission.node == origin
            if submission.sighting == nil {
                submissions[value]?.sighting = context.evidence("\(verb) \(record.description)")
            }
            checkUnrefused(value)
        }
        check(
            DHTProperties.authentic, isAuthentic,
            "\(context.node.description) \(verb) \(record.description), which nobody wrote for \(key.description)",
            [context.evidence("\(verb) \(record.description)")])
    }

    private mutating func checkUnrefused(_ value: Bytes) {
        guard let refusal = submissions[value]?.refusal, let sighting = submissions[value]?.sighting else { return }
        check(DHTProperties.authentic, false, "a write that failed without effect was stored", [refusal, sighting])
    }

    package mutating func willInject(
        _ message: SimulatedDHT.Message, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<SimulatedDHT>
    ) {
        (byzantine[from], faulty[from]) = (true, true)
    }

    package mutating func didChange(
        _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<SimulatedDHT>
    ) {
        switch change {
        case .crashed(let mode):
            watches[node] = nil
            departed[node] = nil
            if mode == .wiped { amnesiacs[node] = true }
        case .salvaged, .refused: amnesiacs[node] = true
        case .started: if !simulation[node].accomplices.isEmpty { (byzantine[node], hasColluders) = (true, true) }
        case .paused, .resumed, .storageFailed: break
        }
        if simulation.status(of: node) != .running { activeByzantine[node] = nil }
        if amnesiacs.contains(node) { noteDestroyedRecords(simulation) }
    }

    private mutating func noteDestroyedRecords(_ simulation: borrowing Simulation<SimulatedDHT>) {
        for (location, history) in histories {
            guard let record = history.acknowledged?.record else { continue }
            var hasCopy = false
            for node in simulation.nodes where !hasCopy {
                hasCopy = simulation.stable(of: node)[location].map { !record.supersedes($0) } ?? false
            }
            if !hasCopy { histories[location]?.destroyed = record }
        }
    }

    // MARK: - Outputs

    package mutating func willRelease(
        _ effect: borrowing Effect<SimulatedDHT>, at node: NodeID, in simulation: borrowing Simulation<SimulatedDHT>
    ) {
        guard case .output(let output) = copy effect else { return }
        let context = simulation.eventContext(at: node)
        if case .changed(let id, let record) = output { return checkChange(record, of: id, context) }
        guard case .done(let id, let outcome) = output, let request = requests.removeValue(forKey: id) else { return }
        let evidence = context.evidence("ends with \(outcome.description)")
        switch (request.command, outcome) {
        case (.write(_, let write, _), .stored(let record, let replicas)):
            checkDurable(record, write, on: replicas, evidence, simulation)
            checkFresh(record, after: request, evidence, simulation)
            guard let expected = write.expectedSequence, expected > 0,
                applies(DHTProperties.compareAndSwap, unless: disjointMajorities(simulation))
            else { return }
            let earlier = history(of: write.key).swaps[expected]
            check(
                DHTProperties.compareAndSwap, earlier == nil,
                "two writes replaced version \(expected) of \(write.key.description)",
                [earlier ?? evidence, evidence])
            histories[write.key.location]?.swaps[expected] = evidence
        case (.write(_, let write, _), .failed(let failure)):
            guard let value = write.value, failure.isDefinite, !simulation.isByzantine(node), !faulty.contains(node)
            else { return }
            submissions[value]?.refusal = evidence
            checkUnrefused(value)
        case (.get(_, let key, _), .found(let record)):
            checkAuthentic(record, of: key, context, verb: "reads")
            checkFresh(record, after: request, evidence, simulation)
        case (.getStale(_, let key, _), .found(let record)): checkAuthentic(record, of: key, context, verb: "reads")
        case (.get(_, let key, _), .missing), (.getStale(_, let key, _), .missing):
            guard let floor = request.floor, applies(DHTProperties.fresh, unless: disjointMajorities(simulation))
            else { return }
            check(
                DHTProperties.fresh, history(of: key).mayBeAbsent(since: floor.record, at: latestClock(simulation)),
                "\(node.description) found no value after \(floor.record.description)",
                [floor.evidence, request.evidence, evidence])
        case (.query(_, _, let payload, _), .gathered(let responses, let silent)):
            let named = (responses.map { $0.node } + silent).sorted()
            let isComplete = named == simulation.nodes || (hasMissedMember && named == simulation.nodes.dropLast())
            let isGenuine = responses.allSatisfy {
                $0.value == SimulatedDHT.answer(of: $0.node, to: payload) || faulty.contains($0.node)
            }
            check(
                DHTProperties.query, isComplete && (isGenuine || faulty.contains(node)),
                isComplete ? "a query has a wrong answer" : "a query does not account for every node",
                [request.evidence, evidence])
        default: break
        }
    }

    /// The most advanced clock, by which a value may have been erased.
    func latestClock(_ simulation: borrowing Simulation<SimulatedDHT>) -> Instant {
        simulation.nodes.map { simulation.localTime(of: $0) }.max() ?? simulation.now
    }

    private mutating func checkDurable(
        _ record: DHT.Record, _ write: DHT.Write, on replicas: [NodeID], _ evidence: Evidence,
        _ simulation: borrowing Simulation<SimulatedDHT>
    ) {
        let (location, history) = (record.key.location, history(of: record.key))
        let isMajority = replicas.count * 2 > min(record.replicas, simulation.nodeCount - (hasMissedMember ? 1 : 0))
        check(
            DHTProperties.durable, isMajority, "\(record.description) was acknowledged by too few replicas", [evidence])
        let honest = replicas.filter { !byzantine.contains($0) }
        for replica in honest where !amnesiacs.contains(replica) && !history.formerReplicas.contains(replica) {
            let needsValue = record.isLive(at: latestClock(simulation) + .seconds(1))
            check(
                DHTProperties.durable, Self.keeps(simulation.stable(of: replica)[location], record, needsValue),
                "\(record.description) was acknowledged, but is not on the disk of \(replica.description)", [evidence])
        }
        // An immutable value lives as long as any put has asked.
        if let end = write.timeToLive.map({ record.written + $0 }),
            record.key.kind == .immutable ? record.expires < end : record.expires != end
        {
            check(DHTProperties.expiry, false, "\(record.description) does not have its time to live", [evidence])
        }
        if record.key.kind == .immutable, byzantine.isEmpty { histories[location]?.promises.append(record.header) }
        guard !honest.isEmpty, history.acknowledged.map({ record.supersedes($0.record) }) ?? true else { return }
        histories[location]?.acknowledged = Observation(record: record, evidence: evidence)
    }

    private mutating func checkFresh(
        _ record: DHT.Record, after request: Request, _ evidence: Evidence,
        _ simulation: borrowing Simulation<SimulatedDHT>
    ) {
        var isWrite = false
        if case .write = request.command { isWrite = true }
        // A get returns the first copy of an immutable value, which need not be on a majority.
        guard isWrite || record.key.kind != .immutable else { return }
        if history(of: record.key).floor.map({ record.supersedes($0.record) }) ?? true {
            histories[record.key.location]?.floor = Observation(record: record, evidence: evidence)
        }
        guard let floor = request.floor, record.key.kind != .immutable,
            latestClock(simulation) < floor.record.retainedUntil,
            applies(DHTProperties.fresh, unless: disjointMajorities(simulation))
        else { return }
        check(
            DHTProperties.fresh, isWrite ? record.sequence > floor.record.sequence : !floor.record.supersedes(record),
            "\(record.description) was \(isWrite ? "written" : "read") after \(floor.record.description)",
            [floor.evidence, request.evidence, evidence])
    }

    private mutating func checkChange(_ record: DHT.Record?, of id: UInt64, _ context: EventContext) {
        guard let watch = watches[context.node]?[id] else { return }
        if let record { checkAuthentic(record, of: watch.key, context, verb: "reports") }
        watches[context.node]?[id]?.reported = record
        guard let previous = watch.reported, context.time + .seconds(1) < previous.retainedUntil else { return }
        let returns = previous.value == nil && record?.value != nil && record?.isSameVersion(as: previous) == true
        check(
            DHTProperties.watchOrder, record.map { !previous.supersedes($0) && !returns } ?? false,
            "a watch of \(context.node.description) went back from \(previous.description)",
            [context.evidence("reports \(record?.description ?? "no value")")])
    }
}
