import CTracer
import MeshCore

/// The socket between `mesh` and the tracer of a host.
///
/// Both ends run the same executable, so messages have no version and their tags are trusted.
final class Channel {
    private let socket: Descriptor
    private let buffer: Buffer = Buffer(count: 1 << 16)

    init(_ socket: Descriptor) { self.socket = socket }

    func send(_ message: some WireCodable) {
        var writer = WireWriter()
        writer.fixed32(0)
        message.encode(into: &writer)
        var bytes = writer.take()
        bytes.setField(at: 0, size: 4, to: bytes.count)
        while !bytes.isEmpty {
            let count = system(.sendto, socket, bytes, min(bytes.count, buffer.count), MessageFlag.noSignal)
            guard count >= 0 || count == Errno.interrupted else { return }
            bytes.removeFirst(max(count, 0))
        }
    }

    func send(descriptor: Descriptor) { _ = descriptor.withWord { mesh_send_descriptor(socket.number, $0) } }
    func receiveDescriptor() -> Descriptor? { Descriptor(mesh_receive_descriptor(socket.number)) }

    /// Waits for a message; returns `nil` if the other end is gone.
    func receive<Message: WireCodable>() -> Message? {
        var bytes: [UInt8] = []
        // The socket keeps the bounds of each piece, so a read never includes a part of the next message.
        while bytes.count < max(bytes.field(at: 0, size: 4), 4) {
            let count = system(.read, socket, buffer, buffer.count)
            guard count > 0 || count == Errno.interrupted else { return nil }
            bytes += buffer.prefix(count)
        }
        var reader = WireReader(bytes)
        _ = try? reader.fixed32()
        return try? Message(from: &reader)
    }
}

extension WireWriter {
    mutating func integer(_ value: Int) { signed(Int64(value)) }
    mutating func text(_ text: String) { bytes(Bytes(text)) }

    mutating func optionalText(_ value: String?) {
        flag(value != nil)
        if let value { text(value) }
    }

    mutating func tag(_ tag: UInt8, _ value: Int) {
        byte(tag)
        integer(value)
    }

    mutating func tag(_ tag: UInt8, text value: String) {
        byte(tag)
        text(value)
    }

    mutating func items<Item>(_ items: [Item], _ write: (inout WireWriter, Item) -> Void) {
        integer(items.count)
        for item in items { write(&self, item) }
    }
}

extension WireReader {
    mutating func integer() throws(WireError) -> Int { Int(try signed()) }
    mutating func data() throws(WireError) -> [UInt8] { Array(try bytes(limit: .max).slice) }
    mutating func text() throws(WireError) -> String { try data().text }
    mutating func optionalText() throws(WireError) -> String? { try flag() ? text() : nil }

    mutating func choice<Choice: CaseIterable>() throws(WireError) -> Choice where Choice.AllCases == [Choice] {
        Choice.allCases[Int(try byte())]
    }

    mutating func integers() throws(WireError) -> [Int] {
        var values: [Int] = []
        for _ in 0..<(try integer()) { values.append(try integer()) }
        return values
    }

    mutating func texts() throws(WireError) -> [String] {
        var values: [String] = []
        for _ in 0..<(try integer()) { values.append(try text()) }
        return values
    }
}
