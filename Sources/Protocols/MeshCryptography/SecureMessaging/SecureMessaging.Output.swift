package import MeshCore

extension SecureMessaging {
    /// The results of commands, and requests to the driver.
    package enum Output: Hashable, Traceable, FieldListable {
        case cryptography(Cryptography.Request)
        /// The envelope for each recipient in their order, or the one envelope of a broadcast.
        case prepared(UInt64, Stamp, envelopes: [Bytes])
        /// The recipients that accepted a message, and those that dropped it because of its time.
        case receipts(UInt64, accepted: [NodeID], stale: [NodeID])
        /// An authentic message arrived for the first time.
        case delivered(UInt64, Statement)
        /// An authentic receipt arrived.
        case noted(UInt64)
        /// Nothing was prepared or delivered; the node is the one that the reason concerns, if any.
        case failed(UInt64, Failure, NodeID?)
        /// A receipt that the driver must send.
        case transmit(Bytes, to: NodeID)

        package static var kinds: [StaticString] {
            ["cryptography", "prepared", "receipts", "delivered", "noted", "failed", "transmit"]
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .cryptography(let request): sink.tag(0, request)
            case .prepared(let request, let stamp, let envelopes): sink.tag(1, request, stamp, envelopes)
            case .receipts(let request, let accepted, let stale): sink.tag(2, request, accepted, stale)
            case .delivered(let request, let statement): sink.tag(3, request, statement)
            case .noted(let request): sink.tag(4, request)
            case .failed(let request, let failure, let node): sink.tag(5, request, failure, node)
            case .transmit(let envelope, let node): sink.tag(6, envelope, node)
            }
        }
    }

    /// Why a message was not prepared or not delivered.
    package enum Failure: UInt8, Tagged, CustomStringConvertible {
        /// A sealed message has no recipient, a recipient is repeated, or there are too many.
        case recipients
        case unknownNode
        case busy
        /// The provider could not sign, seal, open or verify.
        case provider
        case malformed
        /// The envelope was altered, or was made by or for another node.
        case notAuthentic
        case replayed
        case stale
        /// The wait for receipts ended before it was asked for.
        case expired

        package var description: String {
            switch self {
            case .recipients: "name 1 to \(recipientLimit) recipients, each of them once"
            case .unknownNode: "the node is not a trusted member"
            case .busy: "too many messages wait for their receipts"
            case .provider: "a cryptographic operation failed"
            case .malformed: "it is malformed"
            case .notAuthentic: "it was altered, or was made by or for another node"
            case .replayed: "it is a replay"
            case .stale: "it is too old, or dated in the future; check the clocks of both nodes"
            case .expired: "no receipt arrived in time"
            }
        }
    }
}
