import MeshCore

/// What a node tells its peers about itself, outside any protocol.
package enum PeerNotice: Equatable, Sendable {
    case broadcasts(BroadcastTally.Count)
    /// The voters have decided a history without blocks that the sender has executed.
    case diverged

    /// That of a service's frame, which builds without that service ignore.
    private static var prefix: [UInt8] { [UInt8(ascii: "S"), UInt8(ascii: "N")] }

    package var content: [UInt8] {
        var writer: WireWriter = WireWriter(appendingTo: Self.prefix)
        switch self {
        case .broadcasts(let count): for number in [0, count.run, count.total, count.last] { writer.number(number) }
        case .diverged: writer.number(UInt64(1))
        }
        return writer.take()
    }

    /// Returns `nil` for any other content.
    package init?(_ content: [UInt8]) {
        guard content.starts(with: Self.prefix) else { return nil }
        var reader: WireReader = WireReader(Array(content.dropFirst(Self.prefix.count)))
        var numbers: [UInt64] = []
        while numbers.count < 4, let number: UInt64 = try? reader.number() { numbers.append(number) }
        if numbers.first == 0, numbers.count == 4 {
            self = .broadcasts(BroadcastTally.Count(run: numbers[1], total: numbers[2], last: numbers[3]))
        } else if numbers.first == 1 {
            self = .diverged
        } else {
            return nil
        }
    }
}
