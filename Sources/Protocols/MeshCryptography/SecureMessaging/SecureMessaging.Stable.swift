package import MeshCore

extension SecureMessaging {
    /// The stamps of the delivered messages, which are durable so that a restart does not admit replays.
    package struct Stable: StableState {
        /// The number of stamps kept for each sender; once there are so many, older messages count as stale.
        package static var stampLimit: Int { 1_024 }

        /// The newest stamps of each sender, in ascending order.
        private var stamps: SortedMap<PeerKey, [Stamp]> = SortedMap()

        /// A change of the stamps.
        package enum Record: Hashable, Traceable, FieldListable, WireCodable {
            case delivered(PeerKey, Stamp)
            /// Records were lost, so messages younger than ``SecureMessaging/maximumAge`` may be delivered again.
            case lost

            package static var kinds: [StaticString] { ["delivered", "lost"] }

            package func list<Sink: FieldSink>(into sink: inout Sink) {
                switch self {
                case .delivered(let sender, let stamp): sink.tag(0, sender, stamp)
                case .lost: sink.tag(1)
                }
            }

            package init(from reader: inout WireReader) throws(WireError) {
                switch try reader.byte() {
                case 0: self = .delivered(try PeerKey(from: &reader), try Stamp(from: &reader))
                case 1: self = .lost
                case let tag: throw .unknownTag(UInt64(tag))
                }
            }
        }

        package init() {}

        package static var amnesia: Record? { .lost }

        package var records: [Record] {
            var records: [Record] = []
            for (sender, stamps) in stamps { records += stamps.map { .delivered(sender, $0) } }
            return records
        }

        package mutating func apply(_ record: consuming Record) {
            guard case .delivered(let sender, let stamp) = record else { return }
            var known = stamps.removeValue(forKey: sender) ?? []
            known.insert(stamp, at: (known.lastIndex { $0 < stamp } ?? -1) + 1)
            if known.count > Self.stampLimit { known.removeFirst() }
            stamps[sender] = known
        }

        /// Returns why a message must not be delivered; `nil` if it is new.
        func objection(to stamp: Stamp, of sender: PeerKey) -> Failure? {
            #if MUTANTS
            if Mutant.messageReplayAccepted.isEnabled { return nil }
            #endif
            let known = stamps[sender] ?? []
            guard let previous = known.last(where: { $0 <= stamp }) else {
                return known.count >= Self.stampLimit ? .stale : nil
            }
            return previous == stamp ? .replayed : nil
        }
    }
}
