import MeshBFT
import MeshCore
import MeshCryptography
import MeshDHT
import MeshOverlay
import MeshRoom
import MeshRuntime
import MeshSignalling
import MeshTestKit
import MeshVault

// A trap here means that the captured traffic lacks a message; then write the file again.
// swift-format-ignore: NeverForceUnwrap
/// The messages of commit cc8c436f from which one of each shape is kept.
struct Samples {
    private(set) var all: [(layer: ReleasedMessage.Layer, bytes: [UInt8])] = []
    private let key = Identity().publicKey
    private let hash = Room.decode(Hash256.self, from: Bytes(Array(1...32)))!

    /// Adds the frames that a real node has written to a link.
    mutating func add(captured bytes: [UInt8]) {
        var rest = bytes[...]
        while rest.count >= 5, let length = LinkFrame.header(Array(rest.prefix(5)))?.length, rest.count >= 5 + length {
            let (frame, content) = (Array(rest.prefix(5 + length)), Array(rest.dropFirst(5).prefix(length)))
            // The layer `relay` has these.
            if frame[4] != LinkFrame.Kind.custom.rawValue || !MembershipRelay.isMessage(content) {
                all.append((.link, frame))
            }
            rest = rest.dropFirst(5 + length)
        }
    }

    /// Adds what short runs of real nodes do not send, in part by changing what they have sent.
    mutating func addRareMessages() throws {
        for frame in MessageCorpus(seed: 1).frames { add(.message, Array(frame.dropLast(4))) }
        for kind in [.ping, .pong, .copied] as [LinkFrame.Kind] { add(kind, []) }
        for reason in Refusal.allCases { add(.goodbye, [reason.rawValue]) }
        all.append((.beacon, Beacon(mesh: "released", key: key, port: 7_946).bytes))
        try addMessagesOfOlderLink()
        try addChannelMessages()
        try addServiceMessages()
        try addQueries()
        addRoomMessages()
    }

    private mutating func add(_ kind: LinkFrame.Kind, _ body: [UInt8]) {
        var frame: [UInt8] = []
        LinkFrame.append(kind, to: &frame) { $0.block(Bytes(body)) }
        all.append((.link, frame))
    }

    private mutating func add(_ prefix: String, _ message: some WireCodable) {
        add(.custom, Array(prefix.utf8) + Room.encode(message).storage)
    }

    private func contents(of kind: LinkFrame.Kind) -> [[UInt8]] {
        all.filter { $0.layer == .link && $0.bytes[4] == kind.rawValue }.map { Array($0.bytes.dropFirst(5)) }
    }

    private func captured<Message: WireCodable>(_ prefix: String, as type: Message.Type) -> [Message] {
        contents(of: .custom).filter { $0.starts(with: prefix.utf8) }
            .map { Room.decode(type, from: Bytes(Array($0.dropFirst(2))))! }
    }

    /// That link has every kind of edit and of reconciliation; this build encodes them again.
    private mutating func addMessagesOfOlderLink() throws {
        var older = Samples()
        older.add(captured: try contentOfFile("Tests/Released/57d61206/link"))
        for content in older.contents(of: .message) {
            var again: [UInt8] = []
            LinkFrame.appendContent(try LinkFrame.message(content), to: &again)
            add(.message, again)
        }
        for packet in older.contents(of: .custom).compactMap(ChannelPacket.init) { add(.custom, packet.content) }
    }

    private mutating func addChannelMessages() throws {
        let hash = Room.decode(Channel.BatchHash.self, from: Bytes(Array(1...16)))!
        let messages: [Channel.Message] = [
            .confirm(hash), .confirmed([hash]), .since(hash, hash: 300, ask: 2), .fetch(hash, part: 3), .part("part"),
            .excluded(hash),
        ]
        for message in messages { add(.custom, ChannelPacket.message(channel: "project", message).content) }
        for kind in (0...255).compactMap(ChannelProbe.Kind.init) {
            add(.custom, ChannelProbe(channel: "project", ticket: 300, kind: kind, checkpoint: 2).content)
        }
    }

    private mutating func addServiceMessages() throws {
        for verdict in (0...255).compactMap(DHT.Verdict.init) { add("SD", DHT.Message.stored(call: 300, verdict)) }
        for case .store(_, let record) in captured("SD", as: DHT.Message.self) { add("SD", DHT.Message.notify(record)) }
        let ofDHT: [DHT.Message] = [
            .query(call: 300, topic: "topic", "question"), .response(call: 300, "answer"), .response(call: 300, nil),
        ]
        for message in ofDHT { add("SD", message) }
        let other = Room.decode(Hash256.self, from: Bytes(Array(101...132)))!
        let ofVault: [Vault.Message] = [
            .fetch(object: hash, other), .chunk(object: hash, other, "chunk"), .chunk(object: hash, other, nil),
            .list(300, owner: TestRoom.key(0), after: hash), .listing(300, [hash, other]),
        ]
        for message in ofVault { add("SV", message) }
        var votes: [BFT.Vote] = []
        for case .vote(let vote) in captured("SB", as: BFT.Message.self) { votes.append(vote) }
        for case .proposal(let block, _, _) in captured("SB", as: BFT.Message.self) {
            add("SB", BFT.Message.fetch(epoch: 2, block.id, after: 300))
            add("SB", BFT.Message.blocks([block]))
        }
        add("SB", BFT.Message.equivocation(BFT.Equivocation(votes.first!, votes.last!)))
        var ofOverlay: [Overlay.Message] = (0...255).compactMap(Overlay.Reason.init).map { .close($0) }
        for case .heartbeat(let state) in contents(of: .overlay).map({
            Room.decode(Overlay.Message.self, from: Bytes($0))!
        }) {
            ofOverlay += [.probe(Instant(nanoseconds: 300)), .reply(Instant(nanoseconds: 300), state)]
        }
        for message in ofOverlay { add(.overlay, Room.encode(message).storage) }
    }

    private mutating func addQueries() throws {
        let membership = contents(of: .custom).first { MembershipRecords.isMessage($0) && $0.count > 100 }!
        var reader = WireReader(Array(membership.dropFirst(2)))
        let (node, records) = try MembershipRecord.decode(from: &reader)
        var relayed = WireWriter(appendingTo: Array("R".utf8) + [1, 2])
        MembershipRecord.encode(records.filter(\.isRelayed), of: node, into: &relayed)
        all.append((.relay, relayed.take()))

        let holdings = [Holding(id: "id", version: "version", replicas: [], wantedCopies: 1)]
        let heads = contents(of: .custom).compactMap(ChannelProbe.decoded).first { !$0.heads.isEmpty }!.heads
        let version = contents(of: .message).lazy.compactMap { content -> Gossip.Version? in
            guard case .gossip(.entries(let entries)) = try? LinkFrame.message(content) else { return nil }
            return entries.first?.version
        }.first!
        let queries: [PeerQuery] =
            [
                .survey(bucketHashes: []), .services, .divergence, .channel("project", including: heads),
                .copies(.vault, [hash]), .confirm(.dht, holdings), .send(.channels, holdings), .offers,
                .confirmAnnounced(.channels, holdings, by: NodeID(3)), .losses(without: NodeID(3)),
                .writes([(Bytes("key"), version)], needsDisk: true),
            ] + DataKind.allCases.map { .listing($0) }
            + (0...255).compactMap(PeerQuery.RecordQuestion.init).map { .records($0, of: node, [records[0]]) }
        for query in queries { add(.custom, QueryMessage([66, 1, 0, 7, 0] + query.parts[0].storage)!.encoded) }
        add(.custom, QueryMessage([66, 1, QueryMessage.Kind.page.rawValue, 7, 2, 9])!.encoded)

        let items: [SurveyItem] =
            [
                .write(key: "key", version, isDeletion: true), .channel("project", heads: heads, operationCount: 300),
                .channel("project", heads: nil, operationCount: 0), .withheld, .withheldDamage, .unacknowledgedLoss,
                .withdrawnEdits("project"), .withdrawnEdits(nil), .divergence,
            ] + DataKind.allCases.map { .service($0) }
        all += items.map { (.survey, $0.bytes.storage) }
        let copy = ListedCopy(id: hash, version: TestRoom.key(0).id, byteCount: 300, hasExpired: true)
        all.append((.listing, Room.encode(copy).storage))
        for layer in [.confirmation, .offer] as [ReleasedMessage.Layer] {
            all.append((layer, try ReleasedMessage([], in: layer).encoded))
        }
        var report = WireWriter()
        report.fields(1, 3, 2)
        report.fields(["lost"] as [Bytes], ["incomplete"] as [Bytes], ["a clause"] as [Bytes])
        all.append((.losses, report.take()))
    }

    private mutating func addRoomMessages() {
        final class Messages { var all: [Bytes] = [] }
        var (room, sent) = (TestRoom(count: 3), Messages())
        room.filter = { [sent] message, _, _ in
            sent.all.append(message)
            return [message]
        }
        room.blocked = [[0, 2]]
        room.link(0, 1)
        room.link(1, 2)
        room.advance(ticks: 40)
        room.send("routed", from: 0, to: 2)
        var frames: [Room.Frame] = [
            Room.Frame(.message, Bytes(contents(of: .message).min { $0.count < $1.count }!)),
            Room.Frame(.custom, Bytes(ChannelPacket.message(channel: "project", .part("part")).content)),
            Room.StoreRequest(id: 300, operation: .put(key: "key", value: "value")).frame,
            Room.StoreReply(id: 300, result: .success(.done)).frame,
            Room.StoreReply(id: 300, result: .failure(Room.Failure(.unavailable, "no leader"))).frame,
        ]
        frames += (0...3).map { Room.Frame(.tunnel, Bytes([$0, 7, 9, 1, 2])) }
        frames += [.negotiation, .dht, .vault, .raft, .members, .service].map { Room.Frame($0, "?") }
        frames += [.offer, .answer, .candidate].map { Room.Frame(.signal, Room.encode(Signal($0, "v=0", attempt: 7))) }
        sent.all += frames.map { Bytes([Room.MessageTag.lastPiece.rawValue, $0.kind.rawValue] + $0.body.storage) }
        sent.all += [Bytes([Room.MessageTag.piece.rawValue, 17, 1]), Bytes([Room.MessageTag.credit.rawValue, 100])]
        for cause in (0...255).compactMap(Room.Failure.Cause.init) {
            sent.all.append(Bytes([Room.MessageTag.goodbye.rawValue] + Room.encode(Room.Failure(cause, "a")).storage))
        }
        room.advance()
        all += sent.all.map { (.room, $0.storage) }
    }
}
