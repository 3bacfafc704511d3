import MeshCore
import MeshRuntime
import Testing

@Suite("Portable hosts of channels")
struct ChannelHostMachineTests {
    private func linkedNodes(_ count: Int, seed: UInt64 = 1) -> [PortableNode] {
        let start = ClockReading(wall: .zero + .seconds(1_000), elapsed: .zero)
        let nodes = (0..<count).map { PortableNode(seed: seed * 100 + UInt64($0), at: start) }
        for node in nodes { node.link(to: nodes.map(\.key)) }
        return nodes
    }

    /// Lets virtual time pass, and delivers the frames between these nodes only.
    private func run(_ nodes: [PortableNode], milliseconds: Int) {
        for _ in 0..<milliseconds / 10 {
            for node in nodes {
                let tick = Interval.milliseconds(10)
                node.now = ClockReading(wall: node.now.wall + tick, elapsed: node.now.elapsed + tick)
                node.advance()
                for (content, peer) in exchange(&node.outgoing, with: []) {
                    nodes.first { $0.key.id == peer }?.receive(content, from: node.key.id)
                }
            }
        }
    }

    /// Returns what a machine asks to verify after a node's edit.
    private func claim(ofAnEditBy node: PortableNode, at receiver: Channel.Node?) -> Channel.SignatureClaim? {
        var machine = receiver
        var outbox = Outbox<Effect<Channel.Node>>()
        node.append("x", to: "a")
        for _ in 0..<5 { node.advance() }
        for case .message(_, let message)? in node.outgoing.map({ ChannelPacket(content: $0.content) }) {
            machine?.step(.receive(message, from: node.key.id), at: node.now.wall, into: &outbox)
        }
        while !outbox.isEmpty {
            if case .output(.judge(_, let claims)) = outbox.take() { return claims.first }
        }
        return nil
    }

    @Test(
        "Hosts converge in two channels across a crash and an offline period, and lose no durable edit",
        arguments: 1...3 as ClosedRange<UInt64>)
    func convergence(seed: UInt64) throws {
        let nodes = linkedNodes(3, seed: seed)
        for node in nodes {
            for index in 0..<10 { node.append(Bytes("\(index)"), to: index % 2 == 0 ? "a" : "b") }
        }
        run(nodes, milliseconds: 500)
        #expect(nodes.map(\.heldCount) == [10, 10, 10])
        try nodes[2].crash()
        #expect(nodes[2].host.names == ["a", "b"] && nodes[2].entries(in: "a").count >= 5)
        for node in nodes { node.append("apart", to: "a") }
        run(Array(nodes[..<2]), milliseconds: 500)
        run([nodes[2]], milliseconds: 500)
        #expect(nodes[2].heldCount == 11 && nodes[0].entries(in: "a").count == 17)
        nodes[2].link(to: nodes.map(\.key))
        run(nodes, milliseconds: 5_000)
        for node in nodes {
            #expect(node.entries(in: "a").count == 18 && node.entries(in: "a") == nodes[0].entries(in: "a"))
            #expect(node.entries(in: "b").count == 15)
            #expect(!node.outputs.contains { if case .channel(_, .forked) = $0 { true } else { false } })
        }
    }

    @Test("An edit that another key has signed is ignored")
    func forgery() {
        let nodes = linkedNodes(2)
        nodes[1].command(.open("a"))
        nodes[0].signer = Identity()
        nodes[0].append("forged", to: "a")
        run(nodes, milliseconds: 1_500)
        #expect(nodes[1].entries(in: "a").isEmpty)
        #expect(nodes[1].outputs.contains { if case .channel("a", .ignored(.forged, _)) = $0 { true } else { false } })
    }

    @Test("A verdict counts only for its own claim, even under the same ticket, and only valid claims are cached")
    func verdicts() throws {
        let nodes = linkedNodes(3)
        for node in nodes { node.command(.open("a")) }
        run(nodes, milliseconds: 100)
        let claims = try nodes[..<2].map { try #require(claim(ofAnEditBy: $0, at: nodes[2].host["a"])) }
        func results(_ command: Channel.Command?) -> [Bool]? {
            if case .judged(_, let results)? = command { results } else { nil }
        }
        var signing = ChannelSigning(channel: "a", key: nodes[2].key.bytes)
        var earlier = signing
        let stale = try #require(earlier.verify([claims[0]], ticket: 1).operations.first)
        let operations = signing.verify(claims.reversed(), ticket: 1).operations
        let answers = [(stale, true), (operations[1], true), (operations[0], false)].map {
            results(signing.finish($0, with: $1 ? [] : nil))
        }
        #expect(answers == [nil, nil, [false, true]])
        let again = (signing.verify([claims[0]], ticket: 2), signing.verify([claims[1]], ticket: 3))
        #expect(results(again.0.answer) == [true] && again.1.operations.count == 1)
    }

    @Test("A failed signature and an invalid name are reported")
    func failures() {
        let node = linkedNodes(1)[0]
        node.signer = nil
        for name in ["", Bytes(String(repeating: "x", count: 70)), "a"] as [Bytes] { node.append("lost", to: name) }
        run([node], milliseconds: 100)
        #expect(node.outputs.count { if case .invalidName = $0 { true } else { false } } == 2)
        #expect(node.outputs.contains { if case .signingFailed("a") = $0 { true } else { false } })
        #expect(node.heldCount == 0 && node.host.names == ["a"])
    }

    @Test("A closed channel reaches its members unasked, and an outsider cannot tell that it exists")
    func closedChannel() {
        let nodes = linkedNodes(3)
        let name = ClosedChannelName("c", creator: nodes[0].key).qualified
        nodes[0].append("secret", to: name)
        nodes[0].command(.channel(name, .assign(id: 100, .reader, to: Channel.Identity(nodes[1].key))))
        nodes[2].command(.open(name))
        run(nodes, milliseconds: 4_000)
        #expect(nodes[1].host.names == [name] && nodes[1].entries(in: name) == ["secret"])
        #expect(nodes[2].entries(in: name).isEmpty)
        let answers = nodes[1...].map { asker in
            nodes[0].receive(ChannelProbe(channel: name, ticket: 1, kind: .question).content, from: asker.key.id)
            for _ in 0..<3 { nodes[0].advance() }
            return exchange(&nodes[0].outgoing, with: []).compactMap { ChannelProbe.decoded($0.content)?.kind }
        }
        #expect(answers == [[.hasBatches], [.absent]])
    }

    @Test("Invitations that bring no role are bounded, and forgotten")
    func emptyInvitations() {
        let nodes = linkedNodes(2)
        let names = (0..<70).map { ClosedChannelName(Bytes("c\($0)"), creator: nodes[1].key).qualified }
        for name in names {
            let packet = ChannelPacket.message(channel: name, .closed(.none, .digest(hash: 1, ask: 0)))
            nodes[0].receive(packet.content, from: nodes[1].key.id)
        }
        #expect(names.count { nodes[0].host[$0] != nil } == 64 && nodes[0].host.names.isEmpty)
        run([nodes[0]], milliseconds: 12_000)
        #expect(names.allSatisfy { nodes[0].host[$0] == nil })
    }
}
