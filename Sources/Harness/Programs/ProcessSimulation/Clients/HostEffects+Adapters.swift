import HistoryCheckers
import MeshCore
import Scenarios
import Simulator
import VirtualHosts

/// Carries the calls of the ``ClientDriver`` to the adapters, and their replies to the history.
extension HostEffects {
    /// Begins the next call of the host's client, or ends its present one by a timeout.
    mutating func driveClient(_ observers: inout ProcessObservers) {
        let (index, now) = (host - observers.cluster.nodeCount, context.time)
        observers.cluster.endInterimAuditIfOver(at: now)
        guard let client = observers.cluster.driver?.clients[index], client.due == now else { return }
        guard client.call == nil else {
            observers.cluster.interruptAdapter(on: host, now)
            return complete(AdapterReply(outcome: .info, error: "no reply within \(client.timeout)"), &observers)
        }
        let nodes = observers.cluster.currentDirectory
        if let call = observers.cluster.driver?.beginCall(of: index, nodes, at: now) {
            observers.cluster.send(call, to: host, now)
            record(client.line(for: call, nil), &observers)
        }
        observers.cluster.scheduleClient(index)
        needsFreshStart = observers.cluster.beginFreshStart(at: now)
        guard var audit = observers.cluster.driver?.audit, !audit.isInterim else { return }
        if let host = observers.cluster.hosts.first(where: \.mayHang) {
            audit.request.failure? += "; \(host.name) computes without a system call, perhaps in an endless loop"
        }
        observers.hostReport.audit = audit.request
    }

    mutating func takeReply(_ line: [UInt8], _ observers: inout ProcessObservers) {
        let index = host - observers.cluster.nodeCount
        guard let kind = observers.cluster.driver?.generator.kind, line.contains(where: { $0 > 32 }) else { return }
        guard observers.cluster.driver?.clients[index].lateUntil.take() == nil else { return }
        let text = String(decoding: line.prefix(200), as: UTF8.self)
        guard let call = observers.cluster.driver?.clients[index].call else {
            return abort("the adapter printed \(text) unasked: print one line for each operation", &observers)
        }
        do {
            observers.cluster.driver?.clients[index].hasReplied = true
            let reply = try AdapterReply(line, to: call.operation, of: kind)
            // The adapter may never open its connection again.
            if reply.error != nil, observers.cluster.wasInterrupted(host) {
                observers.cluster.stopAdapter(on: host, context.time)
            }
            observers.cluster.driver?.clients[index].wasInterrupted = false
            complete(reply, &observers)
        } catch {
            let request = call.operation.members(at: call.node).description
            abort("the adapter answered \(request) with \(text), but \(error.text)", &observers)
        }
    }

    /// Takes the end of an adapter that has not survived the reset of its connections.
    mutating func didLoseAdapter(_ observers: inout ProcessObservers) {
        observers.cluster.stopAdapter(on: host, context.time)
        complete(AdapterReply(outcome: .info, error: "the adapter ended after a timeout"), &observers)
    }

    private mutating func complete(_ reply: AdapterReply, _ observers: inout ProcessObservers) {
        let index = host - observers.cluster.nodeCount
        guard let client = observers.cluster.driver?.clients[index], let call = client.call else { return }
        record(client.line(for: call, reply), &observers)
        observers.cluster.driver?.endCall(of: index, with: reply, context)
        observers.cluster.scheduleClient(index)
    }

    /// Treats a line as if the client had printed it.
    private mutating func record(_ line: [UInt8], _ observers: inout ProcessObservers) {
        // After a fresh start, every earlier write would look lost.
        guard observers.cluster.driver?.freshStartTime == nil else { return }
        observers.cluster.history.beginWrite()
        take(line: line, Host.adapterNumber, .output, &observers)
    }
}

extension ProcessCluster {
    /// How long an adapter has to notice that its connections are gone, which takes well below a millisecond.
    private static let lateness: Interval = .milliseconds(20)

    mutating func startDrivenClients() {
        for (index, client) in (driver?.clients ?? []).enumerated() {
            driver?.clients[index].due = client.nextTurn(after: nil, index: index, random)
            scheduleClient(index)
        }
    }

    mutating func beginAudit(_ request: AuditRequest, at now: Instant) {
        guard let clients = driver?.clients.indices, driver?.audit?.isInterim != false else { return }
        driver?.beginAudit(request, at: now)
        for index in clients { scheduleClient(index) }
    }

    fileprivate mutating func beginFreshStart(at now: Instant) -> Bool {
        guard history.faults.lastChange > .zero, driver?.beginFreshStart(at: now) == true else { return false }
        for index in driver?.clients.indices ?? (0..<0) { scheduleClient(index) }
        return true
    }

    mutating func beginInterimAudit(at now: Instant) {
        driver?.beginInterimAudit(at: now)
        for index in driver?.clients.indices ?? (0..<0) { scheduleClient(index) }
    }

    fileprivate mutating func endInterimAuditIfOver(at now: Instant) {
        guard driver?.isInterimAuditOver(history.faults) == true else { return }
        driver?.endInterimAudit(at: now)
        for index in driver?.clients.indices ?? (0..<0) { scheduleClient(index) }
    }

    /// Why the replies of the adapters say nothing about the nodes.
    var missingContactReason: String? {
        guard driver?.hasSucceeded == true, !lastHeard.keys.contains(where: { $0 >= nodeCount }) else { return nil }
        return "the adapter reports successes, but has sent no data to any node"
    }

    /// Checks the history, with the audit if there is one.
    func checkHistory(_ property: Property) -> CheckResult {
        if let missingContactReason { return .unknown(missingContactReason) }
        let result = history.check(property)
        return driver?.review(result, of: property) ?? result
    }

    mutating func scheduleClient(_ index: Int) {
        if let due = driver?.clients[index].due { schedule(.driveClient(host: nodeCount + index), at: due) }
    }

    /// An adapter serves one node for all its life, so that a connection that it keeps never leads to another.
    fileprivate mutating func send(_ call: DrivenClient.Call, to host: Int, _ now: Instant) {
        // A late reply would be taken for that of this call.
        if driver?.clients[host - nodeCount].adapterNode != call.node
            || driver?.clients[host - nodeCount].lateUntil != nil
        {
            stopAdapter(on: host, now)
            driver?.clients[host - nodeCount].adapterNode = call.node
            hosts[host].launchAdapter(for: call.node)
        }
        add(.input(call.operation.members(at: call.node).encoded(.minimal) + [10]), to: host, after: now)
    }

    /// Ends a call that has timed out.
    ///
    /// Most adapters answer once their connections are reset, which saves a new start.
    fileprivate mutating func interruptAdapter(on host: Int, _ now: Instant) {
        // A library may keep a lock alive that it has acquired too late.
        guard driver?.generator.kind != .lock else { return stopAdapter(on: host, now) }
        driver?.clients[host - nodeCount].lateUntil = now + Self.lateness
        driver?.clients[host - nodeCount].wasInterrupted = true
        add(.resetConnections, to: host, after: now)
        schedule(.endLateCall(host: host), at: now + Self.lateness)
    }

    func wasInterrupted(_ host: Int) -> Bool { driver?.clients[host - nodeCount].wasInterrupted == true }

    mutating func stopAdapterIfLate(on host: Int, _ now: Instant) {
        if driver?.clients[host - nodeCount].lateUntil == now { stopAdapter(on: host, now) }
    }

    fileprivate mutating func stopAdapter(on host: Int, _ now: Instant) {
        driver?.clients[host - nodeCount].lateUntil = nil
        driver?.clients[host - nodeCount].wasInterrupted = false
        guard driver?.clients[host - nodeCount].adapterNode.take() != nil else { return }
        hosts[host].partialLines = SortedMap()
        add(.kill, to: host, after: now)
    }
}
