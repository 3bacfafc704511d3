import MeshCore
import Scenarios
import Simulator
import VirtualHosts

/// Finds out which nodes are ready and which one leads. A node runs one probe at a time, `ready` before `leader`.
extension ProcessCluster {
    /// Half of etcd's election timeout, which is among the shortest; each probe costs the start of a process.
    private static let probeInterval: Interval = .milliseconds(500)
    /// A probe that takes longer counts as "no"; this leaves a tool in Java the time to start.
    private static let probeTimeout: Interval = .seconds(5)
    /// How often a self-driven client looks whether its node is ready; that starts no process.
    private static let waitInterval: Interval = .milliseconds(25)

    /// Starts the setup or the command of a node, and its probes with the latter.
    mutating func boot(_ host: Int, _ now: Instant) {
        hosts[host].service = Host.Service(start: now)
        hosts[host].boot()
        directory.entries[host] = NodeDirectory.Entry(isReady: hosts[host].readyProbe == nil)
        guard !hosts[host].isSettingUp, hosts[host].readyProbe ?? hosts[host].leaderProbe != nil else { return }
        scheduleProbe(on: host, at: now + Self.probeInterval)
    }

    private mutating func scheduleProbe(on host: Int, at time: Instant) {
        hosts[host].probeTime = time
        schedule(.probe(host: host), at: time)
    }

    /// Starts the command that is due, or stops one that has timed out.
    mutating func probe(_ host: Int, _ now: Instant) {
        guard hosts[host].probeTime == now else { return }
        let entry = directory.entries[host]
        guard !entry.isPaused,
            case .command(let text)? = entry.isReady ? hosts[host].leaderProbe : hosts[host].readyProbe
        else { return scheduleProbe(on: host, at: now + Self.probeInterval) }
        if hosts[host].launches[Host.probeNumber] == nil {
            hosts[host].launch(text.text, for: .probe, as: Host.probeNumber)
        } else {
            hosts[host].actions.append(.terminate(Host.probeNumber))
        }
        wake(host, after: now)
        scheduleProbe(on: host, at: now + Self.probeTimeout)
    }

    mutating func probeDidExit(on host: Int, succeeded: Bool, _ now: Instant) {
        let wasReady = directory.entries[host].isReady
        if wasReady { directory.note(leads: succeeded, at: host) } else { directory.entries[host].isReady = succeeded }
        scheduleProbe(on: host, at: now + (succeeded && !wasReady ? .nanoseconds(1) : Self.probeInterval))
    }

    /// Looks for the texts of `ready prints` and `leader prints` in a line of a node.
    mutating func scan(_ line: [UInt8], of host: Int, _ now: Instant) {
        func matches(_ probe: Scenario.Processes.Probe.Test?) -> Bool {
            if case .prints(let text)? = probe { line.contains(text) } else { false }
        }
        if matches(hosts[host].readyProbe) { directory.entries[host].isReady = true }
        guard matches(hosts[host].leaderProbe) else { return }
        for other in 0..<nodeCount where other != host && directory.entries[other].term != nil {
            directory.note(leads: false, at: other)
            wake(other, after: now)
        }
        directory.note(leads: true, at: host)
    }

    /// Starts a self-driven client, as soon as there is a node for it.
    mutating func startClient(_ host: Int, _ now: Instant) {
        guard let wait = hosts[host].wait, wait.until.map({ now <= $0 }) ?? true else { return }
        guard let node = directory.node(for: wait.target, among: wait.nodes, position: wait.position) else {
            return schedule(.startClient(host: host), at: now + Self.waitInterval)
        }
        hosts[host].wait = nil
        hosts[host].settings.environment = hosts[host].settings.environment.map {
            $0.hasPrefix("MESH_NODE=") ? "MESH_NODE=\(node)" : $0
        }
        hosts[host].boot()
        wake(host, after: now)
    }
}

extension [UInt8] {
    /// The search of the standard library is not specialised for bytes.
    fileprivate func contains(_ text: Bytes) -> Bool {
        let part: ArraySlice<UInt8> = text.slice
        return indices.contains { self[$0] == part.first && self[$0...].starts(with: part) }
    }
}
