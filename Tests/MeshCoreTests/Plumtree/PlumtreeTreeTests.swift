import MeshCore
import Testing

@Suite("Plumtree with overlapping messages")
struct PlumtreeTreeTests {
    private func node() -> StepHarness<Plumtree.Node> {
        var harness = StepHarness(Plumtree.Node(id: NodeID(1), settings: Plumtree.Settings(), random: Random(seed: 1)))
        for link in 2...4 as ClosedRange<UInt64> { harness.command(.addLink(NodeID(link))) }
        return harness
    }

    private func id(_ origin: UInt64, _ number: UInt64 = 1) -> Broadcast.MessageID {
        Broadcast.MessageID(origin: NodeID(origin), number: number)
    }

    private func payload(_ id: Broadcast.MessageID) -> Plumtree.Message { .payload(id, hops: 1, age: 0, "x") }

    /// Delivers messages over one link, and returns those whose duplicates then prune another.
    private func pruning(_ messages: [Broadcast.MessageID]) -> [Broadcast.MessageID] {
        var node = node()
        for message in messages { node.receive(payload(message), from: 2) }
        return messages.filter { message in
            node.receive(.graft(nil), from: 3)
            return node.receive(payload(message), from: 3).sent.map(\.message) == [.prune]
        }
    }

    /// Two concurrent messages, of which only the first may change the tree.
    private func pair() throws -> (reference: Broadcast.MessageID, other: Broadcast.MessageID) {
        let reference = try #require(pruning([id(10), id(11)]).first)
        return (reference, reference == id(10) ? id(11) : id(10))
    }

    @Test(
        "Of concurrent messages only one prunes, and nodes agree on it in any order of arrival", arguments: [1, 5, 60])
    func agreement(origins: UInt64) {
        let messages = (0..<60 as Range<UInt64>).map { id(10 + $0 % origins, $0) }
        let chosen = pruning(messages)
        #expect(chosen.count == 1)
        #expect(pruning(messages.reversed()) == chosen)
        #expect(pruning(Array(messages[25...] + messages[..<25])) == chosen)
    }

    @Test("A duplicate does not prune the last link over which the message came")
    func keepsParent() {
        var node = node()
        node.receive(payload(id(10)), from: 2)
        #expect(node.receive(payload(id(10)), from: 2).sent.isEmpty)
        node.receive(.prune, from: 2)
        #expect(node.receive(payload(id(10)), from: 3).sent.isEmpty)
    }

    @Test("Any duplicate over a lazy link repeats the prune")
    func repeatsPrune() throws {
        let (reference, other) = try pair()
        var node = node()
        for message in [reference, other] { node.receive(payload(message), from: 2) }
        #expect(node.receive(payload(other), from: 3).sent.isEmpty)
        #expect(node.receive(payload(reference), from: 3).sent.map(\.message) == [.prune])
        #expect(node.receive(payload(other), from: 3).sent.map(\.message) == [.prune])
    }

    @Test("Only the request for the reference leaves its link in the tree")
    func requests() throws {
        let (reference, other) = try pair()
        var node = node()
        for (message, peer) in [(reference, 2), (other, 3)] as [(Broadcast.MessageID, UInt64)] {
            node.receive(.prune, from: peer)
            node.receive(.have([Plumtree.Announcement(id: message, hops: 1)]), from: peer)
        }
        for _ in 0..<4 { node.fire(.graft) }
        let sent = node.fire(.graft).sent
        #expect(sent.map(\.message) == [.graft(reference), .graft(other), .prune])
        #expect(sent.map(\.peer) == [NodeID(2), NodeID(3), NodeID(3)])
        node.receive(payload(other), from: 3)
        #expect(node.receive(payload(id(12)), from: 4).sent.map(\.peer) == [NodeID(2)])
    }

    @Test("A link that becomes eager still gets the announcements of the messages that were not pushed over it")
    func owedAnnouncements() {
        var node = node()
        node.receive(.prune, from: 3)
        node.receive(payload(id(10)), from: 2)
        node.receive(.graft(nil), from: 3)
        #expect(node.fire(.lazy).sent.map(\.peer) == [NodeID(3)])
    }

    @Test("A message of any rank changes the tree after a pause, or after the clock was set back", arguments: [2, -60])
    func expiry(seconds: Int64) throws {
        let (reference, other) = try pair()
        var node = node()
        node.now = .zero + .seconds(100)
        node.receive(payload(reference), from: 2)
        node.now = .zero + .seconds(100 + seconds)
        node.receive(payload(other), from: 2)
        #expect(node.receive(payload(other), from: 3).sent.map(\.message) == [.prune])
    }
}
