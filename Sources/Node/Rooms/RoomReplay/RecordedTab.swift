import MeshCore
import MeshRoom
import MeshTab
import Synchronization

/// A tab as a node of a simulation that replays its recording.
///
/// Each item of the host is one input, so that a message of a peer is an arrival. The session takes a recorded step
/// with the last of its items. Unlike other machines it is not a value: copies share the session, which is noncopyable.
struct RecordedTab: StateMachine {
    typealias Command = CBOR
    typealias Output = CBOR

    /// A message of a data channel.
    struct Message: NetworkMessage {
        let connection: Int64
        let bytes: Bytes
        /// Whether it is a later piece of a frame, which does not name the frame's kind.
        let isContinuation: Bool

        var byteCount: Int { bytes.count }

        func digest(into digest: inout Digest) { digest.mix(bytes) }

        /// The checksum tells messages of one kind and size apart in a trace.
        var description: String {
            "\(label) \(bytes.count) bytes #\(hexadecimal(UInt64(Checksum.crc32c(bytes.storage))).suffix(4))"
        }

        private var label: String {
            guard let tag = bytes.slice.first.flatMap({ Room.MessageTag(rawValue: $0) }) else { return "unknown" }
            guard tag == .piece || tag == .lastPiece else { return "\(tag)" }
            guard !isContinuation, bytes.count > 1, let kind = Room.Frame.Kind(rawValue: bytes[1]) else {
                return "piece"
            }
            return kind == .custom ? "channel" : "\(kind)"
        }
    }

    /// The input of a step without items.
    struct Timer: Hashable, Traceable {
        func digest(into digest: inout Digest) {}

        var description: String { "deadline" }
    }

    private struct Connection {
        let peer: NodeID
        var isSendingFrame: Bool = false
        var isReceivingFrame: Bool = false
    }

    private final class SharedSession<Services: TabServices>: Sendable {
        private let session: Mutex<Tab.Session<Services>> = Mutex(Tab.Session())

        @Sendable func step(_ input: [UInt8]) -> (output: [UInt8], hashes: SortedMap<Bytes, UInt64>) {
            session.withLock { ($0.step(input), $0.channelHashes()) }
        }
    }

    private let steps: [TabRecording.Step]
    private let stepSession: @Sendable ([UInt8]) -> (output: [UInt8], hashes: SortedMap<Bytes, UInt64>)
    private let defect: RoomReplay.Defect?
    private var items: [CBOR] = []
    private var connections: [Int64: Connection] = [:]
    /// The number of steps that the session has taken.
    private(set) var stepCount: Int = 0
    /// Whether the output of the last step was another than in the tab.
    private(set) var hasDiverged: Bool = false
    /// See ``Tab/Session/channelHashes()``.
    private(set) var channelHashes: SortedMap<Bytes, UInt64> = SortedMap()

    init(_ recording: TabRecording, defect: RoomReplay.Defect? = nil) {
        (steps, self.defect) = (recording.steps, defect)
        stepSession =
            recording.hasServices ? SharedSession<Tab.AllServices>().step : SharedSession<Tab.NoServices>().step
    }

    /// Whether the last input has completed a step of the session.
    var isBetweenSteps: Bool { items.isEmpty }

    /// The input that the recording has next; `nil` at its end.
    var nextInput: Input<RecordedTab>? {
        guard stepCount < steps.count else { return nil }
        guard let item = steps[stepCount].items.dropFirst(items.count).first else { return .timer(Timer()) }
        if item.name == "committed" { return .persisted(Ticket(0)) }
        return arrival(in: item).map { .receive($0.message, from: $0.sender) } ?? .command(item)
    }

    /// The messages that the next step receives.
    var nextArrivals: [(message: Message, sender: NodeID)] {
        stepCount < steps.count ? steps[stepCount].items.compactMap { arrival(in: $0) } : []
    }

    private func arrival(in item: CBOR) -> (message: Message, sender: NodeID)? {
        guard item.name == "rtc.received", case let number = item.itemNumber, let connection = connections[number],
            let bytes = item[at: 2].content
        else { return nil }
        return (Message(connection: number, bytes: bytes, isContinuation: connection.isReceivingFrame), connection.peer)
    }

    mutating func step(_ input: consuming Input<RecordedTab>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .command(let item):
            if item.name == "rtc.closed" { connections[item.itemNumber] = nil }
            items.append(item)
        case .receive(let message, _):
            if let isOpen = Self.leavesFrameOpen(message.bytes) {
                connections[message.connection]?.isReceivingFrame = isOpen
            }
            items.append(.item("rtc.received", [.integer(message.connection), .bytes(message.bytes)]))
        case .persisted: items.append(.item("committed", []))
        case .timer, .restarted: break
        }
        guard stepCount < steps.count, case let step = steps[stepCount], items.count == step.items.count else { return }
        let batch = CBOR.list([.integer(now.nanoseconds / 1_000), .integer(step.elapsed), .list(items)])
        let (output, hashes) = stepSession(batch.encoding)
        (items, channelHashes) = ([], hashes)
        stepCount += 1
        hasDiverged = Checksum.crc32c(output) != step.checksum
        let outputs = CBOR(decoding: Bytes(output))?[at: 1].elements ?? []
        for item in defect?(outputs) ?? outputs { emit(item, into: &outbox) }
    }

    private mutating func emit(_ item: CBOR, into outbox: inout Effects) {
        let (name, number) = (item.name, item.itemNumber)
        if name == "rtc.create" { connections[number] = item[at: 2].node.map { Connection(peer: $0) } }
        if name == "rtc.close" { connections[number] = nil }
        guard name == "rtc.send", let connection = connections[number], let bytes = item[at: 2].content else {
            return outbox.output(item)
        }
        if let isOpen = Self.leavesFrameOpen(bytes) { connections[number]?.isSendingFrame = isOpen }
        let message = Message(connection: number, bytes: bytes, isContinuation: connection.isSendingFrame)
        outbox.send(message, to: connection.peer)
    }

    /// Returns whether more pieces of the frame follow; `nil` for a message that is not a piece.
    private static func leavesFrameOpen(_ message: Bytes) -> Bool? {
        let tag = message.slice.first.flatMap { Room.MessageTag(rawValue: $0) }
        return tag == .piece ? true : tag == .lastPiece ? false : nil
    }
}
