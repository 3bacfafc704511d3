import MeshCore
import Scenarios
import Simulator
import VirtualHosts

/// Acts on the hosts as an operator and a service manager do.
extension ProcessCluster {
    /// When the latest of the present shutdowns began.
    var shutdownStart: Instant? { hosts.lazy.compactMap { $0.service?.shutdownStart }.max() }

    /// Performs an operator's action, and returns whether the node was in a state for it.
    mutating func perform(_ operation: Scenario.HostOperation, at node: NodeID, statement: Int, _ now: Instant) -> Bool
    {
        let host: Int = index(of: node)
        let isServing: Bool = hosts[host].service != nil && !hosts[host].isSettingUp
        switch operation {
        case .run(let command, let status, let output):
            guard hosts[host].service != nil else { return false }
            hosts[host].launch(command.text, for: .operation(status: status, output: output))
        case .saveDisk: hosts[host].actions.append(.saveDisk)
        case .restart(let command):
            hosts[host].command = command.text
            hosts[host].startCount = 0
        case .rollBackDisk: hosts[host].rollsBack = true
        case .restartGracefully:
            guard isServing else { return false }
            beginShutdown(of: host, now)
        case .killProcess(let text):
            guard isServing else { return false }
            hosts[host].actions.append(.killProcess(text.text))
            hosts[host].unreportedLines.append(statement)
        case .corruptFile(let pattern):
            guard !hosts[host].isSettingUp else { return false }
            hosts[host].actions.append(.corruptFile(pattern.text))
            hosts[host].unreportedLines.append(statement)
        case .preempt(let point):
            guard let preemption = Preemption(point.text) else {
                // Time slices, which disturb nothing.
                effectiveLines.insertInOrder(statement)
                return true
            }
            hosts[host].actions.append(.preempt(preemption))
            hosts[host].preemptionLines.append((preemption, statement))
        }
        wake(host, after: now)
        return true
    }

    private mutating func beginShutdown(of host: Int, _ now: Instant) {
        guard hosts[host].service?.shutdownStart == nil else { return }
        hosts[host].service?.shutdownStart = now
        hosts[host].probeTime = nil
        hosts[host].launches[Host.probeNumber] = nil
        abandonCommands(on: host)
        add(.terminateAll, to: host, after: now)
        schedule(.endShutdown(host: host), at: now + Host.shutdownTime)
    }

    /// Stops checking the running commands of the timeline, which a signal of the timeline may hit.
    private mutating func abandonCommands(on host: Int) {
        if let command = hosts[host].awaitedCommand {
            noteUnchecked("\(hosts[host].name) got a signal during \(command)")
        }
        for (number, launch) in hosts[host].launches {
            if case .operation = launch.purpose { hosts[host].launches[number] = nil }
        }
    }

    /// Notes what the timeline has hit in a step, which excuses some of that step's other events.
    mutating func noteHits(in response: HostResponse, of host: Int, _ now: Instant) {
        for event in response.events {
            switch event {
            case .killed(nil), .corrupted(nil, _): hosts[host].unreportedLines.removeFirst()
            case .killed(let name?):
                effectiveLines.insertInOrder(hosts[host].unreportedLines.removeFirst())
                let count: Int = max(hosts[host].service?.countBeforeKill ?? 0, hosts[host].processCount)
                hosts[host].service?.countBeforeKill = count
                abandonCommands(on: host)
                history.faults.noteInterruption(
                    "\(name) was killed on \(hosts[host].name) at \(now)", isCrash: true, at: now)
            case .corrupted:
                effectiveLines.insertInOrder(hosts[host].unreportedLines.removeFirst())
                hosts[host].isDamaged = true
            case .threads(.preempted(let preemption, _)):
                for line in hosts[host].preemptionLines where line.preemption == preemption {
                    effectiveLines.insertInOrder(line.statement)
                }
            case _: break
            }
        }
        (hosts[host].processCount, hosts[host].mayHang) = (response.processCount, response.mayHang)
    }

    /// Lets the nodes that have lost a process restart after their next step, unless they have replaced it.
    mutating func heal(at now: Instant) {
        for host in 0..<nodeCount
        where hosts[host].service?.countBeforeKill != nil || !hosts[host].unreportedLines.isEmpty {
            hosts[host].service?.isHealDue = true
            wake(host, after: now)
        }
    }

    /// Restarts a node after its step, if a signal of the timeline has ended its service or left it incomplete.
    static func supervise(_ host: Int, _ simulation: inout Simulation<ProcessNode>, _ observers: inout ProcessObservers)
    {
        guard let node = observers.cluster.hosts[host].node, let service = observers.cluster.hosts[host].service else {
            return
        }
        let count: Int = observers.cluster.hosts[host].processCount
        if service.shutdownStart != nil {
            guard count == 0 else { return }
            observers.restartAfterShutdown(node, in: &simulation)
            observers.noteFaults(at: simulation.now)
        } else if service.countBeforeKill != nil, count == 0 {
            observers.supervise(node, in: &simulation)
        } else if service.isHealDue, observers.cluster.hosts[host].launches[Host.probeNumber] == nil {
            observers.cluster.hosts[host].service?.isHealDue = false
            if count < service.countBeforeKill ?? 0 { observers.cluster.beginShutdown(of: host, simulation.now) }
        }
    }
}
