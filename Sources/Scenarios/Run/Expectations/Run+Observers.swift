import MeshCore
import Simulator

/// Finds the nodes and clients that an event or a condition asks about.
extension BasicRun {
    /// Returns the running nodes of a target.
    func runningNodes(of target: Scenario.Target) -> [NodeID] {
        candidates(of: target).filter { simulation.status(of: $0) == .running }
    }

    /// Returns whether a node is running that could report the event.
    func hasObserver(for event: Scenario.Event) -> Bool {
        switch event {
        case .reported(.node(let member, _), by: let observers): hasObserver(of: member, among: observers)
        case .reported(_, by: let observers): !runningNodes(of: observers).isEmpty
        case .node(let member, _): hasObserver(of: member, among: .all)
        // Before its first write there is nothing to know of a key.
        case .becameTrue(.knows(let target, let key, let value)):
            wasWritten(key, value) && holds(forRunning: target) { _ in true }
        case .becameTrue(.fact(let target, let name, _, let bound)):
            hasFact(name, comparableWith: bound, at: target == .any ? .random(.fixed(1), of: .all) : target)
        case .becameTrue(let condition): isAnyNodeRunning && hasObserver(for: condition)
        case .leaderElected, .leaderChanges, .leaderLost, .snapshotTaken, .snapshotInstalled: isAnyNodeRunning
        case _: true
        }
    }

    /// Returns whether the nodes or clients that a condition asks are there.
    func hasObserver(for condition: Scenario.Condition, since: Instant? = nil) -> Bool {
        switch condition {
        case .among(.membership(let member, _, _), let observers), .among(.nobodySuspects(let member), let observers):
            hasObserver(of: member, among: observers)
        case .membership(let member, _, _): hasObserver(of: member, among: .all)
        case .nobodySuspects(let member): !candidates(of: member).isEmpty
        case .among(.converged, let observers), .among(.protocolConverged, let observers):
            runningNodes(of: observers).count > 1
        case .same(let target, let name):
            runningNodes(of: target).count > 1 && values(of: name, at: target).contains { $0.value != nil }
        case .among(_, let observers): !runningNodes(of: observers).isEmpty
        case .answered(let clients): unanswered(clients, since: since) != nil
        case .progress: isTrue(.progress, since: since) || hadWork(since: since ?? progressStart)
        case _: true
        }
    }

    /// Whether a condition is about running nodes and lacks them, so that it is neither true nor false for now.
    func lacksNodes(for condition: Scenario.Condition) -> Bool {
        guard requiresRecovery, condition.concernsRunningNodes else { return false }
        return !isAnyNodeRunning || !hasObserver(for: condition)
    }

    /// Returns whether the timeline has set a key, to this value if one is given, or clients that use it have begun.
    private func wasWritten(_ key: Bytes, _ value: Bytes?) -> Bool {
        for case (let index, .event(let line)) in scenario.timeline.enumerated() where lines.effective.contains(index) {
            if case .set(key, let written, _, _) = line.action, written == value ?? written { return true }
        }
        return workloads.contains { $0.workload.kind == .gossip && $0.begunCount > 0 && $0.uses(key) }
    }

    /// Returns whether a group that has committed no proposal since a time had the chance to.
    ///
    /// Clients that wait for earlier requests propose nothing. That is the group's fault unless it is idle and ready.
    private func hadWork(since start: Instant) -> Bool {
        guard recorder.proposals.offeredWork(since: start) else { return false }
        if let lastMade = recorder.proposals.lastMade, lastMade >= start { return true }
        return !isTrue(.oneLeader) || Tested.Dialect.value(of: "raft uncommitted entries", .p50, in: self) != 0
    }

    private var isAnyNodeRunning: Bool { simulation.nodes.contains { simulation.status(of: $0) == .running } }

    /// A node has no view of itself, and a target such as `crashed` may be empty.
    private func hasObserver(of member: Scenario.Target, among observers: Scenario.Target) -> Bool {
        let (running, members) = (runningNodes(of: observers), candidates(of: member))
        return !members.isEmpty && (running.count > 1 || running.count == 1 && members != running)
    }

    /// Adds the time since the last call to the time for which a `never` had an observer.
    mutating func noteObservers(_ index: Int) {
        guard case .never(let windowed) = expectations[index].expectation.claim, windowed.withoutWindow.needsObserver
        else { return }
        let window = expectations[index].expectation.claim.window
        let stop = min(window?.until.map { .zero + $0.value } ?? simulation.now, simulation.now)
        if let since = expectations[index].observedSince, since < stop {
            expectations[index].observedTime = expectations[index].observedTime + (stop - since)
            if let start = windowStart(of: expectations[index]), start < stop { expectations[index].hadObserver = true }
        }
        expectations[index].observedSince = hasObserver(for: windowed.withoutWindow) ? simulation.now : nil
    }
}

// MARK: - Answers to clients

extension BasicRun {
    mutating func trackAnswers() {
        recorder.metrics.answeredByNode = [Instant?](repeating: nil, count: simulation.nodeCount)
        recorder.metrics.answeredByWorkload = [Instant?](repeating: nil, count: scenario.workloads.count)
    }

    /// Records the responses that clients are about to accept.
    mutating func noteAnswers() {
        guard !recorder.metrics.answeredByNode.isEmpty else { return }
        for case .answered(let answer, let context) in observers.notices {
            switch answer.result {
            case nil, .refused?, .session?: continue
            case _: break
            }
            // The workloads after these are the probes of the recovery phase, which no condition asks about.
            for index in workloads.indices.prefix(recorder.metrics.answeredByWorkload.count) {
                for client in workloads[index].clientRange {
                    guard let pending = clients.operation(of: client), pending.id == answer.request,
                        pending.node == context.node
                    else { continue }
                    let (node, time) = (nodeIndex(context.node), pending.startTime)
                    let latest = (recorder.metrics.answeredByNode[node], recorder.metrics.answeredByWorkload[index])
                    recorder.metrics.answeredByNode[node] = max(latest.0 ?? time, time)
                    recorder.metrics.answeredByWorkload[index] = max(latest.1 ?? time, time)
                }
            }
        }
    }

    /// Returns the names of the workloads or nodes whose clients got no response to a request made since a time.
    ///
    /// - Parameter since: By default, ``startOfRecentWork(until:interval:)``.
    /// - Returns: `nil` if no such client worked in that time.
    func unanswered(_ wanted: Scenario.Clients, since: Instant?) -> [String]? {
        var asked: [(name: String, answered: Instant?, since: Instant)] = []
        let metrics = recorder.metrics
        for (index, state) in workloads.enumerated() where state.workload.expectsAnswers && state.begunCount > 0 {
            let stop = min(state.workload.until.map { .zero + $0.value } ?? end, simulation.now)
            let start = since ?? startOfRecentWork(until: stop, interval: state.interval)
            let isCutOff = since == nil && stop == simulation.now && upNodes.isEmpty
            // Clients that have stopped may have made no request in a shorter time.
            let isTooShort: Bool = start != .zero && stop - start < state.interval
            if since == nil, stop != simulation.now, isTooShort { continue }
            guard stop > start, index < metrics.answeredByWorkload.count else { continue }
            switch wanted {
            case .workload(let number) where number != UInt64(index + 1): break
            case .all, .workload:
                asked.append(("workload \(index + 1)", isCutOff ? nil : metrics.answeredByWorkload[index], start))
            case .of(let target):
                let contacted = state.workload.target.map { layout.fixed($0) } ?? layout.nodes
                for node in runningNodes(of: target) where contacted.contains(node) {
                    asked.append(("\(node)", metrics.answeredByNode[nodeIndex(node)], start))
                }
            }
        }
        guard !asked.isEmpty else { return nil }
        return asked.filter { entry in entry.answered.map { $0 < entry.since } ?? true }.map { $0.name }
    }
}

extension Scenario.Event {
    /// Whether the event can happen only while certain nodes or clients run.
    var needsObserver: Bool {
        switch self {
        case .node(_, let event): event == .suspected || event == .dead || event == .refuted || event == .left
        case .leaderElected, .leaderChanges, .leaderLost, .snapshotTaken, .snapshotInstalled, .reported: true
        case .becameTrue(let condition): condition != .progress
        case .allClear, .ran, .during, .reached: false
        }
    }
}
