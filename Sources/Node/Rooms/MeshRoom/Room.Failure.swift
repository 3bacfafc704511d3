package import MeshCore

extension Room {
    /// Why a link, a request or a whole node has failed.
    package struct Failure: Error, Hashable, Sendable {
        /// The kinds of failures; peers exchange their numbers.
        package enum Cause: UInt8, Tagged {
            case left, timeout, closed, noAnswer, noPath, handshake, wrongRoom, passExpired, forged, version
            case violation, crowded, noRoute, badLink, forbidden, tooLarge, unavailable, outcomeUnknown
        }

        package var cause: Cause
        /// What else is known; it may come from a peer.
        package var detail: Bytes

        package init(_ cause: Cause, _ detail: Bytes = Bytes()) {
            self.cause = cause
            self.detail = detail
        }

        /// The name of the cause for programs.
        package var code: Bytes { Bytes(stringLiteral: texts.code) }

        /// A sentence for people.
        package var message: Bytes {
            let summary = Bytes(stringLiteral: texts.summary)
            return detail.isEmpty ? summary : Bytes(summary.storage + [0x20, 0x28] + detail.storage + [0x29])
        }

        /// Whether another attempt with the same peer would end the same way.
        var isPermanent: Bool { cause == .left || cause == .wrongRoom || cause == .passExpired || cause == .version }

        private var texts: (code: StaticString, summary: StaticString) {
            switch cause {
            case .left: ("left", "the peer has left the room")
            case .timeout: ("timeout", "the peer has stopped answering")
            case .closed: ("closed", "the connection was closed")
            case .noAnswer: ("no-answer", "the offer to connect was not answered")
            case .noPath: ("no-path", "ICE found no network path to the peer; NATs may need a STUN or TURN server")
            case .handshake: ("handshake", "the connection opened, but the handshake did not finish")
            case .wrongRoom: ("wrong-room", "the two peers have links to different rooms of the same name")
            case .passExpired: ("pass-expired", "the pass has expired; ask for a new link, or check the clock")
            case .forged: ("forged", "a pass or a handshake is not authentic")
            case .version: ("version", "the two peers run incompatible versions of Mesh")
            case .violation: ("violation", "a peer has violated the link protocol")
            case .crowded: ("crowded", "a peer has reached its limit of links or of peers")
            case .noRoute: ("no-route", "no chain of links leads to the peer")
            case .badLink: ("bad-link", "the link is not valid; copy the whole link")
            case .forbidden: ("forbidden", "the pass does not allow this")
            case .tooLarge: ("too-large", "the data is too large")
            case .unavailable: ("unavailable", "the request had no effect, because too few peers are available")
            case .outcomeUnknown: ("outcome-unknown", "the request was not confirmed, and may still take effect")
            }
        }
    }
}

extension Room.Failure: FieldListable, WireCodable {
    package func list<Sink: FieldSink>(into sink: inout Sink) {
        sink.fields(cause, detail.part(0..<min(detail.count, 512)))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(try Cause(from: &reader), try reader.bytes(limit: 512))
    }
}
