package import MeshCore
import MeshCryptography
import MeshRoom
import MeshSignalling
import MeshTab

/// The contents of a file that a ``Tab/Recording`` has written: one incarnation of a tab, from its start.
package struct TabRecording: Sendable {
    /// One input of the session, with the checksum of its output.
    struct Step: Sendable {
        let wall: Instant
        /// The tab's monotonic clock, in microseconds.
        let elapsed: Int64
        let items: [CBOR]
        let checksum: UInt32
    }

    /// Why the rest of a file cannot be read; steps are counted from 1.
    package enum Damage: Equatable, Sendable {
        case truncated(step: Int)
        case malformed(step: Int)
    }

    let hasServices: Bool
    let steps: [Step]
    package let damage: Damage?
    /// The options of the item that starts the tab.
    private let options: CBOR

    /// The microseconds that a session accepts on either clock.
    static var clockLimit: Int64 { 1 << 52 }

    /// Returns `nil` unless the bytes are a tab's recording of this version.
    package init?(_ bytes: Bytes) {
        let signature = Tab.Recording.signature
        guard bytes.hasPrefix(signature), bytes.count > signature.count, bytes[signature.count] <= 1 else { return nil }
        var reader = WireReader(bytes.part(signature.count + 1..<bytes.count))
        var (steps, damage) = ([Step](), Damage?.none)
        while reader.remaining > 0, damage == nil {
            if let input = try? reader.bytes(limit: .max), let checksum = try? reader.fixed32() {
                let step = CBOR(decoding: input).flatMap { Self.step($0, checksum: checksum) }
                if let step { steps.append(step) } else { damage = .malformed(step: steps.count + 1) }
            } else {
                damage = .truncated(step: steps.count + 1)
            }
        }
        (self.hasServices, self.steps, self.damage) = (bytes[signature.count] == 1, steps, damage)
        options = steps.first?.items.first { $0[at: 0].isWord("start") }?[at: 1] ?? .null
    }

    private static func step(_ batch: CBOR, checksum: UInt32) -> Step? {
        guard case .integer(let wall) = batch[at: 0], case .integer(let elapsed) = batch[at: 1] else { return nil }
        // A reply that holds the recording so far is not part of it.
        let items = batch[at: 2].elements.filter { !$0[at: 0].isWord("call") || !$0[at: 2].isWord("recording") }
        // The session refuses a clock that is out of range, also after it has been clamped.
        let time = Instant(nanoseconds: min(max(wall, -1), clockLimit) * 1_000)
        return Step(wall: time, elapsed: min(max(elapsed, -1), clockLimit), items: items, checksum: checksum)
    }

    package var stepCount: Int { steps.count }

    /// The tab's id; 0 if the start has been damaged.
    package var node: NodeID { Self.key(options["key"]).map { Room.id(of: $0) } ?? NodeID(0) }

    private var link: RoomLink? { options["link"].content.flatMap { try? RoomLink(parsing: $0) } }

    var room: Bytes? { link?.room }

    /// The key with which every pass of the room begins.
    var issuer: PeerKey? {
        guard let link, let secretKey = Self.key(options["secretKey"]) else { return nil }
        return (try? Room.Pass(link: link, secretKey: secretKey))?.issuer
    }

    static func key(_ value: CBOR) -> PeerKey? { value.content.flatMap { PeerKey(bytes: $0.storage) } }
}

extension CBOR {
    /// The name of an item.
    var name: Bytes { self[at: 0].content ?? Bytes() }

    /// The number of a connection, a call or a request, which follows the name of an item.
    var itemNumber: Int64 { if case .integer(let number) = self[at: 1] { number } else { 0 } }

    /// The node that a text such as `n7` names.
    var node: NodeID? {
        content.flatMap { UInt64(String(decoding: $0.slice.dropFirst(), as: UTF8.self)) }.map { NodeID($0) }
    }

    /// The value of an item that is this event.
    func value(ofEvent event: StaticString) -> CBOR? {
        self[at: 0].isWord("event") && self[at: 1].isWord(event) ? self[at: 2] : nil
    }
}
