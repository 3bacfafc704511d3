import Dispatch
import Glibc
import MeshCore
import MeshCryptography
import MeshRoom
package import MeshWebRTC
import Synchronization

/// Connects a node's event loop and its transport to the ``RoomLoop``, which has a thread of its own.
///
/// The signatures and the traffic of guests therefore never delay the replicated log.
package final class RoomHost: Sendable {
    /// The number of peers to which a node in a room pushes a write, as tabs do.
    static let fanout: Int = 15
    /// The most bytes that wait in each direction; further frames are dropped, as the network may drop them.
    private static let queueLimit: Int = 64 << 20

    /// What the room's thread is told.
    enum Input: Sendable {
        case network(Room.Network.Input)
        case connection(UInt32, PeerConnection.Event)
        /// Replaces any unanswered offer to a peer with a new one.
        case connect(PeerKey)
        /// Starts a tunnel to a native node, with the socket whose other end the transport has.
        case tunnel(NodeID, socket: Int32)

        var byteCount: Int {
            switch self {
            case .network(.send(let frame, _)): frame.body.count + 64
            case .connection(_, .received(let bytes, _)): bytes.count + 64
            case _: 0
            }
        }
    }

    /// What the node's loop is told about guests; their messages hold only what their passes allow.
    enum Event: Sendable {
        case joined(Guest)
        case left(NodeID, reason: String)
        case message(MeshNode.Message, from: NodeID)
        /// The envelope of a channel message.
        case envelope([UInt8], from: NodeID)
        /// The tag of a service and its message, for a member of the cluster.
        case service([UInt8], to: NodeID, from: NodeID)
    }

    private struct State {
        var plan: Plan?
        /// Wakes the node's loop; `nil` while the node is not running.
        var alarm: Wakeup?
        var inputs: [Input] = []
        var inputBytes: Int = 0
        var events: [Event] = []
        var eventBytes: Int = 0
        var droppedCount: Int = 0
        var status: WebRTCRoom.Status = WebRTCRoom.Status()
        var servers: [ICEServer] = []
        /// The sockets of the tunnels that peers have started.
        var tunnels: [Int32] = []
        var hasNewsForTransport: Bool = false
    }

    /// What a node needs to enter its room.
    struct Plan: Sendable {
        let credentials: RoomCredentials
        let pass: Room.Pass
        let connections: PeerConnection.Settings
    }

    package let settings: WebRTCRoom.Settings
    let identity: Identity
    let wakeup: Wakeup = Wakeup()
    let signals: EventHub<WebRTCRoom.Signal> = EventHub(limit: 1_024)
    private let state: Mutex<State> = Mutex(State())
    private let queue: DispatchQueue = DispatchQueue(label: "mesh.room", qos: .userInitiated)

    init(_ settings: WebRTCRoom.Settings, _ identity: Identity) {
        self.settings = settings
        self.identity = identity
    }

    /// Checks the settings and loads the libraries, before each start.
    func prepare() throws(MeshError) {
        let credentials = try RoomCredentials(link: settings.link)
        let plan = Plan(
            credentials: credentials, pass: try credentials.makePass(for: identity.publicKey),
            connections: try settings.connectionSettings())
        state.withLock { $0.plan = plan }
    }

    // MARK: - Called on any thread

    /// Queues an input for the room's thread; returns `false` if the node is not running or the queue is full.
    @discardableResult
    func post(_ input: Input) -> Bool {
        let count: Int? = state.withLock { state in
            guard state.alarm != nil else { return nil }
            guard input.byteCount == 0 || state.inputBytes < Self.queueLimit else {
                state.droppedCount += 1
                return nil
            }
            state.inputBytes += input.byteCount
            state.inputs.append(input)
            return state.inputs.count
        }
        if count == 1 { wakeup.signal() }
        return count != nil
    }

    func send(_ frame: Room.Frame, to peer: NodeID) { post(.network(.send(frame, to: peer))) }

    var status: WebRTCRoom.Status {
        state.withLock { state in
            var status = state.status
            status.droppedFrames += state.droppedCount
            return status
        }
    }

    /// The configured servers and those of the hub.
    package var servers: [ICEServer] { state.withLock { $0.servers } }

    // MARK: - Called by the node's loop

    /// Enters the room.
    func open(for mesh: Mesh, waking alarm: Wakeup) {
        guard let plan = state.withLock({ $0.plan }) else { return }
        state.withLock { ($0.alarm, $0.servers) = (alarm, plan.connections.servers) }
        signals.reopen()
        queue.async { [self] in RoomLoop(self, plan, mesh).run() }
    }

    var hasEvents: Bool { state.withLock { !$0.events.isEmpty } }

    func takeEvents() -> [Event] {
        state.withLock { state in
            state.eventBytes = 0
            return exchange(&state.events, with: [])
        }
    }

    /// Says goodbye to the peers, and waits until the thread has ended.
    func close() {
        state.withLock { $0.alarm = nil }
        wakeup.signal()
        queue.sync {}
        for socket in state.withLock({ exchange(&$0, with: State()).tunnels }) { _ = Glibc.close(socket) }
        signals.end()
    }

    // MARK: - Called by the transport

    /// Removes and returns the sockets of new tunnels; `nil` if neither they nor the peers have changed.
    func takeTunnels() -> [Int32]? {
        state.withLock { exchange(&$0.hasNewsForTransport, with: false) ? exchange(&$0.tunnels, with: []) : nil }
    }

    /// Returns a socket that leads to a native node in the room.
    func openTunnel(to peer: NodeID) -> Int32? {
        guard let (near, far) = Tunnel.makeSockets() else { return nil }
        guard !post(.tunnel(peer, socket: far)) else { return near }
        for socket in [near, far] { _ = Glibc.close(socket) }
        return nil
    }

    // MARK: - Called by the room's thread

    /// Removes and returns the inputs, and whether they are the last.
    func takeInputs() -> (inputs: [Input], isLast: Bool) {
        state.withLock { state in
            state.inputBytes = 0
            return (exchange(&state.inputs, with: []), state.alarm == nil)
        }
    }

    /// - Parameter byteCount: The size of the frame that the event came from; an event without one is never dropped.
    func report(_ event: Event, byteCount: Int = 0) {
        notify { state in
            guard byteCount == 0 || state.eventBytes < Self.queueLimit else {
                state.droppedCount += 1
                return false
            }
            state.eventBytes += byteCount + 64
            state.events.append(event)
            return state.events.count == 1
        }
    }

    func accept(tunnel socket: Int32) {
        notify { state in
            state.tunnels.append(socket)
            return !exchange(&state.hasNewsForTransport, with: true)
        }
    }

    func publish(_ status: WebRTCRoom.Status, servers: [ICEServer]) {
        notify { state in
            let hasNewPeers = status.peers != state.status.peers
            (state.status, state.servers) = (status, servers)
            return hasNewPeers && !exchange(&state.hasNewsForTransport, with: true)
        }
    }

    /// Changes the state, and wakes the node's loop if `change` says so.
    private func notify(_ change: (inout State) -> Bool) {
        state.withLock { change(&$0) ? $0.alarm : nil }?.signal()
    }
}
