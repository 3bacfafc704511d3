import MeshCore
import MeshRuntime
import Testing

@Suite("The markers of warnings in the gossip state")
struct SharedWarningsTests {
    /// A node that applies its own writes at once.
    private struct Node {
        var machine: MeshNode
        var warnings: SharedWarnings = SharedWarnings()
        var raised: [SharedWarnings.Kind] = []
        var revoked: [NodeID] = []
        var now: Instant = .zero + .seconds(1)

        init(_ id: UInt64, writes: [Gossip.Command] = []) {
            var configuration = MeshNode.Configuration(id: NodeID(id), peers: [NodeID(1), NodeID(2)])
            configuration.gossip = Gossip.Settings()
            machine = MeshNode(configuration, random: Random(seed: id))
            step(.restarted)
            for write in writes { step(.command(.gossip(write))) }
        }

        mutating func step(_ input: Input<MeshNode>) {
            var outbox = Outbox<Effect<MeshNode>>()
            machine.step(input, at: now, into: &outbox)
            outbox.drain { _ in }
        }

        mutating func check(after delay: Interval = .zero) -> SharedWarnings.Changes? {
            now = now + delay
            let raised = raised
            let changes = warnings.advance(machine, revoked: revoked, at: now) { raised.contains($0) }
            for write in changes?.writes ?? [] { step(.command(.gossip(write))) }
            return changes
        }

        func markers(of id: UInt64) -> [SharedWarnings.Kind] {
            machine.gossip.map { SharedWarnings.markers(of: [NodeID(id)], in: $0).map(\.kind) } ?? []
        }
    }

    private func marker(_ name: String) -> Gossip.Command {
        .set(key: ChunkedGossipValue.key(ofNote: name), value: "1")
    }

    @Test("The keys are those that released nodes write")
    func keys() {
        let names = ["writes-may-be-lost", "channel-edits-lost", "data-left-behind"]
        #expect(Node(1, writes: names.map { marker("n1 \($0)") }).markers(of: 1) == SharedWarnings.Kind.allCases)
    }

    @Test("A warning is marked until it is acknowledged, and returns if the node only forgets it")
    func own() {
        var node = Node(1)
        node.raised = [.editsLost]
        #expect(node.check()?.writes.count == 1)
        #expect(node.markers(of: 1) == [.editsLost])
        #expect(node.check(after: .milliseconds(999)) == nil)
        #expect(node.check(after: .milliseconds(1))?.writes.isEmpty == true)
        node.raised = []

        var emptied = node
        _ = emptied.warnings.acknowledge(.editsLost, wasRaised: false, includesInherited: true)
        #expect(emptied.check()?.restored.map(\.kind) == [.editsLost])
        #expect(emptied.markers(of: 1) == [.editsLost])

        _ = node.warnings.acknowledge(.editsLost, wasRaised: true, includesInherited: true)
        #expect(node.check()?.restored.isEmpty == true)
        #expect(node.markers(of: 1).isEmpty)
    }

    @Test("The warning of a departed node is shown until this node or another acknowledges it")
    func inherited() {
        var node = Node(1, writes: [marker("n2 data-left-behind")])
        #expect(node.check()?.shown.isEmpty == true)
        node.revoked = [NodeID(2)]
        node.warnings.checkSoon()
        #expect(node.check()?.shown.map(\.owner) == [NodeID(2)])

        var other = node
        other.step(.command(.gossip(.delete(key: ChunkedGossipValue.key(ofNote: "n2 data-left-behind")))))
        #expect(other.check(after: .seconds(1))?.cleared.map(\.owner) == [NodeID(2)])

        let spared = node.warnings.acknowledge(.dataLeftBehind, wasRaised: false, includesInherited: false)
        let cleared = node.warnings.acknowledge(.dataLeftBehind, wasRaised: false, includesInherited: true)
        #expect(spared.isEmpty && cleared.map(\.owner) == [NodeID(2)])
        #expect(node.check()?.shown.isEmpty == true)
        #expect(node.markers(of: 2).isEmpty)
    }
}
