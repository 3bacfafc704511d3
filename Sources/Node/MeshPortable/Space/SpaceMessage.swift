import MeshCore

/// A message of the ``SpaceBudget``, which shares the frames of channel envelopes; earlier releases ignore it.
package enum SpaceMessage: Equatable, Sendable {
    /// Asks for a report, after the sender has written this many bytes in all.
    case question(written: Int64)
    /// The bytes of new data that the sender can take, and the number in the question, or else 0.
    case report(room: Int64, measured: Int64)

    private static var marker: UInt8 { UInt8(ascii: "F") }

    package var content: [UInt8] {
        let numbers: [Int64] =
            switch self {
            case .question(let written): [1, written]
            case .report(let room, let measured): [2, measured, room]
            }
        var writer: WireWriter = WireWriter(appendingTo: [Self.marker])
        for number in numbers { writer.number(UInt64(clamping: number)) }
        return writer.take()
    }

    /// Returns `nil` for any other content.
    package init?(_ content: [UInt8]) {
        guard content.first == Self.marker else { return nil }
        var reader: WireReader = WireReader(Array(content.dropFirst()))
        guard let kind: UInt64 = try? reader.number(), let written: UInt64 = try? reader.number() else { return nil }
        if kind == 1 {
            self = .question(written: Int64(clamping: written))
        } else if kind == 2, let room: UInt64 = try? reader.number() {
            self = .report(room: Int64(clamping: room), measured: Int64(clamping: written))
        } else {
            return nil
        }
    }
}
