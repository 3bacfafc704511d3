import Glibc
public import MeshCore
import Synchronization

/// An in-memory network between the nodes of one process, for tests and for applications that contain a whole mesh.
///
/// Messages are lost only if more than ``inboxLimit`` are queued for a node, or if links are cut on purpose.
public final class InProcessNetwork: Sendable {
    /// The maximum number of messages queued for a node, 65,536.
    public static let inboxLimit = 65_536

    private let inboxes = Mutex<[NodeID: Inbox]>([:])
    /// The keys of the nodes that have ever joined with one.
    fileprivate let keys: Mutex<Set<PublicKey>> = Mutex([])
    private let cuts = Mutex<Set<NodeID>>([])

    public init() {}

    /// Cuts a node off from all others, or reconnects it.
    public func setCut(_ isCut: Bool, of node: NodeID) {
        cuts.withLock { if isCut { _ = $0.insert(node) } else { _ = $0.remove(node) } }
    }

    fileprivate func join(_ id: NodeID) -> Inbox? {
        let inbox = Inbox()
        let others: [NodeID: Inbox]? = inboxes.withLock { inboxes in
            guard inboxes[id] == nil else { return nil }
            defer { inboxes[id] = inbox }
            return inboxes
        }
        guard let others else { return nil }
        for (other, theirs) in others {
            theirs.put(.connected(id))
            inbox.put(.connected(other))
        }
        return inbox
    }

    fileprivate func leave(_ id: NodeID) {
        let others = inboxes.withLock { inboxes in
            inboxes[id] = nil
            return inboxes
        }
        for theirs in others.values { theirs.put(.disconnected(id, reason: "it has stopped")) }
    }

    fileprivate func deliver(_ message: MeshNode.Message, from: NodeID, to: NodeID) {
        let isCut = cuts.withLock { !$0.isEmpty && ($0.contains(from) || $0.contains(to)) }
        guard !isCut else { return }
        inboxes.withLock { $0[to] }?.put(.received(message, from: from))
    }

    fileprivate func deliver(own content: [UInt8], from: NodeID, to: NodeID) {
        let isCut = cuts.withLock { !$0.isEmpty && ($0.contains(from) || $0.contains(to)) }
        guard !isCut else { return }
        inboxes.withLock { $0[to] }?.put(own: content, from: from)
    }
}

private final class Inbox: Sendable {
    let wakeup = Wakeup()
    private let events = Mutex<[TransportEvent]>([])
    private let customMessages = Mutex<[(content: [UInt8], from: NodeID)]>([])

    func put(own content: [UInt8], from peer: NodeID) {
        customMessages.withLock { messages in
            guard messages.count < InProcessNetwork.inboxLimit else { return }
            messages.append((content, peer))
            if messages.count == 1 { wakeup.signal() }
        }
    }

    func takeCustom() -> [(content: [UInt8], from: NodeID)] {
        customMessages.withLock { messages in
            defer { messages = [] }
            return messages
        }
    }

    func put(_ event: TransportEvent) {
        events.withLock { events in
            guard events.count < InProcessNetwork.inboxLimit else { return }
            events.append(event)
            if events.count == 1 { wakeup.signal() }
        }
    }

    func take(_ taken: inout [TransportEvent]) {
        events.withLock { events in
            if taken.isEmpty { swap(&events, &taken) } else { taken += events }
            events.removeAll(keepingCapacity: true)
        }
    }
}

/// The transport of one node in an ``InProcessNetwork``.
public struct InProcessTransport: Transport, ~Copyable {
    private let network: InProcessNetwork
    private let id: NodeID
    private let inbox: Inbox

    /// Connects a node.
    ///
    /// - Throws: If another node of the process has this id.
    public init(_ network: InProcessNetwork, _ id: NodeID) throws(MeshError) {
        guard let inbox = network.join(id) else {
            throw .configuration("\(id) is in this network already; stop it first")
        }
        self.network = network
        self.id = id
        self.inbox = inbox
    }

    /// Connects a node that has an identity, and tells the other nodes its key.
    ///
    /// - Throws: If another node of the process has this id.
    public init(_ network: InProcessNetwork, key: PublicKey) throws(MeshError) {
        network.keys.withLock { _ = $0.insert(key) }
        try self.init(network, key.id)
    }

    deinit { network.leave(id) }

    /// Interrupts a wait from any thread.
    public var alarm: Wakeup { inbox.wakeup }

    /// The keys of the other nodes.
    public var overview: TransportOverview {
        TransportOverview(keys: network.keys.withLock { Array($0) }.filter { [id] in $0.id != id })
    }

    /// Puts a message into a peer's inbox.
    public mutating func send(_ message: MeshNode.Message, to peer: NodeID) {
        network.deliver(message, from: id, to: peer)
    }

    /// Puts a message of a custom protocol into a peer's inbox.
    public mutating func send(own content: [UInt8], to peer: NodeID) {
        network.deliver(own: content, from: id, to: peer)
    }

    /// Removes and returns the received messages of a custom protocol.
    public mutating func takeOwnMessages() -> [(content: [UInt8], from: NodeID)] { inbox.takeCustom() }

    /// Waits for messages.
    public mutating func wait(until deadline: Instant?, into events: inout [TransportEvent]) {
        inbox.wakeup.wait(until: deadline)
        inbox.take(&events)
    }
}
