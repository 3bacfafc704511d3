package import MeshCore
import MeshCryptography

extension Room {
    /// What a peer says about itself for as long as it runs.
    struct Profile: Hashable, Sendable {
        static var aboutLimit: Int { 1_024 }

        let pass: Pass
        /// A random number that differs for each start.
        let incarnation: UInt64
        let features: Features
        let about: Bytes
    }

    /// A peer's signed list of its links, which replaces those with smaller sequence numbers.
    struct Announcement: Hashable, Sendable {
        static var context: Bytes { "room announcement" }

        let profile: Profile
        let sequence: UInt64
        let neighbours: [Neighbour]
        let leader: NodeID?
        let group: UInt64
        var signature: Bytes = Bytes()

        var origin: NodeID { Room.id(of: profile.pass.holder) }

        var signedText: Bytes {
            var unsigned = self
            unsigned.signature = Bytes()
            return Room.encode(unsigned)
        }

        func lists(_ peer: NodeID) -> Bool { neighbours.contains { $0.id == peer } }
    }
}

extension Room.Profile: FieldListable, WireCodable {
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(pass, incarnation, features.rawValue, about) }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            pass: try Room.Pass(from: &reader), incarnation: try reader.number(),
            features: Room.Features(rawValue: try reader.byte()), about: try reader.bytes(limit: Self.aboutLimit))
    }
}

extension Room.Announcement: FieldListable, WireCodable {
    func list<Sink: FieldSink>(into sink: inout Sink) {
        sink.fields(profile, sequence, neighbours)
        sink.fields(leader, group, signature)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            profile: try Room.Profile(from: &reader), sequence: try reader.number(),
            neighbours: try reader.list(limit: Room.Network.memberLimit), leader: try reader.optionalNode(),
            group: try reader.number(), signature: try reader.bytes(limit: Cryptography.signatureByteCount))
    }
}

extension Room.Neighbour: FieldListable, WireCodable {
    package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(id, isRelayed) }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(id: try reader.node(), isRelayed: try reader.flag())
    }
}
