import Foundation
import MeshCore
import MeshRuntime
import Scenarios
import SimulationCommands
import Simulator

/// A run of a scenario whose nodes are processes.
///
/// It uses the same ``Run`` as a simulation, with the same timeline, clients, checkers and metrics. The run receives
/// the processes' recordings a few milliseconds late, and the actions that it requests are applied to the processes.
struct RealRun {
    private var run: Run
    private var nodes: [ChildProcess]
    private let links: LinkProxies
    private let keys: [PublicKey]
    private let folder: String
    /// The scenario's time zero, on the clock that all processes share.
    private var began = Instant.zero
    private var nextMeasure = Instant.zero

    /// How long a process may take to start.
    private static let startTimeout = Interval.seconds(20)

    /// Prepares the folder of every node and the links between them.
    init(_ scenario: Scenario, seed: UInt64, in folder: String) throws {
        self.run = Run(replaying: scenario, seed: seed)
        self.folder = folder
        self.nodes = run.simulation.nodes.map { ChildProcess($0, in: folder) }
        self.links = try LinkProxies(nodeCount: nodes.count, seed: seed)
        self.keys = try Self.makeKeys(nodes.map(\.folder))
    }

    /// Creates the keys, sorted by id like the nodes, because the node with the larger id opens the connection.
    private static func makeKeys(_ folders: [String]) throws -> [PublicKey] {
        let drafts = try folders.indices.map { index in
            let path = "\(folders[index])/draft.pem"
            return (path, try Identity.create(at: path).publicKey)
        }.sorted { $0.1.id < $1.1.id }
        for (folder, draft) in zip(folders, drafts) {
            try FileManager.default.moveItem(atPath: draft.0, toPath: ChildNode.keyPath(folder))
        }
        return drafts.map(\.1)
    }

    /// Runs the scenario in real time.
    ///
    /// All processes have exited when it returns or throws.
    ///
    /// - Returns: The report; `nil` when `stop` was raised.
    mutating func perform(_ stop: StopFlag) throws -> Report? {
        defer { end() }
        links.follow(run.simulation.network)
        try apply(run.takeOrders())
        try waitForStart(stop)
        began = SystemClock.now.elapsed
        var isOver = false
        while !isOver {
            guard !stop.isRaised else { return nil }
            usleep(2_000)
            // A process records an input before its effects are visible, so the files read from here on contain the
            // causes of all events up to this instant.
            let now = SystemClock.now.elapsed
            try readRecordings(until: now)
            measure(now)
            isOver = run.advance(to: .zero + (now - began))
            links.follow(run.simulation.network)
            try apply(run.takeOrders())
        }
        return run.report
    }

    /// Measures every process once a second.
    private mutating func measure(_ now: Instant) {
        guard now >= nextMeasure else { return }
        nextMeasure = now + .seconds(1)
        for index in nodes.indices { nodes[index].measure() }
    }

    /// The resource usage of the processes, complete once the run has ended.
    var resourceUsage: [ResourceUsage] { nodes.map(\.resourceUsage) }

    /// Waits until every started process has reported its port.
    private mutating func waitForStart(_ stop: StopFlag) throws {
        let deadline = SystemClock.now.elapsed + Self.startTimeout
        while nodes.contains(where: { $0.process != nil && $0.port == nil }), !stop.isRaised {
            guard SystemClock.now.elapsed < deadline else {
                throw UsageError("the nodes did not start", hint: "see \(folder)/*/stderr")
            }
            usleep(2_000)
            pump()
        }
    }

    private mutating func pump() {
        for index in nodes.indices {
            let before = nodes[index].port
            nodes[index].pump()
            if let port = nodes[index].port, before == nil { links.setPort(index, at: port) }
        }
    }

    /// Passes the recordings of the processes to the run.
    private mutating func readRecordings(until now: Instant) throws {
        pump()
        var events: [(time: Instant, node: NodeID, news: RecordedNodeEvent)] = []
        for index in nodes.indices {
            let hasEnded = nodes[index].hasEnded()
            events += try recordedEvents(from: index)
            guard hasEnded else { continue }
            throw UsageError(
                "\(nodes[index].node) ended unexpectedly", hint: "see \(nodes[index].folder)/stderr")
        }
        run.add(events)
    }

    private mutating func recordedEvents(from index: Int) throws -> [(
        time: Instant, node: NodeID, news: RecordedNodeEvent
    )] {
        let node = nodes[index].node
        var last = Instant.zero
        return try nodes[index].newEvents().map { event in
            switch event {
            case .started(let start): last = time(start.time)
            case .took(_, at: let moment, _), .stopped(at: let moment): last = time(moment)
            case .mark: break
            }
            return (last, node, .recorded(event))
        }
    }

    /// Converts to scenario time; moments before the start are negative, which preserves their order.
    private func time(_ moment: ClockReading) -> Instant { .zero + (moment.elapsed - began) }
}

// MARK: - Applying the run's actions

extension RealRun {
    private mutating func apply(_ orders: [ControlRequest<MeshNode>]) throws {
        for order in orders {
            switch order {
            case .command(let command, at: let node): nodes[nodeIndex(node)].command(command)
            case .start(let node): try start(nodeIndex(node))
            case .crash(let node, let mode): try crash(nodeIndex(node), mode)
            case .pause(let node): freeze(nodeIndex(node), isPaused: true)
            case .resume(let node): freeze(nodeIndex(node), isPaused: false)
            }
        }
        pump()
    }

    private func nodeIndex(_ node: NodeID) -> Int { Int(node.rawValue) - 1 }

    private mutating func start(_ index: Int) throws {
        guard nodes[index].process == nil else { return }
        let contacts = keys.indices.map { other in
            let port = links.ports[index][other]
            return Contact(key: keys[other], address: port == 0 ? nil : Address(host: "127.0.0.1", port: port))
        }
        try nodes[index].start(run.configurations[index], contacts: contacts)
    }

    private mutating func crash(_ index: Int, _ mode: CrashMode) throws {
        links.setPort(index, at: 0)
        nodes[index].end()
        // All records of the process must precede its termination.
        var events = try recordedEvents(from: index)
        events.append((.zero + (SystemClock.now.elapsed - began), nodes[index].node, .ended))
        run.add(events)
        if mode == .wiped { try FileManager.default.removeItem(atPath: ChildNode.logPath(nodes[index].folder)) }
    }

    private mutating func freeze(_ index: Int, isPaused: Bool) {
        nodes[index].signal(isPaused ? SIGSTOP : SIGCONT)
        let now = Instant.zero + (SystemClock.now.elapsed - began)
        run.add([(now, nodes[index].node, isPaused ? .paused : .resumed)])
    }

    /// Kills every process and closes every connection.
    private mutating func end() {
        for index in nodes.indices { nodes[index].end() }
        links.stop()
    }
}
