/// An `epoll` set of this process.
struct EventSet {
    enum Change: Int {
        case add = 1
        case remove, modify
    }

    /// The bytes of an `epoll_event`: four of events, and eight of the caller's key.
    static let eventSize: Int = 12
    static let edgeTriggered: Int = 1 << 31
    private static let batchSize: Int = 256

    let descriptor: Descriptor
    private let buffer: Buffer = Buffer(count: eventSize * batchSize)

    init() throws(SetupError) {
        guard let descriptor = Descriptor(system(.epoll_create1, OpenFlag.closeOnExec)) else {
            throw SetupError(text: "too many open files")
        }
        self.descriptor = descriptor
    }

    @discardableResult
    func control(_ change: Change, _ number: Int, events: Int = 0, key: Int = 0) -> Bool {
        system(.epoll_ctl, descriptor, change.rawValue, number, [UInt8](events, size: 4) + [UInt8](key, size: 8)) == 0
    }

    /// Returns some of the entries that are ready, without waiting.
    func takeReady() -> [(key: Int, events: Int)] {
        let bytes: [UInt8] = buffer.prefix(Self.eventSize * system(.epoll_wait, descriptor, buffer, Self.batchSize, 0))
        return stride(from: 0, to: bytes.count, by: Self.eventSize).map {
            (bytes.field(at: $0 + 4), bytes.field(at: $0, size: 4))
        }
    }
}
