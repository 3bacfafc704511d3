import MeshCore
import MeshCryptography
import MeshHub
import MeshSignalling
import Testing

/// One hub and its Mesh clients, connected without delay.
///
/// A client's index is also its socket at the hub.
private struct TestRoom {
    var hub: Hub = Hub(settings: Hub.Settings(), seed: "seed")
    var clients: [UInt64: SignallingClient] = [:]
    /// What each client has reported to its owner.
    var outputs: [UInt64: [SignallingClient.Output]] = [:]
    /// Every text that a client has sent.
    var texts: [Bytes] = []

    static func key(_ index: UInt64) -> PeerKey { SimulatedCryptography.key(of: NodeID(index)) }

    mutating func join(_ index: UInt64, network: Bytes = "room", fallback: Bool = false) {
        clients[index] = SignallingClient(
            key: Self.key(index), hubs: ["ws://hub"], network: network, allowsFallback: fallback,
            random: Random(seed: 1))
        step(index, .start)
    }

    mutating func step(_ index: UInt64, _ input: SignallingClient.Input) {
        for output in clients[index]?.handle(input, at: .zero) ?? [] {
            switch output {
            case .open(let url, _): step(.accepted(index, target: url, source: nil))
            case .write(let text, _):
                texts.append(text)
                step(.received(text, index))
            case .close: step(.closed(index, reason: ""))
            case .sign(let request):
                step(index, .signed(SimulatedCryptography(identity: Self.key(index)).answer(request, entropy: 0)))
            default: outputs[index, default: []].append(output)
            }
        }
    }

    mutating func step(_ input: Hub.Input) {
        for output in hub.handle(input, at: .zero) {
            switch output {
            case .write(let text, let socket): step(socket, .received(text, socket: 1))
            case .close(let socket, let code, let reason): step(socket, .closed(socket: 1, code: code, reason: reason))
            case .verify(let request):
                step(.verified(SimulatedCryptography(identity: Self.key(0)).answer(request, entropy: 0)))
            default: continue
            }
        }
    }

    func discovered(by index: UInt64) -> [PeerKey] {
        (outputs[index] ?? []).compactMap { if case .discovered(let key) = $0 { key } else { nil } }
    }
}

@Suite("A hub and its clients")
struct HubTests {
    @Test("A newcomer meets its three closest peers and at most two more, and twice as many when it asks")
    func closest() {
        var room = TestRoom()
        for index in 1...40 as ClosedRange<UInt64> { room.join(index) }
        let id = TestRoom.key(40).id
        let nearest = (1...39).map { TestRoom.key($0) }.sorted { id.isCloser($0.id, than: $1.id) }
        #expect(Set(room.discovered(by: 40)).isSuperset(of: nearest[..<3]) && room.discovered(by: 40).count <= 5)
        #expect(room.hub.statistics.introductions <= 40 * 10)
        room.step(40, .discover)
        #expect(Set(room.discovered(by: 40)).isSuperset(of: nearest[..<6]) && room.discovered(by: 40).count <= 8)
    }

    @Test("A client is in the global network only while it is alone in its own")
    func fallback() {
        var room = TestRoom()
        room.join(1, network: "global")
        room.join(2, fallback: true)
        room.join(3, network: "other")
        #expect(room.discovered(by: 1) == [TestRoom.key(2)] && room.discovered(by: 3).isEmpty)
        room.join(4)
        #expect(room.discovered(by: 4) == [TestRoom.key(2)])
        room.step(4, .stop)
        let moves = (room.outputs[2] ?? []).compactMap { if case .moved(let name, _) = $0 { name } else { nil } }
        #expect(moves == ["global", "room", "global"])
    }

    @Test("A client tries its hubs in turn, backs off, and says why")
    func backoff() throws {
        var client = SignallingClient(
            key: TestRoom.key(1), hubs: ["ws://a", "ws://b/x?y"], network: "n", random: Random(seed: 1))
        var (outputs, now, waits) = (client.handle(.start, at: .zero), Instant.zero, [Interval]())
        for attempt in 0..<20 {
            guard case .open(let url, let socket) = outputs.first,
                case .offline(_, let reason) = client.handle(
                    .closed(socket: socket, code: 1008, reason: "full"), at: now
                ).first
            else { throw CancellationError() }
            #expect(url.hasPrefix(attempt % 2 == 0 ? "ws://a/?mesh=1&peerId=" : "ws://b/x?y&mesh=1&peerId="))
            #expect(reason == "the hub closed the connection with code 1008: full")
            #expect(client.handle(.timer, at: now).isEmpty)
            let deadline = try #require(client.deadline)
            waits.append(deadline - now)
            now = deadline
            outputs = client.handle(.timer, at: now)
        }
        #expect(waits[1] <= .milliseconds(250) && waits[19] >= .seconds(8) && waits.allSatisfy { $0 <= .seconds(16) })
    }

    @Test("No message of one client disconnects another, or reaches another network")
    func hostile() {
        var start = TestRoom()
        start.join(1)
        start.join(2)
        start.join(3, network: "other")
        for target in [2, 3] as [UInt64] {
            start.step(1, .send(Signal(.offer, "v=0", attempt: 1), to: PeerAddress(TestRoom.key(target))))
        }
        start.step(1, .discover)
        let crowded = "\"x\":[" + [String](repeating: "0", count: 1_017).joined(separator: ",") + "],"
        let pieces = ["[", "{", "\"", "\\", ",", "-1", "1e999", "null", "\\ud800", "99999999999999999999", crowded]
        for seed in seeds(60) {
            var (room, numbers) = (start, SeededNumbers(seed: seed))
            for _ in 0..<10 {
                var text = numbers.one(of: start.texts).storage
                let index = numbers.one(of: [numbers.below(text.count), (text.lastIndex(of: 123) ?? 0) + 1])
                text.replaceSubrange(
                    index..<min(index + numbers.below(3), text.count), with: numbers.one(of: pieces).utf8)
                room.step(.received(Bytes(text), 1))
            }
            #expect(room.clients[2]?.isOnline == true && room.outputs[3]?.count == 1, "seed \(seed)")
        }
    }

    @Test("A message is bounded in depth and values, but brackets in strings do not count")
    func bounds() throws {
        func parse(_ data: String) throws {
            _ = try SignallingMessage(parsing: Bytes("{\"type\":\"a\",\"data\":\(data)}"))
        }
        let (open, commas) = (String(repeating: "[", count: 16), String(repeating: "0,", count: 1_024))
        try parse("\"\\\"\(open)\(commas)\"")
        #expect(throws: SignallingMessage.Problem.self) { try parse(open + String(repeating: "]", count: 16)) }
        #expect(throws: SignallingMessage.Problem.self) { try parse("[\(commas)0]") }
    }

    @Test("A link survives printing and parsing")
    func link() throws {
        var link = RoomLink(page: "https://example.org:8443/app/?x=1", room: "a b&c=é#%")
        #expect(link.hubs == ["wss://example.org:8443"])
        link.secret = Bytes([UInt8](0..<32))
        #expect(try RoomLink(parsing: link.text) == link)
        (link.hubs, link.token, link.allowsFallback) = (["ws://a/b?c=d&e", "wss://f"], "token", true)
        link.others = [RoomLink.Parameter(name: "name", value: "Ada")]
        #expect(try RoomLink(parsing: link.text) == link)
    }

    @Test(
        "A bad link says what is wrong",
        arguments: [
            ("http://a/", "no #room"), ("http://a/#room=b&secret=12", "secret"), ("#room=b", "no hub"),
            ("http://a/#room=b&hub=http://c", "ws://HOST"), ("http:///#room=b", "no hub"),
        ])
    func badLink(text: String, words: String) {
        let problem = #expect(throws: RoomLink.Problem.self) { try RoomLink(parsing: Bytes(text)) }
        #expect(problem?.description.contains(words) == true)
    }
}
