extension Channel {
    /// Information and questions for the embedding program.
    public enum Output: Traceable, Listed {
        /// Asks for this node's signature of a mark; the answer is ``Command/signed(_:_:)``.
        ///
        /// Sign the name of the channel with it, so that nobody can move a batch to another channel.
        case sign(Mark)
        /// Asks whether signatures are genuine; the answer is ``Command/judged(ticket:_:)``.
        case judge(ticket: UInt64, [Claim])
        /// A batch changed the contents.
        case applied(Batch)
        /// An append is durable here and at this number of other members.
        case held(id: UInt64, Mark, by: Int)
        /// An append had no effect.
        case refused(id: UInt64, Refusal)
        /// An author signed two batches with one number; both count.
        case forked(author: NodeID, number: UInt64)
        /// Something from a peer was not taken.
        case ignored(Ignored, from: NodeID)
        /// The state of a peer has brought batches that were forgotten there; any stream may have changed.
        case recalled
        /// A member is here, for the first time, again or with other words.
        case appeared(Presence)
        /// A member gives no more signs of life.
        case disappeared(NodeID)

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .sign(let mark): sink.tag(0, mark)
            case .judge(let ticket, let claims): sink.tag(1, ticket, claims)
            case .applied(let batch): sink.tag(2, batch)
            case .held(let id, let mark, let count): sink.tag(3, id, mark, count)
            case .refused(let id, let reason): sink.tag(4, id, reason)
            case .forked(let author, let number): sink.tag(5, author, number)
            case .ignored(let reason, let peer): sink.tag(6, reason, peer)
            case .recalled: sink.tag(7)
            case .appeared(let presence): sink.tag(8, presence)
            case .disappeared(let node): sink.tag(9, node)
            }
        }

        public var description: String {
            switch self {
            case .sign(let mark): "sign \(mark)"
            case .judge(let ticket, let claims): "judge #\(ticket) of \(claims.count)"
            case .applied(let batch): "applied \(batch)"
            case .held(let id, _, let count): "#\(id) is durable" + (count > 0 ? ", also at \(count) others" : "")
            case .refused(let id, let reason): "#\(id) refused: \(reason)"
            case .forked(let author, let number): "\(author) forked at \(number)"
            case .recalled: "recalled what others had forgotten"
            case .appeared(let presence): "\(presence) is here"
            case .disappeared(let node): "\(node) is gone"
            case .ignored(let reason, let peer): "ignored from \(peer): \(reason)"
            }
        }
    }

    /// A signature to be judged.
    public struct Claim: Hashable, Sendable, Listed {
        public let author: NodeID
        public let mark: Mark
        public let signature: Bytes

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(author, mark, signature) }
    }

    /// Why an append had no effect.
    public enum Refusal: UInt8, Tagged, CustomStringConvertible {
        /// An index or a range is outside its text or list, or an addition is empty.
        case noSuchPlace
        /// The edits do not fit a message; append them one after the other.
        case tooLarge
        /// The node is no member of the channel.
        case notMember
        /// Too many appends wait for signatures or for other holders; try again when some are reported.
        case crowded
        /// A view stands in more than 8 maps.
        case tooDeep

        public var description: String {
            switch self {
            case .noSuchPlace: "an edit names a place that does not exist"
            case .tooLarge: "the edits are larger than a message"
            case .notMember: "this node is no member of the channel"
            case .crowded: "too many appends wait for other members; try again later, or wait for none"
            case .tooDeep: "a view stands in more than 8 maps; join some of their keys"
            }
        }
    }

    /// Why something from a peer was not taken.
    public enum Ignored: UInt8, Tagged, CustomStringConvertible {
        /// The signature is not that of the author.
        case forged
        /// The author is no member of the channel.
        case stranger
        /// The batch does not continue its author's numbers, or is too large.
        case malformed
        /// Too many batches of its author wait for others; it will be offered again.
        case crowded
        /// A state is damaged, its signatures do not fit, or it lacks a value that counts.
        case unproven
        /// A state builds on one that nothing proves, see ``Node/hasUnprovenState``.
        case inherited

        public var description: String {
            switch self {
            case .forged: "a forged signature"
            case .stranger: "an author who is no member"
            case .malformed: "a malformed batch"
            case .crowded: "too much waits for missing batches"
            case .unproven: "a state that its signatures do not prove"
            case .inherited: "a state of an earlier build, which nothing proves"
            }
        }
    }
}
