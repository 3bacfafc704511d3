package import MeshCore
package import MeshCryptography

extension DHT {
    /// Why a request failed.
    ///
    /// A failed write has no effect, except where a case says so.
    package enum Failure: Equatable, Error, FieldListable, CustomStringConvertible {
        /// The request is malformed, for this reason.
        case invalid(Bytes)
        /// Too few nodes answered in time.
        case timedOut(silent: [NodeID])
        /// The write was sent, but too few replicas confirmed it. It may still take effect.
        case unconfirmed(silent: [NodeID])
        /// A compare-and-swap found this sequence number instead; 0 if there is no value.
        case mismatch(sequence: UInt64)
        /// Other writers kept a compare-and-swap from starting until its timeout.
        case contended
        /// Too many replicas refused the write, because the origin has used its quota there.
        ///
        /// If `isPartial`, it was sent to other nodes, so it may still take effect.
        case quotaExceeded(isPartial: Bool)
        /// The key has a value, but no node that holds a copy answered.
        case unavailable(silent: [NodeID])
        /// The cryptography provider failed.
        case cryptography

        /// Whether the request certainly had no effect.
        package var isDefinite: Bool {
            switch self {
            case .unconfirmed, .quotaExceeded(isPartial: true): false
            case .invalid, .timedOut, .unavailable, .mismatch, .contended, .quotaExceeded, .cryptography: true
            }
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .invalid(let reason): sink.tag(0, reason)
            case .timedOut(let silent): sink.tag(1, silent)
            case .unconfirmed(let silent): sink.tag(2, silent)
            case .mismatch(let sequence): sink.tag(3, sequence)
            case .contended: sink.tag(4)
            case .quotaExceeded(let isPartial): sink.tag(5, isPartial)
            case .unavailable(let silent): sink.tag(7, silent)
            case .cryptography: sink.tag(6)
            }
        }

        package var description: String {
            switch self {
            case .invalid(let reason): reason.description
            case .timedOut: "timed out"
            case .unconfirmed: "unconfirmed"
            case .mismatch(let sequence): "mismatch \(sequence)"
            case .contended: "contended"
            case .unavailable: "unavailable"
            case .quotaExceeded: "quota exceeded"
            case .cryptography: "cryptography failed"
            }
        }
    }

    /// A node's answer to a query.
    package struct Response: Equatable, FieldListable {
        package var node: NodeID
        /// The answer; `nil` if the node declined.
        package var value: Bytes?

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(node, value) }
    }

    /// How a request ended.
    package indirect enum Outcome: Equatable, Traceable, FieldListable {
        /// The write is durable on these replicas, or a concurrent write that replaces it is.
        case stored(Record, replicas: [NodeID])
        /// The newest record, which has a value.
        case found(Record)
        /// A majority answered and the key has no value; these nodes near the key did not answer.
        case missing(silent: [NodeID])
        /// The closest responsive nodes in order, and the number of consecutive round trips that found them.
        case closest([NodeID], rounds: Int)
        case gathered([Response], silent: [NodeID])
        case failed(Failure)

        package static var kinds: [StaticString] { ["stored", "found", "missing", "closest", "gathered", "failed"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .stored(let record, let replicas): sink.tag(0, record, replicas)
            case .found(let record): sink.tag(1, record)
            case .missing(let silent): sink.tag(2, silent)
            case .closest(let nodes, let rounds): sink.tag(3, nodes, rounds)
            case .gathered(let responses, let silent): sink.tag(4, responses, silent)
            case .failed(let failure): sink.tag(5, failure)
            }
        }
    }

    /// A query that the application must answer with ``Command/respond(question:_:)``.
    package struct Question: Sendable, FieldListable {
        package var id: UInt64
        package var asker: NodeID
        package var topic: Bytes
        package var payload: Bytes

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(id, asker, topic, payload) }
    }

    /// What a node tells its application and its cryptography provider.
    package indirect enum Output: Traceable, FieldListable {
        case done(id: UInt64, Outcome)
        /// The state of a watched key: a record, whose value is `nil` after a deletion or expiry, or `nil` if the key
        /// has no record when the watch starts.
        case changed(watch: UInt64, Record?)
        /// A watch cannot read its key, or is malformed. It keeps trying, and reports the state again when it can.
        case interrupted(watch: UInt64, Failure)
        case asked(Question)
        case cryptography(Cryptography.Request)

        package static var kinds: [StaticString] { ["done", "changed", "asked", "cryptography", "interrupted"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .done(let id, let outcome): sink.tag(0, id, outcome)
            case .changed(let watch, let record): sink.tag(1, watch, record)
            case .asked(let question): sink.tag(2, question)
            case .cryptography(let request): sink.tag(3, request)
            case .interrupted(let watch, let failure): sink.tag(4, watch, failure)
            }
        }
    }
}
