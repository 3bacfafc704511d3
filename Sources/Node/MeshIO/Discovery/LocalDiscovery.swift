import CLinux
import Dispatch
import Glibc
public import MeshCore
import Synchronization

/// Discovers nodes on the local network through beacons, which each node multicasts over IPv4 and IPv6 every few
/// seconds.
///
/// Discovery runs on its own thread, and signals a ``Wakeup`` when a node is found or lost so that the transport's loop
/// can process the event; see ``TCPTransport/Search``.
///
/// Beacons are not routed, and are sent only to networks that can reach the node. A node that listens on loopback
/// announces itself only on its own machine.
public final class LocalDiscovery: Sendable {
    /// The settings of local discovery.
    public struct Settings: Hashable, Sendable {
        /// The name of the mesh to look for; nodes of other meshes are ignored.
        public var mesh = "mesh"
        /// The UDP port that all nodes on the network use for beacons, 7946.
        public var port: UInt16 = 7_946
        /// The time between two beacons, 2 s; a node is considered lost after three and a half intervals without one.
        public var interval = Interval.seconds(2)

        public init() {}
    }

    private let settings: Settings
    private let beacon: Beacon
    private let wakeup: Wakeup
    private let threadWakeup = Wakeup()
    private let state: Mutex<State>
    private let ended = DispatchSemaphore(value: 0)

    private struct State {
        var events: [DiscoveryEvent] = []
        var isStopped = false
    }

    /// Starts sending and receiving beacons.
    ///
    /// - Parameters:
    ///   - key: The node's own key.
    ///   - listener: The address on which the node listens for its peers.
    ///   - wakeup: Signaled when ``take()`` has new events.
    /// - Throws: If no network can be used.
    public init(
        _ key: PublicKey, at listener: Address, settings: Settings = .init(), wakeup: Wakeup
    ) throws(TransportError) {
        self.settings = settings
        self.wakeup = wakeup
        beacon = Beacon(mesh: String(settings.mesh.prefix(Beacon.nameLimit / 4)), key: key, port: listener.port)
        state = Mutex(State())
        guard let endpoint = SocketAddress(listener) ?? Resolver.lookUp(listener).first else {
            throw .unknownHost(listener)
        }
        let sockets = [false, true].compactMap { MulticastSocket(settings.port, isIPv6: $0, reaching: endpoint) }
        guard !sockets.isEmpty else {
            throw .system(doing: "listening for nodes on the local network at port \(settings.port)", number: errno)
        }
        // The thread holds only a weak reference, so that the object can be deallocated.
        let thread = DispatchQueue(label: "mesh.discovery")
        thread.async { [beacon, threadWakeup, ended] in
            Self.serve(sockets, beacon, settings, threadWakeup) { [weak self] events in
                guard let self else { return false }
                return add(events)
            }
            ended.signal()
        }
    }

    /// Announces that the node is leaving, and stops the thread.
    public func stop() {
        state.withLock { $0.isStopped = true }
        threadWakeup.signal()
        ended.wait()
        ended.signal()
    }

    deinit { threadWakeup.signal() }

    /// Removes and returns the events since the last call, in order.
    public func take() -> [DiscoveryEvent] {
        state.withLock { state in
            defer { state.events = [] }
            return state.events
        }
    }

    /// Adds events; returns whether to continue.
    private func add(_ events: [DiscoveryEvent]) -> Bool {
        let isStopped = state.withLock { state in
            state.events += events
            return state.isStopped
        }
        if !events.isEmpty { wakeup.signal() }
        return !isStopped
    }

    private static func serve(
        _ sockets: [MulticastSocket], _ beacon: Beacon, _ settings: Settings, _ threadWakeup: Wakeup,
        _ report: ([DiscoveryEvent]) -> Bool
    ) {
        var poller = Poller()
        poller.add(threadWakeup.descriptor, tag: UInt64.max)
        for (tag, socket) in sockets.enumerated() { poller.add(socket.descriptor, tag: UInt64(tag)) }
        var neighbours = NeighbourTable(
            mesh: beacon.mesh, ownKey: beacon.key, timeout: settings.interval * 7 / 2)
        var nextAnnouncement = SystemClock.now.elapsed
        var events: [DiscoveryEvent] = []
        while report(events) {
            var now = SystemClock.now.elapsed
            events = neighbours.expire(at: now)
            if now >= nextAnnouncement {
                for socket in sockets { socket.send(beacon.bytes) }
                nextAnnouncement = now + settings.interval
            }
            if !events.isEmpty { continue }
            let count = poller.wait(nextAnnouncement - now)
            now = SystemClock.now.elapsed
            for index in 0..<count where poller[index].tag < UInt64(sockets.count) {
                for (bytes, host) in sockets[Int(poller[index].tag)].receive() {
                    guard let received = Beacon(bytes), let event = neighbours.receive(received, from: host, at: now)
                    else {
                        continue
                    }
                    events.append(event)
                }
            }
        }
        var last = beacon
        last.isLeaving = true
        for socket in sockets { socket.send(last.bytes) }
    }
}
