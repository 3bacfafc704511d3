import Foundation
import MeshCore
import Scenarios
import VirtualHosts

/// A node or a client of a scenario, with the commands that it runs.
struct Host: Sendable {
    /// Why a command runs.
    enum Purpose: Sendable {
        case setup, main
        /// A line of the timeline, with what it expects.
        case operation(status: UInt64?, output: Bytes?)
    }

    struct Launch: Sendable {
        var purpose: Purpose
        var text: String
        /// What an operator's command has printed.
        var output: [UInt8] = []
    }

    /// `nil` for a client.
    let node: NodeID?
    var settings: HostSettings
    var command: String?
    var setup: String?
    /// `nil` until its first step, at which the seed is known.
    var machine: VirtualHost?

    /// The actions of its next step.
    var actions: [HostAction] = []
    var nextStep: Instant?
    /// When its threads and timers want to run, on the simulation's clock and on its own.
    var alarm: (time: Instant, local: Int)?
    /// The running commands, by number.
    var launches: SortedMap<Int, Launch> = SortedMap()
    var launchCount: Int = 0
    /// The start of an incomplete line, by command and stream.
    var partialLines: SortedMap<Int, [UInt8]> = SortedMap()

    /// Whether its kernel answers packets, as it does after a kill.
    var hasPower: Bool = false
    var isPrepared: Bool = false
    var rollsBack: Bool = false
    /// How many bits of its disk flip before its next step.
    var dueBitRot: Int = 0
    /// Until when programs may fail, because the disk has returned an error or wrong bytes.
    var excusedUntil: Instant = .zero
    /// Whether a fault has changed the content of the disk; programs may then fail at any time.
    var isDamaged: Bool = false
    /// Whether its command has ended well, and so may have left a daemon in its place.
    var mayRunDaemon: Bool = false
    var hasRunCommand: Bool = false

    var name: String { HostAddress.name(of: settings.address) }
    var isSettingUp: Bool { launches.values.contains { if case .setup = $0.purpose { true } else { false } } }

    mutating func launch(_ text: String, for purpose: Purpose) {
        launchCount += 1
        launches[launchCount] = Launch(purpose: purpose, text: text)
        actions.append(.launch(launchCount, arguments: ["-c", text]))
    }

    /// Starts the setup, or the command if the disk is prepared.
    mutating func boot() {
        (hasPower, excusedUntil, mayRunDaemon) = (true, .zero, false)
        if rollsBack, isPrepared {
            actions += [.powerFailure(tears: false), .restoreDisk]
            isDamaged = true
        }
        rollsBack = false
        if let setup, !isPrepared { return launch(setup, for: .setup) }
        (isPrepared, hasRunCommand) = (true, true)
        if let command { launch(command, for: .main) }
    }
}

extension Host {
    /// The variables that programs inherit: those that find programs and libraries.
    ///
    /// Any other would be an input that the scenario does not show.
    private static let inheritedNames: [String] = [
        "PATH", "HOME", "LD_LIBRARY_PATH", "PYTHONPATH", "JAVA_HOME", "CLASSPATH", "NODE_PATH",
    ]

    /// Returns the nodes of a scenario and then its clients, each client with its workload.
    static func all(of scenario: Scenario) -> [(host: Host, workload: Scenario.Workload?)] {
        let processes = scenario.cluster.custom?.processes
        let nodes = scenario.nodes(of: nil)
        let clients = scenario.workloads.flatMap { workload in
            (0..<(workload.clients?.value ?? 1)).map { (workload, Int($0)) }
        }
        let addresses =
            nodes.indices.map { HostAddress.node($0 + 1) } + clients.indices.map { HostAddress.client($0 + 1) }
        let inherited = ProcessInfo.processInfo.environment
        let shared =
            inheritedNames.compactMap { name in inherited[name].map { "\(name)=\($0)" } } + [
                "LANG=C.UTF-8", "TZ=UTC", "PYTHONUNBUFFERED=1", "MESH_FILES=\(HostSettings.filesFolder)",
                "MESH_NODES=" + nodes.map { "\($0)" }.joined(separator: " "),
                "ANTITHESIS_SDK_LOCAL_OUTPUT=\(HostSettings.assertionsFile)",
            ]
        func settings(_ address: Int, _ variables: [String]) -> HostSettings {
            let folder = processes?.files?.text ?? FileManager.default.currentDirectoryPath
            let environment = shared + ["MESH_HOST=\(HostAddress.name(of: address))"] + variables
            var settings = HostSettings(
                address: address, seed: 0, hosts: addresses, hasDisk: true, folder: folder, environment: environment)
            if let limit = processes?.spinLimit { settings.spinLimit = max(Int(limit.nanoseconds / 1_000_000_000), 1) }
            return settings
        }
        let servers = zip(nodes, addresses).map { node, address in
            func texts(_ commands: [Scenario.Processes.Command]?) -> [String] {
                (commands ?? []).filter { scenario.nodes(of: $0.target).contains(node) }.map(\.text.text)
            }
            var host = Host(node: node, settings: settings(address, []), command: texts(processes?.commands).last)
            let setups = texts(processes?.setups)
            host.setup = setups.count > 1 ? setups.map { "(\($0)\n)" }.joined(separator: " && ") : setups.first
            host.settings.capacity = Int(clamping: scenario.disk.capacity?.value.bytes ?? 0)
            if let sector = scenario.disk.sector { host.settings.sectorSize = Int(clamping: sector.bytes) }
            return host
        }
        var all: [(host: Host, workload: Scenario.Workload?)] = servers.map { ($0, nil) }
        for (index, (workload, position)) in clients.enumerated() {
            let targets = scenario.nodes(of: workload.target)
            let node = targets.isEmpty ? nodes[0] : targets[position % targets.count]
            let settings = settings(HostAddress.client(index + 1), ["MESH_CLIENT=\(index + 1)", "MESH_NODE=\(node)"])
            all.append((Host(node: nil, settings: settings, command: workload.command?.text), workload))
        }
        return all
    }
}

extension Bytes {
    /// The bytes as they are, whereas the description escapes some.
    var text: String { String(decoding: slice, as: UTF8.self) }
}
