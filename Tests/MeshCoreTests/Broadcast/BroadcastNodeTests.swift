import MeshCore
import Testing

@Suite("Broadcasts and direct messages")
struct BroadcastNodeTests {
    private func node(
        _ id: UInt64 = 1, of count: UInt64 = 5, _ settings: Broadcast.Settings = Broadcast.Settings()
    ) -> StepHarness<Broadcast.Node> {
        StepHarness(
            Broadcast.Node(id: NodeID(id), peers: nodes(1...count), settings: settings, random: Random(seed: 1)))
    }

    private func envelope(
        _ number: UInt64, via path: [UInt64], hopsLeft: UInt8? = nil, of limit: Int = 10
    ) -> Broadcast.Envelope {
        Broadcast.Envelope(
            id: Broadcast.MessageID(origin: NodeID(path[0]), number: number),
            timeToLive: hopsLeft ?? UInt8(limit - path.count + 1), path: path.map { NodeID($0) }, payload: "hello")
    }

    @Test("A broadcast is forwarded once, with its path, to every link that is not on that path")
    func floods() throws {
        var node = node()
        let first = node.receive(.broadcast(envelope(7, via: [2, 3])), from: 3)
        #expect(first.outputs == [.delivered(envelope(7, via: [2, 3]))])
        #expect(first.sent.map { $0.peer } == [NodeID(4), NodeID(5)])
        var forwarded = 0
        for (message, _) in first.sent {
            guard case .broadcast(let next) = message else { continue }
            #expect(next.path == [NodeID(2), NodeID(3), NodeID(1)])
            #expect(next.timeToLive == 8)
            forwarded += 1
        }
        #expect(forwarded == 2)
        let second = node.receive(.broadcast(envelope(7, via: [2, 4])), from: 4)
        #expect(second.outputs.isEmpty && second.sent.isEmpty)
    }

    @Test("The last hop delivers the message, does not forward it, and reports that its TTL ran out")
    func lastHop() {
        var node = node()
        let effects = node.receive(.broadcast(envelope(7, via: [2], hopsLeft: 1)), from: 2)
        #expect(
            effects.outputs == [
                .delivered(envelope(7, via: [2], hopsLeft: 1)), .ended(.init(origin: NodeID(2), number: 7)),
            ])
        #expect(effects.sent.isEmpty)
    }

    @Test(
        "A message with an impossible path or TTL is rejected",
        arguments: [
            ([2, 3], 4, 5, .path), ([2, 1, 3], 3, 5, .loop), ([2, 3], 3, 10, .timeToLive), ([2, 3], 3, 0, .timeToLive),
        ] as [([UInt64], UInt64, UInt8, Broadcast.IgnoreReason)])
    func impossiblePath(path: [UInt64], from peer: UInt64, hopsLeft: UInt8, reason: Broadcast.IgnoreReason) {
        var node = node()
        let effects = node.receive(.broadcast(envelope(7, via: path, hopsLeft: hopsLeft)), from: peer)
        #expect(effects.outputs == [.ignored(reason, from: NodeID(peer))])
        #expect(effects.sent.isEmpty)
    }

    @Test("A duplicate that arrives after the retention period is dropped, while newer messages are delivered")
    func lateDuplicates() {
        var node = node()
        node.receive(.broadcast(envelope(7, via: [2])), from: 2)
        for _ in 0..<20 { node.fire(.sweep) }
        for number in [7, 6] as [UInt64] {
            let effects = node.receive(.broadcast(envelope(number, via: [2])), from: 2)
            #expect(effects.outputs.isEmpty && effects.sent.isEmpty)
        }
        #expect(node.receive(.broadcast(envelope(8, via: [2])), from: 2).outputs.count == 1)
        #expect(node.receive(.broadcast(envelope(7, via: [3])), from: 3).outputs.count == 1, "another sender")
    }

    @Test("Messages of a restarted sender are delivered at once, and those of its previous incarnation are not")
    func restartedSender() {
        var node = node()
        let (first, second) = (9 << 24 + 100, 4 << 24 + 1) as (UInt64, UInt64)
        node.receive(.broadcast(envelope(first, via: [2])), from: 2)
        for _ in 0..<20 { node.fire(.sweep) }
        #expect(node.receive(.broadcast(envelope(second, via: [2])), from: 2).outputs.count == 1)
        #expect(node.receive(.broadcast(envelope(first, via: [2])), from: 2).outputs.isEmpty)
    }

    @Test("Memory use is bounded with many messages and with many senders")
    func bounded() {
        var node = node(1, of: 5, Broadcast.Settings(seenLimit: 100))
        for number in 1...150 { node.receive(.broadcast(envelope(UInt64(number), via: [2])), from: 2) }
        for number in 1...150 as ClosedRange<UInt64> {
            #expect(node.receive(.broadcast(envelope(number, via: [2])), from: 2).outputs.isEmpty)
        }
        for sender in 2...1_000 as ClosedRange<UInt64> {
            let first = node.receive(.broadcast(envelope(5, via: [sender])), from: sender)
            #expect(first.outputs.count == (sender == 2 ? 0 : 1))
        }
        #expect(node.receive(.broadcast(envelope(5, via: [900])), from: 900).outputs.isEmpty)
        #expect(node.receive(.broadcast(envelope(5, via: [10])), from: 10).outputs.count == 1, "the sender was evicted")
    }

    @Test("Each broadcast goes to as many distinct links as the fanout specifies")
    func fanout() {
        var node = node(1, of: 40, Broadcast.Settings(fanout: 6))
        var reached: [NodeID: Int] = [:]
        for _ in 0..<200 {
            node.now = node.now + .milliseconds(1)
            let sent = node.command(.broadcast("x")).sent
            #expect(Set(sent.map { $0.peer }).count == 6)
            for (_, peer) in sent { reached[peer, default: 0] += 1 }
        }
        #expect(reached.count == 39)
        #expect(reached.values.allSatisfy { $0 > 10 && $0 < 60 })
    }

    @Test(
        "The links chosen for a degree are symmetric and form a connected graph",
        arguments: [5, 12, 100, 300] as [UInt64])
    func degree(count: UInt64) {
        let settings = Broadcast.Settings(degree: 6)
        let all = (1...count).map { node($0, of: count, settings).machine.links }
        for (index, links) in all.enumerated() {
            #expect(links.count <= 6 && !links.isEmpty)
            for link in links { #expect(all[Int(link.rawValue) - 1].contains(NodeID(UInt64(index + 1)))) }
        }
        var reached: Set<NodeID> = [NodeID(1)]
        var edge = reached
        while !edge.isEmpty {
            edge = Set(edge.flatMap { all[Int($0.rawValue) - 1] }).subtracting(reached)
            reached.formUnion(edge)
        }
        #expect(reached.count == Int(count))
    }

    @Test("An unacknowledged direct message is retried by flooding and then reported as undeliverable")
    func undeliverable() throws {
        var node = node()
        let first = node.command(.send("x", to: NodeID(9)))
        #expect(first.sent.count == 4)
        guard case .sentDirect(let id, to: _, payload: _)? = first.outputs.first else {
            Issue.record("nothing was sent")
            return
        }
        var sent = 0
        var outputs: [Broadcast.Output] = []
        for _ in 0..<6 {
            let effects = node.fire(.receipts)
            sent += effects.sent.count
            outputs += effects.outputs
        }
        #expect(sent == 8)
        #expect(outputs == [.undeliverable(id, to: NodeID(9))])
    }

    @Test("The receiver delivers a direct message once and acknowledges each attempt along the reverse path")
    func received() throws {
        var node = node()
        let direct = envelope(7, via: [2, 3])
        let first = node.receive(.direct(direct, to: NodeID(1), attempt: 0), from: 3)
        #expect(first.outputs == [.received(direct)])
        #expect(first.sent.map { $0.message } == [.receipt(direct.id, by: NodeID(1), path: [NodeID(2)])])
        let second = node.receive(.direct(envelope(7, via: [2, 4]), to: NodeID(1), attempt: 1), from: 4)
        #expect(second.outputs.isEmpty)
        #expect(second.sent.map { $0.peer } == [NodeID(4)])
    }

    @Test("A direct message that is too old to be delivered is not acknowledged")
    func tooOld() {
        var node = node()
        node.receive(.broadcast(envelope(8, via: [2])), from: 2)
        for _ in 0..<100 { node.fire(.sweep) }
        let late = node.receive(.direct(envelope(7, via: [2]), to: NodeID(1), attempt: 0), from: 2)
        #expect(late.outputs.isEmpty && late.sent.isEmpty)
    }

    @Test("A learned route is tried first")
    func learnedRoute() {
        var node = node(1, of: 4)
        node.receive(.broadcast(envelope(1, via: [9, 8, 3])), from: 3)
        #expect(node.command(.send("x", to: NodeID(9))).sent.map { $0.peer } == [NodeID(3)])
        node.command(.removeLink(NodeID(3)))
        #expect(node.command(.send("x", to: NodeID(9))).sent.map { $0.peer } == [NodeID(2), NodeID(4)])
    }

    @Test("Every message round-trips, and truncated bytes never trap")
    func wire() throws {
        let envelope = envelope(1 << 40, via: [2, 3, 400])
        let messages: [Broadcast.Message] = [
            .broadcast(envelope), .direct(envelope, to: NodeID(77), attempt: 2),
            .receipt(envelope.id, by: NodeID(4), path: [NodeID(2), NodeID(3)]),
            .receipt(envelope.id, by: NodeID(4), path: []),
        ]
        for message in messages {
            let frame = Frame.encode(message)
            #expect(try Frame.decode(frame, as: Broadcast.Message.self) == message)
            #expect(message.byteCount == frame.count)
            for cut in 0..<frame.count {
                var reader = WireReader(Array(frame[1..<max(cut, 1)]))
                _ = try? Broadcast.Message(from: &reader)
            }
        }
    }

    @Test("Invalid settings are rejected")
    func settings() {
        #expect(throws: Broadcast.SettingsError.degree(3)) { try Broadcast.Settings(degree: 3).check() }
        #expect(throws: Broadcast.SettingsError.timeToLive(0)) { try Broadcast.Settings(timeToLive: 0).check() }
        #expect(throws: Broadcast.SettingsError.attempts(4)) { try Broadcast.Settings(attempts: 4).check() }
        #expect(throws: Never.self) { try Broadcast.Settings().check() }
    }
}
