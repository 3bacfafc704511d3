package import MeshCore
package import MeshCryptography

extension DHT {
    /// Asks for the contacts and the record near an id: Kademlia's FIND_NODE and FIND_VALUE.
    package struct Find: Equatable, FieldListable, WireCodable {
        /// The asker's number for the request.
        package var call: UInt64
        package var target: Hash256
        /// The asker's key, if it needs contacts.
        package var asker: PeerKey?
        /// The fingerprint of the asker's own copy, or 0.
        package var known: UInt64 = 0
        package var subscribes: Bool = false
        /// The sequence number that a compare-and-swap wants to reserve, or 0.
        package var reserves: UInt64 = 0

        package init(call: UInt64, target: Hash256, asker: PeerKey? = nil) {
            (self.call, self.target, self.asker) = (call, target, asker)
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(call, target, asker)
            sink.fields(known, subscribes, reserves)
        }
    }

    /// The answer to a ``Find``.
    package struct Found: Equatable, FieldListable, WireCodable {
        package var call: UInt64
        /// The sender's key, if contacts were requested.
        package var sender: PeerKey?
        package var contacts: [KeyedNode] = []
        /// The sender's record, unless it is the asker's own copy.
        package var record: Record?
        package var holdsKnown: Bool = false
        /// The highest sequence number that is reserved and not yet written, or 0.
        package var reserved: UInt64 = 0
        /// Whether the asker got its reservation.
        package var isGranted: Bool = false

        package init(call: UInt64) { self.call = call }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(call, sender, contacts, record)
            sink.fields(holdsKnown, reserved, isGranted)
        }
    }

    /// A replica's answer to a store.
    package enum Verdict: UInt8, Tagged {
        /// The record is durable.
        case stored
        /// The record is durable, but a higher sequence number is reserved.
        case overtaken
        /// A newer record is durable.
        case superseded
        case overQuota
        /// The record is malformed, forged or past its retention.
        case rejected
    }

    /// What nodes send each other.
    package indirect enum Message: Equatable, NetworkMessage, FieldListable, WireCodable {
        case find(Find)
        case found(Found)
        /// Asks a replica to keep a record; call 0 needs no answer.
        case store(call: UInt64, Record)
        case stored(call: UInt64, Verdict)
        /// Tells a subscriber of a new record.
        case notify(Record)
        case query(call: UInt64, topic: Bytes, Bytes)
        case response(call: UInt64, Bytes?)

        package static var kinds: [StaticString] {
            ["find", "found", "store", "stored", "notify", "query", "response"]
        }

        package func digest(into digest: inout Digest) { list(into: &digest) }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .find(let find): sink.tag(0, find)
            case .found(let found): sink.tag(1, found)
            case .store(let call, let record): sink.tag(2, call, record)
            case .stored(let call, let verdict): sink.tag(3, call, verdict)
            case .notify(let record): sink.tag(4, record)
            case .query(let call, let topic, let payload): sink.tag(5, call, topic, payload)
            case .response(let call, let answer): sink.tag(6, call, answer)
            }
        }

        package init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .find(try Find(from: &reader))
            case 1: self = .found(try Found(from: &reader))
            case 2: self = .store(call: try reader.number(), try Record(from: &reader))
            case 3: self = .stored(call: try reader.number(), try Verdict(from: &reader))
            case 4: self = .notify(try Record(from: &reader))
            case 5:
                self = .query(
                    call: try reader.number(), topic: try reader.bytes(limit: DHT.nameByteLimit),
                    try reader.bytes(limit: DHT.queryByteLimit))
            case 6:
                let call = try reader.number()
                self = .response(call: call, try reader.flag() ? try reader.bytes(limit: DHT.queryByteLimit) : nil)
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }
}

extension DHT.Find {
    package init(from reader: inout WireReader) throws(WireError) {
        call = try reader.number()
        target = try Hash256(from: &reader)
        asker = try reader.flag() ? try PeerKey(from: &reader) : nil
        known = try reader.number()
        subscribes = try reader.flag()
        reserves = try reader.number()
    }
}

extension DHT.Found {
    package init(from reader: inout WireReader) throws(WireError) {
        call = try reader.number()
        sender = try reader.flag() ? try PeerKey(from: &reader) : nil
        contacts = try reader.list(limit: DHT.bucketSize)
        record = try reader.flag() ? try DHT.Record(from: &reader) : nil
        holdsKnown = try reader.flag()
        reserved = try reader.number()
        isGranted = try reader.flag()
    }
}

extension DHT.Message {
    /// `false`: a simulation decodes a sample.
    package static var isAlwaysDecoded: Bool { false }
}

extension DHT.Found {
    /// Says that the sender has lost data, and must count towards no majority.
    ///
    /// It names itself as its only contact, which nodes that know all members do not otherwise read.
    mutating func abstain(as sender: KeyedNode) { contacts = [sender] }

    func abstains(_ sender: NodeID) -> Bool { contacts.count == 1 && contacts[0].node == sender }
}
