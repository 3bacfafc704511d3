/// Decides which reads and writes are short, and which connections break.
///
/// The shares make each fault frequent within a second of traffic, and still let programs make progress.
struct TransferFaultInjector {
    /// The pause between two pieces of a short read, which is ample for a waiting program to read the first alone.
    static let pieceDelay: Int = 50 * Time.microsecond

    var active: [TransferFault] = []
    /// The faults that have had an effect, in the order of the first.
    private(set) var effective: [TransferFault] = []
    private var random: RandomStream

    init(seed: UInt64) { random = RandomStream(seed: seed, purpose: 5) }

    /// How many of these bytes a socket transfers at once.
    mutating func socketCount(of count: Int) -> Int { shorten(count, onceIn: 2) }

    /// How many of these bytes a write to a file takes.
    mutating func fileCount(of count: Int) -> Int { shorten(count, onceIn: 10) }

    /// Whether a packet that arrives resets its connection instead.
    mutating func breaksConnection(of packet: Packet) -> Bool {
        packet.kind == .data && HostAddress.isNode(packet.source.address)
            && packet.source.address != packet.destination.address && hits(.reset, onceIn: 10)
    }

    private mutating func shorten(_ count: Int, onceIn rarity: Int) -> Int {
        count > 1 && hits(.short, onceIn: rarity) ? 1 + random.number(below: count - 1) : count
    }

    private mutating func hits(_ fault: TransferFault, onceIn rarity: Int) -> Bool {
        guard active.contains(fault), random.number(below: rarity) == 0 else { return false }
        if !effective.contains(fault) { effective.append(fault) }
        return true
    }
}
