import MeshCore
import Scenarios
import Simulator
import Testing

/// Records every node of a simulation, as the runtime records a real one.
private struct InputRecorder: Observer {
    typealias Machine = MeshNode

    var files: [[UInt8]]
    private var writers: [Recording.Writer]
    private let configurations: [MeshNode.Configuration]
    private let seeds: [UInt64]

    init(_ configurations: [MeshNode.Configuration], _ seeds: [UInt64]) {
        self.configurations = configurations
        self.seeds = seeds
        self.files = configurations.map { _ in Recording.fileHeader }
        self.writers = configurations.map { _ in Recording.Writer() }
    }

    private func moment(_ node: NodeID, _ simulation: borrowing Simulation<MeshNode>) -> ClockReading {
        ClockReading(wall: simulation.localTime(of: node), elapsed: simulation.now)
    }

    mutating func willStep(
        _ input: borrowing Input<MeshNode>, at node: NodeID, in simulation: borrowing Simulation<MeshNode>
    ) {
        writers[Int(node.rawValue) - 1].willStep(copy input, at: moment(node, simulation))
    }

    mutating func didStep(
        _ effects: borrowing Outbox<Effect<MeshNode>>, at node: NodeID, in simulation: borrowing Simulation<MeshNode>
    ) {
        let index = Int(node.rawValue) - 1
        writers[index].didStep(effects)
        if writers[index].byteCount > 2_000 { files[index] += writers[index].takeFrame() }
    }

    mutating func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<MeshNode>) {
        let index = Int(node.rawValue) - 1
        if !writers[index].isEmpty { files[index] += writers[index].takeFrame() }
        guard change == .started else { return }
        writers[index].start(
            Recording.Start(
                configurations[index], seed: seeds[index], restored: simulation.stable(of: node),
                at: moment(node, simulation), uptime: 7))
        files[index] += writers[index].takeFrame()
    }

    mutating func finish() {
        for index in files.indices where !writers[index].isEmpty { files[index] += writers[index].takeFrame() }
    }
}

@Suite("Recorded nodes")
struct RecordedClusterTests {
    /// Three nodes that lose what they had agreed on: two of them lose their disks while nobody else is up.
    private static func recordLoss() -> [[UInt8]] {
        var simulation = Simulation<MeshNode>(seed: 3)
        let peers = (1...3).map { NodeID($0) }
        var configurations: [MeshNode.Configuration] = []
        var seeds: [UInt64] = []
        for _ in peers {
            simulation.addNode { id, random in
                var configuration = MeshNode.Configuration(id: id, peers: peers)
                configuration.raft = Raft.Settings()
                configurations.append(configuration)
                seeds.append(random.seed)
                return MeshNode(configuration, random: random)
            }
        }
        var tape = InputRecorder(configurations, seeds)
        func work(_ requests: Range<UInt64>) {
            for id in requests {
                let request = KeyValueStore.Request(id: id, .put(key: "k", value: Bytes("\(id)")))
                for node in peers { simulation.command(.submit(request), at: node, observing: &tape) }
                simulation.run(until: simulation.now + .milliseconds(50), observing: &tape)
            }
        }
        for node in peers { simulation.start(node, observing: &tape) }
        work(0..<40)
        for node in peers { simulation.crash(node, node == peers[0] ? .clean : .wiped, observing: &tape) }
        for node in peers.dropFirst() { simulation.start(node, observing: &tape) }
        work(40..<80)
        tape.finish()
        return tape.files
    }

    /// Three nodes with every protocol on, one of which crashes, and their recorded inputs.
    private static func record() -> (simulation: Simulation<MeshNode>, files: [[UInt8]]) {
        var conditions = LinkConditions(latency: .uniform(.milliseconds(1), .milliseconds(20)))
        conditions.loss = .percent(5)
        var simulation = Simulation<MeshNode>(seed: 3, conditions: conditions)
        let peers = (1...3).map { NodeID($0) }
        var configurations: [MeshNode.Configuration] = []
        var seeds: [UInt64] = []
        for _ in peers {
            simulation.addNode { id, random in
                var configuration = MeshNode.Configuration(id: id, peers: peers)
                configuration.raft = Raft.Settings()
                configuration.raft?.snapshotAfter = 30
                configuration.swim = Swim.Settings()
                configuration.gossip = Gossip.Settings()
                configuration.broadcast = Broadcast.Settings()
                configurations.append(configuration)
                seeds.append(random.seed)
                return MeshNode(configuration, random: random)
            }
        }
        var tape = InputRecorder(configurations, seeds)
        for node in peers { simulation.start(node, observing: &tape) }
        for round in 0..<200 as Range<UInt64> {
            let node = peers[Int(round % 3)]
            if round == 80 { simulation.crash(peers[1], .losingUnsynced, observing: &tape) }
            if round == 120 { simulation.start(peers[1], observing: &tape) }
            let value = Bytes("secret \(round)")
            let request = KeyValueStore.Request(id: round, .put(key: "k", value: value))
            simulation.command(.submit(request), at: node, observing: &tape)
            simulation.command(.gossip(.set(key: "g", value: value)), at: node, observing: &tape)
            simulation.command(.broadcast(.broadcast(value)), at: node, observing: &tape)
            simulation.run(until: simulation.now + .milliseconds(50), observing: &tape)
        }
        tape.finish()
        return (simulation, tape.files)
    }

    private static let recorded = record()

    @Test("Recorded nodes come to the state they were in, and are checked together")
    func replays() throws {
        let (simulation, files) = Self.recorded
        let nodes = try files.map { try RecordedNode($0) }
        #expect(nodes.allSatisfy { $0.damage == nil } && nodes[1].incarnations.count == 2)
        let cluster = try RecordedCluster(nodes)
        #expect(cluster.isComplete && !cluster.isOrderedByClocks)
        var run = cluster.run()
        let isOver = run.advance()
        #expect(isOver && run.differences.isEmpty)
        let report = run.report
        #expect(report.verdictOfTestedLines == .held, "\(report.outcomes)")
        #expect(report.events == nodes.reduce(0) { $0 + UInt64($1.inputCount) })
        #expect(report.metrics.crashes == 1 && report.metrics.elections > 0)
        for node in simulation.nodes {
            let (told, real) = (run.simulation[node], simulation[node])
            #expect(told.raft?.commitIndex == real.raft?.commitIndex && told.raft?.term == real.raft?.term)
            #expect(told.gossip?.stateHash == real.gossip?.stateHash)
            #expect(told.store?.value(of: "k") == real.store?.value(of: "k"))
        }
    }

    @Test("A single node is checked against its local properties")
    func alone() throws {
        let cluster = try RecordedCluster([RecordedNode(Self.recorded.files[1])])
        #expect(!cluster.isComplete)
        var run = cluster.run()
        let isOver = run.advance()
        #expect(isOver && run.differences.isEmpty && run.report.verdictOfTestedLines == .held)
        #expect(throws: RecordedCluster.MergeError.self) {
            let node = try RecordedNode(Self.recorded.files[1])
            return try RecordedCluster([node, node])
        }
    }

    @Test("Everything before the damage is used; other files are recognised as such")
    func damage() throws {
        let file = Self.recorded.files[0]
        let whole = try RecordedNode(file)
        for count in stride(from: 20, to: file.count, by: file.count / 40) {
            guard let part = try? RecordedNode(Array(file[..<count])) else { continue }
            #expect(part.inputCount <= whole.inputCount)
            if part.damage == nil { continue }
            var run = try RecordedCluster([part]).run()
            let isOver = run.advance()
            #expect(isOver && run.differences.isEmpty && run.report.events == UInt64(part.inputCount))
        }
        var flipped = file
        flipped[file.count / 2] ^= 4
        let damaged = try RecordedNode(flipped)
        #expect(damaged.inputCount > 0 && damaged.inputCount < whole.inputCount)
        guard case .checksum? = damaged.damage else {
            Issue.record("a flipped bit is found by the checksum: \(String(describing: damaged.damage))")
            return
        }
        #expect(throws: Recording.Damage.foreign) { try RecordedNode(Array("scenario \"x\"\n".utf8)) }
        var other = file
        other[8] = 99
        #expect(throws: Recording.Damage.version(99)) { try RecordedNode(other) }
    }

    @Test("A divergence is detected at the first input after which the machine differs")
    func difference() throws {
        // The same inputs under another seed: the first random timeout differs.
        var reader = try Recording.Reader(Self.recorded.files[0])
        guard case .started(var start)? = try reader.next() else {
            Issue.record("a recording begins with a start")
            return
        }
        start.seed += 1
        var writer = Recording.Writer()
        writer.start(start)
        let head = writer.takeFrame()
        var original = Recording.Writer()
        start.seed -= 1
        original.start(start)
        let length = original.takeFrame().count
        // The first frame holds the start and nothing else, as it was written when the node started.
        let rest = Self.recorded.files[0][(Recording.fileHeader.count + length)...]
        let node = try RecordedNode(Recording.fileHeader + head + rest)
        var run = try RecordedCluster([node]).run()
        _ = run.advance()
        #expect(run.differences.first?.count == 1)
    }
    @Test("A diagram of a recording matches every message with its send, although messages have no ids")
    func diagram() throws {
        var run = try RecordedCluster(Self.recorded.files.map { try RecordedNode($0) }).run()
        run.beginDiagram()
        _ = run.advance()
        var taken: [Int] = []
        var sent = 0
        for record in run.takeDiagramRecords() {
            switch record {
            case .leaves: sent += 1
            case .takes(_, let message, _):
                #expect(message < sent)
                taken.append(message)
            case .takesUnknown(let node, let sender, _): Issue.record("\(node) takes what \(sender) never sent")
            case _: break
            }
        }
        #expect(taken.count > 1_000 && Set(taken).count == taken.count)
    }

    @Test("A property that recorded nodes broke is marked in their diagram, with its evidence")
    func violation() throws {
        var run = try RecordedCluster(Self.recordLoss().map { try RecordedNode($0) }).run()
        run.beginDiagram()
        let isOver = run.advance()
        let violation = try #require(run.report.violation)
        #expect(isOver && run.differences.isEmpty && violation.evidence.count > 0)
        let drawn = run.takeDiagramRecords().compactMap { record -> Violation? in
            guard case .violation(let broken) = record, broken.isDemanded else { return nil }
            return broken.violation
        }
        #expect(drawn == [violation])
    }

    @Test("Values are replaced by placeholders of the same length, and the replay is otherwise the same")
    func withoutValues() throws {
        func holds(_ file: [UInt8], _ text: String) -> Bool { String(decoding: file, as: UTF8.self).contains(text) }
        let nodes = try Self.recorded.files.map { try RecordedNode($0) }
        let files = try RecordedCluster(nodes).withoutValues(KeyedHash.Key(1, 2))
        #expect(files.count == 3)
        for (file, original) in zip(files, Self.recorded.files) {
            #expect(holds(original, "secret 1") && !holds(file, "secret"))
            #expect(abs(file.count - original.count) < original.count / 50)
        }
        var run = try RecordedCluster(files.map { try RecordedNode($0) }).run()
        let isOver = run.advance()
        #expect(isOver && run.differences.isEmpty && run.report.verdictOfTestedLines == .held)
        for node in Self.recorded.simulation.nodes {
            let (told, real) = (run.simulation[node], Self.recorded.simulation[node])
            #expect(told.raft?.commitIndex == real.raft?.commitIndex)
            #expect(told.store?.value(of: "k")?.count == real.store?.value(of: "k")?.count)
        }
        // What broke is the same: the export compares it.
        let broken = try RecordedCluster(Self.recordLoss().map { try RecordedNode($0) })
        #expect(try broken.withoutValues(KeyedHash.Key(3, 4)).count == 3)
    }

    @Test("Values are kept where replacing them would change the run, and the reason is reported")
    func refusals() throws {
        let nodes = try Self.recorded.files.map { try RecordedNode($0) }
        let refusal = #expect(throws: RecordedCluster.AnonymizationError.self) {
            try RecordedCluster(Array(nodes.dropLast())).withoutValues(KeyedHash.Key(1, 2))
        }
        guard case .unknownMessage(_, from: NodeID(3), at: _)? = refusal else {
            Issue.record("a message of the node that is missing: \(String(describing: refusal))")
            return
        }
    }

    @Test("Nodes with ids of 20 digits are named by their indices, and nothing else is renamed")
    func names() throws {
        let ids: [UInt64] = [16_084_139_970_099_893_025, 7, 5_302_484_908_327_025_799]
        let scenario = try Scenario.parse(
            Array("scenario \"x\"\nduration 1s\ncluster\n  nodes 3\n  run raft\nexpect\n  always raft-safety\n".utf8))
        let names = Run(replaying: scenario, seed: 1, roll: NodeTable(ids.map { NodeID($0) })).shortNames
        #expect(names.isNeeded && ids.map { names.short(NodeID($0)) } == [3, 1, 2].map { NodeID($0) })
        #expect(
            names.short("n16084139970099893025: {n7, n5302484908327025799} in n8, on7, n7x, n, n99999999999999999999")
                == "n3: {n1, n2} in n8, on7, n7x, n, n99999999999999999999")
        let plain = Run(replaying: scenario, seed: 1).shortNames
        #expect(!plain.isNeeded && plain.short("n2") == "n2")
    }
}
