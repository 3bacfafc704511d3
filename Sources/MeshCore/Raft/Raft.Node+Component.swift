extension Raft.Node: Component {
    static var number: UInt8 { 1 }
    static var name: StaticString { "raft" }

    static func settings(in configuration: MeshNode.Configuration) -> Raft.Settings? { configuration.raft }

    init(_ settings: Raft.Settings, in configuration: MeshNode.Configuration, random: Random) {
        self.init(
            id: configuration.id,
            configuration: Raft.Configuration(
                voters: configuration.voters, learners: configuration.learners, witnesses: configuration.witnesses),
            settings: settings, random: random)
    }

    mutating func reseed(_ random: Random) { self.random = random }

    static func step(on node: inout MeshNode, _ input: consuming Input<Self>, _ now: Instant, _ out: inout Effects) {
        node.raft?.step(input, at: now, into: &out)
    }
    static func handle(
        _ output: consuming Raft.Output, on node: inout MeshNode, _ now: Instant,
        _ outbox: inout Outbox<Effect<MeshNode>>
    ) {
        node.handle(output, now, &outbox)
    }

    static var logTopic: MeshNode.LogTopic { .raft }
    static func isNotable(_ output: Raft.Output) -> Bool {
        switch output {
        case .becameCandidate, .becameLeader, .leaderChanged, .installed, .transferStarted, .transferred,
            .transferAbandoned, .configurationChanged, .leftGroup, .repair:
            true
        case .becameFollower, .becamePreCandidate, .proposed, .rejected, .committed, .apply, .snapshotWanted, .ignored,
            .readReady, .readRefused, .quiescent:
            false
        }
    }

    static func wrap(_ message: consuming Raft.Message) -> MeshNode.Message { .raft(message) }
    static func wrap(_ timer: consuming Raft.Timer) -> MeshNode.Timer { .raft(timer) }
    static func wrap(_ command: consuming Raft.Command) -> MeshNode.Command { .raft(command) }
    static func wrap(_ output: consuming Raft.Output) -> MeshNode.Output { .raft(output) }
    static func wrap(_ record: consuming Raft.Stable.Record) -> MeshNode.Stable.Record { .raft(record) }

    static func unwrap(_ all: MeshNode.Message) -> Message? { if case .raft(let own) = all { own } else { nil } }
    static func unwrap(_ all: MeshNode.Timer) -> Timer? { if case .raft(let own) = all { own } else { nil } }
    static func unwrap(_ all: MeshNode.Command) -> Command? { if case .raft(let own) = all { own } else { nil } }
    static func unwrap(_ all: MeshNode.Output) -> Output? { if case .raft(let own) = all { own } else { nil } }
}
