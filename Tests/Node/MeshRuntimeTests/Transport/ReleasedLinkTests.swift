import MeshCore
import MeshRuntime
import Testing

/// What a node of commit c5b3f83 sent over a link, byte by byte.
@Suite("A link of c5b3f83")
struct ReleasedLinkTests {
    private let link: RecordedLink
    private var frames: [RecordedLink.Entry] { link.frames }

    init() throws { link = try RecordedLink(of: "c5b3f83") }

    @Test("Its greeting is read and speaks wire version 1; today's only adds something behind it")
    func handshake() throws {
        let body = try #require(frames.first { $0.kind == .hello }).body
        var reader = WireReader(body)
        let hello = try LinkFrame.Hello(from: &reader)
        #expect(hello.wireVersion == 1)
        #expect((hello.instance, hello.fingerprint) == (77, 9))
        #expect(hello.host == "10.0.0.1" && hello.port == 7_001 && hello.datagramPort == 7_002)
        var writer = WireWriter()
        hello.encode(into: &writer)
        #expect(Array(writer.bytes.prefix(body.count)) == body)
        #expect(writer.bytes.count > body.count)
    }

    @Test("Every message is read, and written as it was")
    func messages() throws {
        var kinds: [UInt8] = []
        for frame in frames where frame.kind == .message {
            let message = try LinkFrame.message(frame.body)
            var again: [UInt8] = []
            LinkFrame.appendContent(message, to: &again)
            #expect(again == frame.body, "\(message)")
            #expect(message.wire == WireVersion.released)
            if !kinds.contains(message.kind.rawValue) { kinds.append(message.kind.rawValue) }
        }
        #expect(kinds.count == 49)
    }

    @Test("Played to today's node over TLS, the greeting makes a link, and every message arrives")
    func played() throws {
        let arrivals = try link.play()
        #expect(arrivals.wire == 1)
        #expect(arrivals.messages == (try link.bodies(of: .message).map { try LinkFrame.message($0) }))
    }

    @Test("Today's node answers its messages with kinds that c5b3f83 knows")
    func answers() throws {
        let ids = (1...3).map { NodeID($0) }
        var configuration = Mesh.Configuration(id: ids[0], peers: ids).node
        configuration.heartbeat = Heartbeat.Settings()
        configuration.hyparview = HyParView.Settings()
        configuration.plumtree = Plumtree.Settings()
        var driver = NodeDriver(
            MeshNode(configuration, random: Random(seed: 1)), recordStore: VolatileRecordStore<MeshNode.Stable>())
        driver.take(.restarted, at: SystemClock.now)
        var answerCount = 0
        for frame in frames where frame.kind == .message {
            driver.take(.receive(try LinkFrame.message(frame.body), from: ids[1]), at: SystemClock.now)
            try driver.settle(at: SystemClock.now)
            while let departure = driver.nextOutgoingEffect() {
                guard case .send(let message, to: _) = departure else { continue }
                answerCount += 1
                #expect(message.kind.rawValue < 49, "\(message)")
            }
        }
        #expect(answerCount > 20)
    }
}
