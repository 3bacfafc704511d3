import Foundation
import MeshCore
import Scenarios
import Simulator
import VirtualHosts

/// Checks the events of one step of a host, and collects what the simulation must learn of them.
struct HostEffects {
    private(set) var outputs: [ProcessNode.Output] = []
    private(set) var syncs: [(number: Int, path: String?)] = []
    /// The path of a sync call whose number follows.
    private var syncedPath: String?
    private(set) var faults: [StorageFault] = []
    /// Whether the node's command has failed after a fault, which is a correct reaction.
    private(set) var needsRestart: Bool = false
    /// Whether the audit asks for all nodes to start on empty disks.
    var needsFreshStart: Bool = false

    let host: Int
    let context: EventContext

    /// The statuses after `SIGHUP`, `SIGINT`, `SIGKILL` and `SIGTERM`, which only an operator sends.
    private static let stoppedStatuses: [Int] = [129, 130, 137, 143]
    /// The statuses with which a shell says that it cannot execute a program, or cannot find it.
    private static let notStartedStatuses: [Int] = [126, 127]
    /// A longer line is cut, so that output without line ends cannot fill the memory.
    private static let lineLimit: Int = 1 << 24

    init(_ host: Int, _ context: EventContext) { (self.host, self.context) = (host, context) }

    mutating func take(_ event: HostEvent, _ observers: inout ProcessObservers) {
        let name = observers.cluster.hosts[host].name
        switch event {
        case .packet(let packet):
            let message = PacketMessage(packet: packet)
            outputs.append(.packet(message))
            if !packet.payload.isEmpty { observers.cluster.lastHeard[host] = context.time }
            if let node = message.node, !packet.payload.isEmpty {
                for (client, text) in observers.cluster.history.takeUndrawn(of: host) {
                    observers.draw(.asks(client: client, node, text), at: context.time)
                }
            }
        case .output(let command, let stream, let bytes): take(bytes, command, stream, &observers)
        case .exited(let command, let status): didExit(command, status, &observers)
        case .lastProcessExited(let program, let status):
            guard observers.cluster.hosts[host].mayRunDaemon else { return }
            didEndService("on \(name), the daemon \(program) ended with status \(status)", status, &observers)
        case .diskCall(let call, let path):
            observers.survey(Scenario.Point(call.pointKind, Bytes(path)), context)
            syncedPath = call == .sync ? path : nil
        case .stopped(let call, let path, let isBefore):
            observers.didStop(at: Scenario.Point(call.pointKind, Bytes(path)), isBefore: isBefore, context)
        case .sync(let number): syncs.append((number, syncedPath.take()))
        case .fault(let fault):
            faults.append(fault)
            let end =
                [.flippedRead, .misdirectedRead].contains(fault) ? .distantFuture : context.time + Host.shutdownTime
            observers.cluster.hosts[host].excusedUntil = max(observers.cluster.hosts[host].excusedUntil, end)
            if [.flippedWrite, .misdirectedWrite, .lyingSync].contains(fault) {
                observers.cluster.hosts[host].isDamaged = true
            }
        case .transferFault(let fault): observers.hostReport.effectiveFaults.append(Bytes(stringLiteral: fault.name))
        case .crashed(let text, _) where context.node == NodeID(0) && observers.cluster.driver != nil:
            if !observers.cluster.wasInterrupted(host) { abort("in the adapter, \(text)", &observers) }
        case .crashed(let text, let isAbort):
            // A program may abort on purpose when it loses one of its processes.
            if observers.cluster.hosts[host].service?.countBeforeKill != nil, isAbort { return }
            guard !isExcused(observers), observers.cluster.violations.isEmpty else { return }
            observers.cluster.hasFatalSignal = true
            fail(ProcessProperties.crashes, "on \(name), \(text)", label: text, &observers)
        case .leak(let text):
            observers.trace("\(name): \(text), which is not simulated", context)
            HostWarnings.warnOnce("on \(name), \(text)")
        case .call(let text): observers.trace("\(name): \(text)", context)
        case .failed(let reason): observers.hostReport.abortReason = "on \(name) at \(context.time), \(reason)"
        case .threads(.preempted(let preemption, let thread)):
            observers.hostReport.notePreemption(at: Bytes(preemption.text), on: context.node)
            observers.trace("\(name): \(thread.title) is \(preemption.summary)", context)
        case .threads(.endless(let thread)):
            let place: String = observers.cluster.hosts[host].place(of: thread)
            let text: String = "\(thread.title) is in an endless loop \(place), or needs a longer spin-limit"
            guard context.node != NodeID(0) else { return abort(text, &observers) }
            fail(ProcessProperties.crashes, "on \(name), \(text)", label: "endless loop", &observers)
        case .findsEdited(let path): HostWarnings.stop(atEdited: path, by: exit)
        case .reads(let path, _): if observers.hasTrace { observers.cluster.inputs.insert(path) }
        case .needsInput, .killed, .corrupted, .threads, .looksUp, .cannotChange: break
        }
    }

    private func isExcused(_ observers: borrowing ProcessObservers) -> Bool {
        let host = observers.cluster.hosts[host]
        return context.time < host.excusedUntil || host.isDamaged
    }

    // MARK: Output

    private mutating func take(
        _ bytes: [UInt8], _ command: Int, _ stream: HostEvent.Stream, _ observers: inout ProcessObservers
    ) {
        let isAdapter = command == Host.adapterNumber && stream != .assertions
        if !isAdapter || stream == .error { observers.cluster.hosts[host].launches[command]?.append(bytes) }
        guard command != Host.probeNumber else { return }
        let key = command * 4 + Int(stream.rawValue)
        var partial = observers.cluster.hosts[host].partialLines[key] ?? []
        observers.cluster.hosts[host].partialLines[key] = nil
        observers.cluster.history.beginWrite()
        for (index, piece) in bytes.split(separator: 10, omittingEmptySubsequences: false).enumerated() {
            if index > 0 {
                if isAdapter, stream == .output {
                    takeReply(partial, &observers)
                } else {
                    take(line: partial, command, stream, &observers)
                }
                partial = []
            }
            if partial.count < Self.lineLimit { partial += piece }
        }
        if !partial.isEmpty { observers.cluster.hosts[host].partialLines[key] = partial }
    }

    mutating func take(
        line: [UInt8], _ command: Int, _ stream: HostEvent.Stream, _ observers: inout ProcessObservers
    ) {
        guard stream != .assertions else { return takeAssertion(line, &observers) }
        let (text, name) = (String(decoding: line, as: UTF8.self), observers.cluster.hosts[host].name)
        observers.cluster.lines.append(.init(time: context.time, event: context.event, host: host, text: text))
        if context.node == NodeID(0) {
            observers.trace("\(name): \(text)", context)
        } else {
            outputs.append(.line(text))
            if !observers.cluster.hosts[host].isSettingUp { observers.didPrint(Bytes(line), context) }
            observers.cluster.scan(line, of: host, context.time)
        }
        let source = ClientHistory.Source(host: host, name: name, command: command)
        switch stream == .output ? observers.cluster.history.add(line, from: source, context) : .other {
        case .other: if context.node == NodeID(0) { observers.draw(.deed("\(name): \(text)"), at: context.time) }
        case .answer(let record): observers.draw(record, at: context.time)
        case .event: break
        case .malformed: noteUnreadable(line, "an operation", &observers)
        case .buffered:
            observers.hostReport.abortReason =
                "\(name) wrote the invocation and the completion of an operation at once; flush after each line"
        }
    }

    private func noteUnreadable(_ line: [UInt8], _ kind: String, _ observers: inout ProcessObservers) {
        let (name, text) = (observers.cluster.hosts[host].name, String(decoding: line.prefix(200), as: UTF8.self))
        observers.cluster.noteUnchecked("at \(context.time), \(name) wrote \(kind) that cannot be read: \(text)")
    }

    private func takeAssertion(_ line: [UInt8], _ observers: inout ProcessObservers) {
        guard let assertion = Assertion(line) else {
            if line.firstRange(of: "antithesis_assert".utf8) != nil { noteUnreadable(line, "an assertion", &observers) }
            return
        }
        if let isSatisfied = assertion.isMarkSatisfied {
            observers.noteMark(Bytes(ProcessKind.markPrefix + assertion.message), isTrue: isSatisfied)
        }
        guard assertion.isHit else { return }
        observers.cluster.hasEvaluatedAssertion = true
        guard assertion.isViolated else { return }
        let text = "\(observers.cluster.hosts[host].name) breaks \"\(assertion.message)\"\(assertion.details)"
        fail(CodeProperties.assertions, text, label: assertion.message, &observers)
    }

    // MARK: Ends

    private mutating func didExit(_ command: Int, _ status: Int, _ observers: inout ProcessObservers) {
        for stream in [HostEvent.Stream.output, .error]
        where observers.cluster.hosts[host].partialLines[command * 4 + Int(stream.rawValue)] != nil {
            take([10], command, stream, &observers)
        }
        guard let launch = observers.cluster.hosts[host].launches[command] else { return }
        observers.cluster.hosts[host].launches[command] = nil
        let name = observers.cluster.hosts[host].name
        let text = "on \(name), \"\(launch.text)\" ended with status \(status)"
        let cannotStart = Self.notStartedStatuses.contains(status)
        let ending = "\"\(launch.text)\" ended with status \(status)" + (launch.lastLine.map { " (\($0))" } ?? "")
        switch launch.purpose {
        case .main where cannotStart && observers.cluster.hosts[host].startCount == 1, .setup where cannotStart,
            .probe where cannotStart, .adapter where cannotStart:
            abort(
                "a program is missing or not executable: \(ending); install it, or add its folder to PATH", &observers)
        case .adapter where observers.cluster.wasInterrupted(host): didLoseAdapter(&observers)
        case .adapter:
            abort("the adapter \(ending); it must keep running, and answer errors with fail or info", &observers)
        case .probe: observers.cluster.probeDidExit(on: host, succeeded: status == 0, context.time)
        case .setup where status == 0:
            observers.cluster.hosts[host].actions += [.syncDisk] + (observers.cluster.savesSetups ? [.saveDisk] : [])
            observers.cluster.hosts[host].isPrepared = true
            observers.cluster.boot(host, context.time)
            observers.cluster.wake(host, after: context.time)
        case .setup where isSetupExcused(observers):
            observers.cluster.hosts[host].actions.append(.wipeDisk)
            observers.cluster.hosts[host].hasFailedSetup = true
            restartLater(&observers)
        case .setup: fail(ProcessProperties.crashes, text, label: "setup", &observers)
        case .main:
            observers.cluster.hosts[host].mayRunDaemon = status == 0
            if context.node == NodeID(0) { observers.cluster.lastClientExit = context.time }
            didEndService(text, status, &observers)
        case .operation(nil, nil) where cannotStart:
            observers.cluster.noteUnchecked("on \(name), a program is missing or not executable: \(ending)")
        case .operation(let expectedStatus, let expectedOutput):
            observers.cluster.hasCheckedCommand = true
            if let expectedStatus, UInt64(status) != expectedStatus {
                fail(
                    ProcessProperties.commands, "\(text), not \(expectedStatus)", label: "status " + launch.text,
                    &observers)
            } else if let expected = expectedOutput, !expected.isEmpty,
                launch.output.firstRange(of: expected.slice) == nil
            {
                let text = "on \(name), \"\(launch.text)\" did not print \"\(expected)\""
                fail(ProcessProperties.commands, text, label: "output " + launch.text, &observers)
            }
        }
    }

    private mutating func didEndService(_ text: String, _ status: Int, _ observers: inout ProcessObservers) {
        let service: Host.Service? = observers.cluster.hosts[host].service
        guard status != 0, service?.shutdownStart == nil else { return }
        guard service?.countBeforeKill == nil else { return needsRestart = true }
        guard !Self.stoppedStatuses.contains(status) else { return }
        guard !isExcused(observers) else { return restartLater(&observers) }
        fail(ProcessProperties.crashes, text, label: context.node == NodeID(0) ? "client" : "node", &observers)
    }

    /// Whether a fault may have hit a setup that needs other nodes, as one does that copies or joins them.
    private func isSetupExcused(_ observers: borrowing ProcessObservers) -> Bool {
        let host: Host = observers.cluster.hosts[host]
        let fault: Instant? = observers.cluster.history.faults.disturbance(
            from: host.service?.start ?? .zero, to: context.time)
        return host.isDamaged || host.hasFailedSetup || fault != nil
    }

    private mutating func restartLater(_ observers: inout ProcessObservers) {
        needsRestart = true
        guard observers.cluster.hosts[host].isDamaged else { return }
        observers.cluster.hosts[host].service?.hasRefused = true
        observers.cluster.hosts[host].refusalCount += 1
    }

    /// Ends the run without a verdict, because of a mistake in the scenario or in an adapter.
    func abort(_ text: String, _ observers: inout ProcessObservers) {
        guard observers.hostReport.abortReason == nil else { return }
        observers.hostReport.abortReason = "on \(observers.cluster.hosts[host].name) at \(context.time), \(text)"
    }

    /// Records a violation, with the last lines of the host as evidence.
    private func fail(_ property: Property, _ text: String, label: String, _ observers: inout ProcessObservers) {
        guard observers.cluster.violations.isEmpty else { return }
        let name = observers.cluster.hosts[host].name
        let evidence = observers.cluster.lastLines(of: host, count: 12).map { line in
            let text = (context.node == NodeID(0) ? "\(name) prints: " : "prints: ") + line.text.prefix(400)
            return Evidence(event: line.event, time: line.time, node: context.node, text)
        }
        let violation = Violation(
            property, text,
            evidence: evidence + [context.evidence(context.node == NodeID(0) ? "\(name) fails" : "fails")])
        observers.cluster.violations.append(violation.labeled(Bytes(label)))
    }
}
