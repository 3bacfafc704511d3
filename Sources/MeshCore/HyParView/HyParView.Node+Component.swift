extension HyParView.Node: Component {
    static var number: UInt8 { 6 }
    static var name: StaticString { "hyparview" }

    static func settings(in configuration: MeshNode.Configuration) -> HyParView.Settings? {
        // Plumtree needs the overlay.
        configuration.hyparview ?? (configuration.plumtree == nil ? nil : HyParView.Settings())
    }

    init(_ settings: HyParView.Settings, in configuration: MeshNode.Configuration, random: Random) {
        self.init(id: configuration.id, peers: configuration.peers, settings: settings, random: random)
    }

    mutating func reseed(_ random: Random) { self.random = random }

    static func step(on node: inout MeshNode, _ input: consuming Input<Self>, _ now: Instant, _ out: inout Effects) {
        node.hyparview?.step(input, at: now, into: &out)
    }

    /// Uses the overlay's neighbours as the links for broadcasts.
    static func handle(
        _ output: HyParView.Output, on node: inout MeshNode, _ now: Instant, _ outbox: inout Outbox<Effect<MeshNode>>
    ) {
        outbox.output(.hyparview(output))
        switch output {
        case .up(let peer):
            if !node.hasTree { node.step(Plumtree.Node.self, .command(.addLink(peer)), now, &outbox) }
            node.perform(.addLink(peer), now, &outbox)
            node.perform(.greet(peer), now, &outbox)
        case .down(let peer, _):
            if !node.hasTree { node.step(Plumtree.Node.self, .command(.removeLink(peer)), now, &outbox) }
            node.perform(.removeLink(peer), now, &outbox)
        }
    }

    static var logTopic: MeshNode.LogTopic { .messages }

    static func wrap(_ message: consuming HyParView.Message) -> MeshNode.Message { .hyparview(message) }
    static func wrap(_ timer: consuming HyParView.Timer) -> MeshNode.Timer { .hyparview(timer) }
    static func wrap(_ command: consuming HyParView.Command) -> MeshNode.Command { .hyparview(command) }
    static func wrap(_ output: consuming HyParView.Output) -> MeshNode.Output { .hyparview(output) }

    static func unwrap(_ all: MeshNode.Message) -> Message? { if case .hyparview(let own) = all { own } else { nil } }
    static func unwrap(_ all: MeshNode.Timer) -> Timer? { if case .hyparview(let own) = all { own } else { nil } }
    static func unwrap(_ all: MeshNode.Command) -> Command? { if case .hyparview(let own) = all { own } else { nil } }
    static func unwrap(_ all: MeshNode.Output) -> Output? { if case .hyparview(let own) = all { own } else { nil } }
}
