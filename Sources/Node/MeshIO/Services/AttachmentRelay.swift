package import MeshCore
import MeshCryptography
import Synchronization

/// Passes messages between the programs that have attached a database with one writer to the nodes of a cluster.
///
/// It stores nothing and may lose any message, so the pages of a large database take no room in a node.
package final class AttachmentRelay: AnyService {
    package typealias Delivery = (content: [UInt8], sender: NodeID)

    static let tag: UInt8 = UInt8(ascii: "A")
    package static let nameLimit: Int = 255
    /// The most bytes in a message; twice what an attachment sends.
    package static let byteLimit: Int = 128 << 10
    /// How many messages wait for a program that does not read; several times what its peers send unasked.
    private static let queueLimit: Int = 256

    private struct Listener {
        let name: [UInt8]
        let queue: AsyncStream<Delivery>.Continuation
    }

    private struct State {
        var members: [NodeID] = []
        var listeners: [UInt64: Listener] = [:]
        var lastNumber: UInt64 = 0
    }

    private let id: NodeID
    private let post: @Sendable ([ChannelEnvelope]) -> Void
    private let state: Mutex<State> = Mutex(State())

    init(of id: NodeID, post: @escaping @Sendable ([ChannelEnvelope]) -> Void) {
        self.id = id
        self.post = post
    }

    /// Returns the messages for a database, until the node stops.
    package func messages(for name: [UInt8]) -> AsyncStream<Delivery> {
        let (stream, queue) = AsyncStream.makeStream(
            of: Delivery.self, bufferingPolicy: .bufferingNewest(Self.queueLimit))
        let number: UInt64 = state.withLock { state in
            state.lastNumber += 1
            state.listeners[state.lastNumber] = Listener(name: name, queue: queue)
            return state.lastNumber
        }
        queue.onTermination = { [self] _ in state.withLock { $0.listeners[number] = nil } }
        return stream
    }

    /// Sends a message to one member, or to all; this node is one of them.
    package func send(_ content: [UInt8], for name: [UInt8], to node: NodeID?) {
        invariant(name.count <= Self.nameLimit, "the length of a name fits a byte")
        let frame: [UInt8] = [ServiceHost.frameMarker, Self.tag, UInt8(name.count)] + name + content
        let peers: [NodeID] = state.withLock { $0.members }.filter { $0 != id && $0 == node ?? $0 }
        if !peers.isEmpty { post(peers.map { ChannelEnvelope(frame, $0) }) }
        if node ?? id == id { receive(frame, from: id) }
    }

    var spansClusters: Bool { false }

    func start() {}

    func receive(_ frame: [UInt8], from peer: NodeID) {
        guard frame.count >= 3, case let end = 3 + Int(frame[2]), frame.count >= end else { return }
        let listeners: [Listener] = state.withLock { state in
            peer == id || state.members.contains(peer) ? Array(state.listeners.values) : []
        }
        for listener in listeners where listener.name[...] == frame[3..<end] {
            listener.queue.yield((Array(frame[end...]), peer))
        }
    }

    func update(members: [KeyedNode]) { state.withLock { $0.members = members.map(\.node) } }

    func close() { for listener in state.withLock({ Array($0.listeners.values) }) { listener.queue.finish() } }
}
