import Foundation
import MeshCore
import Scenarios
import VirtualHosts

/// A node or a client of a scenario, with the commands that it runs.
struct Host: Sendable {
    /// Why a command runs.
    enum Purpose: Sendable {
        case setup, main, adapter, probe
        /// A line of the timeline, with what it expects.
        case operation(status: UInt64?, output: Bytes?)
    }

    struct Launch: Sendable {
        var purpose: Purpose
        var text: String
        /// What an operator's command has printed; of other commands, only the end.
        var output: [UInt8] = []

        /// As much of a line as a message can quote.
        private static let tailLength: Int = 300

        var lastLine: String? { output.split(separator: 10).last.map { String(decoding: $0, as: UTF8.self) } }

        mutating func append(_ bytes: [UInt8]) {
            output += bytes
            if case .operation = purpose { return }
            output.removeFirst(max(output.count - Self.tailLength, 0))
        }
    }

    /// The node that a self-driven client needs before it starts.
    struct Wait: Sendable {
        var target: Scenario.Target?
        var nodes: [NodeID]
        var position: Int
        var until: Instant?
    }

    /// What a supervisor knows about one start of a node.
    struct Service: Sendable {
        var start: Instant
        /// When it was sent `SIGTERM`.
        var shutdownStart: Instant?
        /// How many processes it had before the timeline killed one.
        var countBeforeKill: Int?
        var isHealDue: Bool = false
        /// Whether it has ended by itself on a damaged disk.
        var hasRefused: Bool = false
    }

    /// How long a program may take to stop; "docker stop" waits as long.
    static let shutdownTime: Interval = .seconds(10)
    /// The nanoseconds within which the first step of a node is that of the run's start.
    private static let latestReuse: Int = 1_000
    /// The only command that gets input.
    static let adapterNumber: Int = 0
    /// Beyond the numbers of all other commands.
    static let probeNumber: Int = 1 << 30

    /// `nil` for a client.
    let node: NodeID?
    var settings: HostSettings
    var command: String?
    var setup: String?
    var readyProbe: Scenario.Processes.Probe.Test?
    var leaderProbe: Scenario.Processes.Probe.Test?
    /// When the next probe starts, or the running one times out.
    var probeTime: Instant?
    /// `nil` once the client has started.
    var wait: Wait?
    /// How often its present command has been started.
    var startCount: Int = 0
    /// `nil` until its first step, at which the seed is known.
    var machine: VirtualHost?

    /// The actions of its next step.
    var actions: [HostAction] = []
    /// The preemptions that the timeline has asked for, with their lines.
    var preemptionLines: [(preemption: Preemption, statement: Int)] = []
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
    var hasFailedSetup: Bool = false
    /// `nil` for a client, and while the node is down.
    var service: Service?
    var processCount: Int = 0
    /// See ``HostResponse/mayHang``.
    var mayHang: Bool = false
    /// How often it has ended by itself on a damaged disk.
    var refusalCount: Int = 0
    /// The lines of the timeline whose kill or corruption it has yet to report, in order.
    var unreportedLines: [Int] = []
    /// For a frozen client, the node whose clients are paused.
    var frozenFor: NodeID?

    /// Whether it refuses to run on its disk; after one exit, the next start may still repair the damage.
    var refusesToRun: Bool { refusalCount > 1 }
    var name: String { HostAddress.name(of: settings.address) }
    var isSettingUp: Bool { launches.values.contains { if case .setup = $0.purpose { true } else { false } } }

    mutating func launch(_ text: String, for purpose: Purpose, as number: Int? = nil, after prefix: String = "") {
        launchCount += 1
        launches[number ?? launchCount] = Launch(purpose: purpose, text: text)
        actions.append(.launch(number ?? launchCount, arguments: ["-c", prefix + text]))
    }

    mutating func launchAdapter(for node: NodeID) {
        hasPower = true
        launch(command ?? "", for: .adapter, as: Self.adapterNumber, after: "MESH_NODE=\(node); ")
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
        startCount += 1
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

    static var inheritedVariables: [(name: String, value: String)] {
        let variables = ProcessInfo.processInfo.environment
        return inheritedNames.compactMap { name in variables[name].map { (name, $0) } }
    }

    /// Gives a node the files and the variables of an image, in place of those of the machine.
    private mutating func use(image archive: String) {
        // A command has reported an archive that cannot be loaded; the host then fails to start.
        let image = try? ContainerImage.load(archive)
        let usual = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/tmp"]
        let own = settings.environment.dropFirst(Self.inheritedVariables.count)
        var names: Set<Substring> = []
        settings.environment = ((image?.environment ?? []) + usual + own).filter {
            names.insert($0.prefix { $0 != "=" }).inserted
        }
        settings.image = image?.root ?? archive
    }

    /// Lets a node that starts with its run copy the disk that its setup has made before.
    ///
    /// - Parameter calm: For how long nothing happens that a running setup could notice.
    mutating func reuseSetup(in request: inout HostRequest, calm: Interval) {
        guard isSettingUp, request.time < Self.latestReuse,
            case .launch(PreparedDisk.command, let arguments)? = request.actions.first,
            let disk = PreparedDisk.after(arguments, on: settings, date: request.conditions.epoch),
            disk.duration < calm.nanoseconds
        else { return }
        (settings.preparedDisk, request.actions[0]) = (disk, .reuseSetup)
    }

    /// Returns the nodes of a scenario and then its clients, each client with its workload.
    static func all(of scenario: Scenario) -> [(host: Host, workload: Scenario.Workload?)] {
        let processes = scenario.cluster.custom?.processes
        let nodes = scenario.nodes(of: nil)
        let clients = scenario.workloads.flatMap { workload in
            (0..<scenario.clientCount(of: workload)).map { (workload, $0) }
        }
        let addresses =
            nodes.indices.map { HostAddress.node($0 + 1) } + clients.indices.map { HostAddress.client($0 + 1) }
        let shared =
            inheritedVariables.map { "\($0)=\($1)" } + [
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
            if let archive = texts(processes?.images).last { host.use(image: archive) }
            host.readyProbe = processes?.readyProbes.last { scenario.nodes(of: $0.target).contains(node) }?.test
            host.leaderProbe = processes?.leaderProbes.last { scenario.nodes(of: $0.target).contains(node) }?.test
            let setups = texts(processes?.setups)
            host.setup = setups.count > 1 ? setups.map { "(\($0)\n)" }.joined(separator: " && ") : setups.first
            host.settings.capacity = Int(clamping: scenario.disk.capacity?.value.bytes ?? 0)
            if let sector = scenario.disk.sector { host.settings.sectorSize = Int(clamping: sector.bytes) }
            return host
        }
        var all: [(host: Host, workload: Scenario.Workload?)] = servers.map { ($0, nil) }
        for (index, (workload, position)) in clients.enumerated() {
            let targets = scenario.clientNodes(of: workload)
            let node = targets[position % targets.count]
            let settings = settings(HostAddress.client(index + 1), ["MESH_CLIENT=\(index + 1)", "MESH_NODE=\(node)"])
            var host = Host(node: nil, settings: settings, command: workload.command?.text)
            if workload.generated == nil {
                let until = workload.until.map { Instant.zero + $0.value }
                host.wait = Wait(target: workload.target, nodes: targets, position: position, until: until)
            }
            all.append((host, workload))
        }
        return all
    }
}

extension Bytes {
    /// The bytes as they are, whereas the description escapes some.
    var text: String { String(decoding: slice, as: UTF8.self) }
}
