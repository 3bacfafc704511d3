extension Channel {
    /// The settings of a channel's nodes.
    ///
    /// All members must use the same limits.
    public struct Settings: Hashable, Sendable, CheckedSettings, FieldCodable {
        /// The number of random members that news is pushed to; 3.
        ///
        /// In a group of at most one more, the author reaches all of them itself and nobody passes news on.
        public var fanout = 3

        /// The time between two comparisons with a random member; 1 s.
        public var interval = Interval.seconds(1)

        /// The time from the first change to the receipt for it; 50 ms.
        ///
        /// An append that waits for other holders takes this much longer. One receipt covers everything up to it.
        public var receipt = Interval.milliseconds(50)

        /// The most bytes of one message on the wire, including its frame and an envelope of 11 bytes; 32 KiB.
        ///
        /// Edits that do not fit are refused.
        public var maxMessageBytes = 32 << 10

        /// The size of the batches that every member holds at which they become a state and are forgotten; 64 KiB.
        ///
        /// It is at least the size of the state, so that forgetting costs no more than writing batches.
        public var maxHeldBytes = 64 << 10

        /// The most batches of an author that wait for others; 16,384.
        ///
        /// A member who names batches that nobody has fills its own share and no more; its earliest ones stay. As many
        /// own appends may wait for other holders.
        public var maxWaiting = 16_384

        /// The time after which a member that answers nothing no longer delays forgetting; 1 day.
        ///
        /// When it comes back it gets the state of the others, and adds what it has done alone. All members should use
        /// the same.
        public var silence = Interval.seconds(86_400)

        /// The time between two signs of life of a program that has appeared; 3 s.
        ///
        /// Without one for five times as long, a member counts as gone.
        public var presence = Interval.seconds(3)

        public init() {}

        public static var blank: Settings { Settings() }

        /// Refuses settings that cannot work.
        public func check() throws(SettingsError) {
            guard fanout >= 1, fanout <= 64 else { throw .fanout(fanout) }
            guard interval > .zero else { throw .interval(interval) }
            guard receipt >= .zero else { throw .receipt(receipt) }
            guard maxMessageBytes >= 4_096, maxMessageBytes <= Frame.byteLimit else {
                throw .messageLimit(maxMessageBytes)
            }
            guard maxHeldBytes >= 0 else { throw .held(maxHeldBytes) }
            guard maxWaiting >= 1 else { throw .waiting(maxWaiting) }
            guard silence > .zero else { throw .silence(silence) }
            guard presence > .zero else { throw .presence(presence) }
        }

        /// The limit of a message without its frame and envelope.
        var bodyLimit: Int { maxMessageBytes - Frame.overhead - 11 }

        var comparisonLimits: Reconciliation.Limits {
            Reconciliation.Limits(bodyLimit: bodyLimit, nameLimit: 32, maxSymbols: 65_536, key: .open)
        }

        public mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("fanout", &fanout)
            try fields.field("interval", &interval)
            try fields.field("receipt", &receipt)
            try fields.field("message-limit", &maxMessageBytes, .size)
            try fields.field("waiting", &maxWaiting)
            try fields.field("forget", &maxHeldBytes, .size)
            try fields.field("silence", &silence)
            try fields.field("presence", &presence)
            if let objection { fields.object(objection) }
        }
    }

    /// The reason to refuse settings, and the way out.
    public enum SettingsError: Error, Hashable, Sendable, CustomStringConvertible {
        /// The fanout is outside 1...64.
        case fanout(Int)
        /// The interval is not positive.
        case interval(Interval)
        /// The delay of receipts is negative.
        case receipt(Interval)
        /// The limit of messages is outside 4 KiB...4 MiB.
        case messageLimit(Int)
        /// The size of held batches is negative.
        case held(Int)
        /// No batch could wait.
        case waiting(Int)
        /// The time until a member counts as silent is not positive.
        case silence(Interval)
        /// The time between signs of life is not positive.
        case presence(Interval)

        public var description: String {
            switch self {
            case .fanout(let value): "a fanout of \(value) is not possible; choose 1 to 64, 3 is usual"
            case .interval(let value): "an interval of \(value) is not possible; choose more than 0, 1s is usual"
            case .receipt(let value): "receipts after \(value) are not possible; choose 0s or more, 50ms is usual"
            case .messageLimit(let value):
                "messages of up to \(value) bytes are not possible; choose 4096 to 4194304, 32768 is usual"
            case .held(let value): "\(value) held bytes are not possible; choose 0 or more, 65536 is usual"
            case .silence(let value): "a silence of \(value) is not possible; choose more than 0, 24h is usual"
            case .presence(let value): "signs of life every \(value) are not possible; choose more than 0, 3s is usual"
            case .waiting(let value): "\(value) waiting batches are not possible; choose 1 or more, 16384 is usual"
            }
        }
    }
}
