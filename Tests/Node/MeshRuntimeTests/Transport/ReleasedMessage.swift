import MeshBFT
import MeshCore
import MeshCryptography
import MeshDHT
import MeshOverlay
import MeshRoom
import MeshRuntime
import MeshSignalling
import MeshVault

/// What this build reads from the bytes of a message between nodes, and the bytes that it writes for that.
struct ReleasedMessage {
    /// Where the bytes occur.
    enum Layer: String, CaseIterable {
        /// A frame within TLS, with its header.
        case link
        /// A message of a WebRTC data channel.
        case room
        /// The items of the answers to a `PeerQuery`.
        case survey, listing, confirmation, offer, losses
        /// The records that `MembershipRelay` sends after an offer and a request.
        case relay
        case beacon
    }

    struct Unreadable: Error { let part: String }

    /// The cases and the fields, in the order of their declarations.
    private(set) var values: [String] = []
    private(set) var encoded: [UInt8] = []

    init(_ bytes: [UInt8], in layer: Layer) throws {
        switch layer {
        case .link: encoded = try linkFrame(bytes)
        case .room: encoded = try roomMessage(bytes)
        case .survey: encoded = try note(SurveyItem(Bytes(bytes))).bytes.storage
        case .listing: encoded = try recode(ListedCopy.self, bytes)
        case .confirmation: encoded = note(Self.confirmation).item.storage
        case .offer: encoded = note(Self.offer).items.flatMap(\.storage)
        case .losses: encoded = try lossReport(bytes)
        case .relay: encoded = try relayedRecords(bytes)
        case .beacon: encoded = try note(Beacon(bytes), "a beacon").bytes
        }
    }

    // MARK: - Links

    private mutating func linkFrame(_ frame: [UInt8]) throws -> [UInt8] {
        let kind = try note(LinkFrame.header(frame)?.kind, "the kind of a frame")
        let body = try self.body(Array(frame.dropFirst(LinkFrame.headerBytes)), of: kind)
        var again: [UInt8] = []
        LinkFrame.append(kind, to: &again) { $0.block(Bytes(body)) }
        return again
    }

    private mutating func body(_ body: [UInt8], of kind: LinkFrame.Kind) throws -> [UInt8] {
        var (reader, writer) = (WireReader(body), WireWriter())
        switch kind {
        case .hello: return try recode(LinkFrame.Hello.self, body)
        case .logReport: return try recode(LogReport.self, body)
        case .overlay: return try recode(Overlay.Message.self, body)
        case .custom: return try custom(body)
        case .ping, .pong, .copied: return []
        case .goodbye: return [try note(Refusal(rawValue: reader.byte()), "a reason").rawValue]
        case .message:
            var again: [UInt8] = []
            LinkFrame.appendContent(try note(LinkFrame.message(body)), to: &again)
            return again
        case .trustUpdates:
            let updates = try note(LinkFrame.trustUpdates(body))
            writer.number(updates.count)
            for update in updates { update.encode(into: &writer) }
        case .certificates:
            let certificates = try [Bytes](from: &reader).map {
                Bytes(try note(TrustCertificate(bytes: $0.storage), "a certificate").bytes)
            }
            certificates.encode(into: &writer)
        }
        return writer.take()
    }

    private mutating func custom(_ content: [UInt8]) throws -> [UInt8] {
        if MembershipRecords.isMessage(content) {
            var reader = WireReader(Array(content.dropFirst(2)))
            let (node, records) = try note(MembershipRecord.decode(from: &reader))
            return MembershipRecords.envelopes(records, of: node, to: NodeID(1)).flatMap(\.content)
        }
        if var message = QueryMessage(content) {
            if note(message).kind == .request, !message.body.isEmpty {
                message.body = Bytes(try note(PeerQuery(message.body)).parts.flatMap(\.storage))
            }
            return message.encoded
        }
        let (head, rest) = (Array(content.prefix(2)), Array(content.dropFirst(2)))
        return switch String(decoding: head, as: UTF8.self) {
        case "SD": try head + recode(DHT.Message.self, rest)
        case "SV": try head + recode(Vault.Message.self, rest)
        case "SB": try head + recode(BFT.Message.self, rest)
        default: try note(ChannelPacket(content: content), "a channel's message").content
        }
    }

    // MARK: - Answers and records

    /// These two have no decoder that another module can call, so fixed values stand for what is read.
    private static let confirmation = Confirmation(
        run: 300, problemCount: 2, isTransient: true, isRefilling: false, flags: [true, false, true])
    private static var offer: Offer {
        var offer = Offer(run: 300)
        for kind in [.gossip, .channels, .dht, .vault] as [DataKind] {
            let holding = Holding(id: Bytes(kind.name), version: "version", replicas: [NodeID(1)], wantedCopies: 1)
            offer.add([holding], of: kind, for: NodeID(1), in: ClusterView(of: NodeID(2), members: [], running: []))
        }
        return offer
    }

    /// Only the procedure reads a report, and it writes none; the result is the input.
    private mutating func lossReport(_ item: [UInt8]) throws -> [UInt8] {
        let (own, node) = (NodeID(1), NodeID(2))
        let view = ClusterView(of: own, members: [own, node], running: [node])
        var losses = Losses(without: node, in: view, summary: Audit.Summary(), at: .zero)
        _ = losses.handle(.items([Bytes(item)]), of: .ask(node, .losses(without: node)), at: .zero)
        _ = try note(losses.reported, "a report of losses")
        _ = note((losses.lost, losses.incomplete, losses.unknownCount))
        return item
    }

    private struct NoKeys: MembershipKeys {
        func sign(_ message: [UInt8]) -> [UInt8] { [] }
        func hasSigned(_ message: [UInt8], with signature: [UInt8]) -> Bool { false }
        func seal(_ record: MembershipRecord) -> MembershipRecord? { nil }
        func open(_ record: MembershipRecord) -> MembershipRecord? { nil }
    }

    /// Offers the records to a node without any, and answers its request; those two messages count as values.
    private mutating func relayedRecords(_ content: [UInt8]) throws -> [UInt8] {
        var full = MembershipTable(of: NodeID(1), keys: NoKeys())
        let empty = MembershipTable(of: NodeID(2), keys: NoKeys())
        let arrival = MembershipRelay.receive(ChannelEnvelope(content, NodeID(2)), full) { _ in true }
        guard case .verify(let records, of: let node) = note(arrival) else { throw Unreadable(part: "records") }
        full.adopt(records, of: node)
        var relay = MembershipRelay(random: Random(seed: 1))
        var messages = relay.greet([NodeID(2)], full)
        for table in [empty, full] {
            _ = note(messages.map(\.content))
            guard let first = messages.first,
                case .send(let answers) = MembershipRelay.receive(first, table, isTrusted: { _ in true })
            else { throw Unreadable(part: "an offer or a request") }
            messages = answers
        }
        return messages.flatMap(\.content)
    }

    // MARK: - Rooms

    private mutating func roomMessage(_ message: [UInt8]) throws -> [UInt8] {
        let tag = try note(Room.MessageTag(rawValue: message[0]), "the tag of a message")
        let body = Array(message.dropFirst())
        return try [tag.rawValue] + self.body(body, of: tag)
    }

    private mutating func body(_ body: [UInt8], of tag: Room.MessageTag) throws -> [UInt8] {
        switch tag {
        case .credit: return try recode(UInt64.self, body)
        case .ping, .pong: return try recode(Instant.self, body)
        case .goodbye: return try recode(Room.Failure.self, body)
        case .piece: return note(body)
        case .lastPiece:
            let kind = try note(Room.Frame.Kind(rawValue: body[0]), "the kind of a frame")
            return try [kind.rawValue] + self.body(Array(body.dropFirst()), of: kind)
        }
    }

    private mutating func body(_ body: [UInt8], of kind: Room.Frame.Kind) throws -> [UInt8] {
        switch kind {
        case .hello:
            // A version, the profile, and a signature with its length.
            let profile = Array(body.dropFirst().dropLast(65))
            return try body.prefix(1) + recode(internalType("8MeshRoom4RoomO7ProfileV"), profile) + body.suffix(65)
        case .announcement: return try recode(internalType("8MeshRoom4RoomO12AnnouncementV"), body)
        case .routed: return try recode(internalType("8MeshRoom4RoomO11RoutedFrameV"), body)
        case .signal: return try recode(Signal.self, body)
        case .storeReply: return try recode(Room.StoreReply.self, body)
        case .storeRequest:
            return try note(Room.StoreRequest(Room.Frame(kind, Bytes(body))), "a request").frame.body.storage
        case .message: return try self.body(body, of: LinkFrame.Kind.message)
        case .custom: return try custom(body)
        case .tunnel:
            let modules = [Mesh.self, TCPTransport.self as any ~Copyable.Type].map {
                String(reflecting: $0).prefix { $0 != "." }
            }
            let names = modules.map { "\($0.count)\($0)6TunnelC7MessageV" }
            return try recode(internalType(names.first { _typeByName($0) != nil } ?? names[0]), body)
        // No type stands for these bodies; `NetworkTests` and the recording of a tab cover them.
        case .summary, .negotiation, .dht, .vault, .raft, .members, .service: return note(body)
        }
    }

    /// Finds a type that is internal to its module by its mangled name.
    private func internalType(_ name: String) throws -> any WireCodable.Type {
        guard let type = _typeByName(name) as? any WireCodable.Type else { throw Unreadable(part: name) }
        return type
    }

    // MARK: - Values

    private mutating func recode(_ type: any WireCodable.Type, _ bytes: [UInt8]) throws -> [UInt8] {
        var (reader, writer) = (WireReader(bytes), WireWriter())
        try note(type.init(from: &reader)).encode(into: &writer)
        try reader.finish()
        return writer.take()
    }

    private mutating func note<Value>(_ value: Value?, _ part: String) throws -> Value {
        guard let value else { throw Unreadable(part: part) }
        return note(value)
    }

    private mutating func note<Value>(_ value: Value) -> Value {
        values += Self.leaves(of: value)
        return value
    }

    /// Flattens a value by reflection, which does not depend on its encoding or on the names of its fields.
    ///
    /// If a type changes only how it stores its fields, add a case here that returns the former leaves.
    private static func leaves(of value: Any) -> [String] {
        let mirror = Mirror(reflecting: value)
        let children = mirror.children
        if mirror.displayStyle == .optional { return children.first.map { leaves(of: $0.value) } ?? ["nil"] }
        switch value {
        case let bytes as Bytes: return [text(of: bytes.storage)]
        case let bytes as [UInt8]: return [text(of: bytes)]
        case let string as String: return [text(of: Array(string.utf8))]
        case is any BinaryInteger, is Bool: return ["\(value)"]
        case let elements as any Collection: return ["["] + elements.flatMap { leaves(of: $0) } + ["]"]
        default:
            let name = mirror.displayStyle == .enum ? ["." + (children.first?.label ?? caseName(of: value))] : []
            return name + children.flatMap { leaves(of: $0.value) }
        }
    }

    /// Long byte strings are abbreviated to their length and checksum.
    private static func text(of bytes: [UInt8]) -> String {
        guard bytes.count > 16 else { return "x\(Bytes(bytes).hexadecimalText)" }
        return "\(bytes.count)#\(String(Checksum.crc32c(bytes), radix: 16))"
    }

    /// `Mirror` has no name for a case without a payload, and a description may be text for people.
    private static func caseName<Value>(of value: Value) -> String {
        unsafe nameOfCase(value).map { unsafe String(cString: $0) } ?? "?"
    }
}

@_silgen_name("swift_EnumCaseName")
private func nameOfCase<Value>(_ value: Value) -> UnsafePointer<CChar>?
