import Glibc
import MeshCore
import MeshCryptography
package import MeshServices
import Synchronization

/// Connects a node's event loop to its services, each of which runs a ``ServiceMachine`` on a thread of its own.
///
/// A service starts with its first request or frame, or with the node if it has a log. Until then it costs nothing.
package final class ServiceHost: Sendable {
    /// The first byte of a frame, which is no version of ``ChannelEnvelope``; the service's tag follows.
    static let frameMarker: UInt8 = UInt8(ascii: "S")
    /// How often the members are read again while a service runs, because not every change of trust opens a link.
    private static let refreshInterval: Interval = .seconds(1)

    /// What a service needs from a running node.
    package struct Connection: Sendable {
        let identity: Identity
        let send: @Sendable ([ChannelEnvelope]) -> Void
    }

    private struct State {
        /// The number of attempts to leave the cluster that are in progress.
        var departureCount: Int = 0
        /// `nil` while the node is not running.
        var send: (@Sendable ([ChannelEnvelope]) -> Void)?
        var alarm: Wakeup?
        var isPaused: Bool = false
        var services: [UInt8: any AnyService] = [:]
        var trusted: [KeyedNode] = []
        /// The trusted nodes that are known to belong to another cluster, whose frames are dropped.
        var foreign: Set<NodeID> = []
        var nextRefresh: Instant = .zero
    }

    package let configuration: Mesh.Configuration
    package let messageCounts: SecureMessageCounts = SecureMessageCounts()
    let regions: RegionHost = RegionHost()
    let groupMessages: EventHub<Mesh.Message>
    private let state: Mutex<State> = Mutex(State())

    init(_ configuration: Mesh.Configuration) {
        (self.configuration, groupMessages) = (configuration, EventHub(limit: configuration.maxEvents))
    }

    /// Why the node accepts no writes; `nil` if it does.
    package var writeRefusal: MeshError? {
        let departure: String? = state.withLock { $0.departureCount > 0 } ? "this node is leaving its cluster" : nil
        return (configuration.standing.writeRefusal ?? configuration.standing.clockProblem ?? departure)
            .map { .configuration($0) }
    }

    /// Refuses writes, which the hand-over would miss, until ``cancelDeparture()`` or until the node stops.
    package func beginDeparture() { state.withLock { if $0.send != nil { $0.departureCount += 1 } } }

    package func cancelDeparture() { state.withLock { $0.departureCount = max(0, $0.departureCount - 1) } }

    /// The node's identity; `nil` for an in-process node, which cannot run services.
    package var identity: Identity? { configuration.standing.identity }

    /// The directory of a service's log; `nil` if the node stores nothing.
    func folder(of name: String) -> String? { configuration.folder.map { "\($0)/\(name)" } }

    // MARK: - Called by the application

    /// Returns the service of the node's current run, without starting it.
    package func service<Machine: ServiceMachine>(
        _ definition: ServiceDefinition<Machine>
    ) throws(MeshError) -> Service<Machine> {
        guard identity != nil else { throw .configuration("\(definition.name) needs a node with an identity") }
        guard let service = instance(of: definition) as? Service<Machine> else { throw .notRunning }
        return service
    }

    /// The relay of the node's current run.
    package var attachmentRelay: AttachmentRelay {
        get throws(MeshError) {
            let (relay, isNew): (AttachmentRelay?, Bool) = state.withLock { state in
                if let relay = state.services[AttachmentRelay.tag] as? AttachmentRelay { return (relay, false) }
                let relay: AttachmentRelay? = state.send.map { AttachmentRelay(of: configuration.node.id, post: $0) }
                state.services[AttachmentRelay.tag] = relay
                return (relay, true)
            }
            guard let relay else { throw .notRunning }
            if isNew { requestMembers() }
            return relay
        }
    }

    /// Returns a service only if it has a log, or has been used in the node's current run.
    package func existingService<Machine: ServiceMachine>(_ definition: ServiceDefinition<Machine>) -> Service<Machine>?
    {
        state.withLock { $0.services[definition.tag] } as? Service<Machine>
    }

    private func instance(of definition: any AnyServiceDefinition) -> (any AnyService)? {
        state.withLock { state in
            guard state.send != nil, identity != nil else { return nil }
            if let service = state.services[definition.tag] { return service }
            state.services[definition.tag] = definition.makeService(in: self)
            return state.services[definition.tag]
        }
    }

    /// The signed messages to groups that arrive from now on, still encrypted; a slow reader loses the oldest.
    package func groupMessages(where isWanted: @escaping @Sendable (Mesh.Message) -> Bool) -> AsyncStream<Mesh.Message>
    {
        groupMessages.stream(where: isWanted)
    }

    // MARK: - Called by services

    func wakeServices() {
        for service in state.withLock({ Array($0.services.values) }) { service.wake() }
    }

    package var connection: Connection? {
        state.withLock { state in
            guard let identity, let send = state.send else { return nil }
            return Connection(identity: identity, send: send)
        }
    }

    var isPaused: Bool { state.withLock { $0.isPaused } }

    /// Has the node's loop pass the members to every service soon.
    func requestMembers() {
        let alarm = state.withLock { state in
            state.nextRefresh = .zero
            return state.alarm
        }
        alarm?.signal()
    }

    // MARK: - Called by the node's event loop

    /// Starts accepting requests, and starts the services that have a log.
    func open(
        waking alarm: Wakeup, auditingWith copies: CopyKeeper, _ send: @escaping @Sendable ([ChannelEnvelope]) -> Void
    ) {
        func hasLog(_ definition: any AnyServiceDefinition) -> Bool {
            definition.keepsLog && folder(of: definition.name).map { unsafe access($0, F_OK) == 0 } == true
        }
        regions.open(hasLog: identity != nil && hasLog(ServiceDefinition.regions), copies)
        groupMessages.reopen()
        state.withLock { ($0.send, $0.alarm) = (send, alarm) }
        for definition in Self.definitions where hasLog(definition) { instance(of: definition)?.start() }
        if !configuration.region.isEmpty { instance(of: ServiceDefinition.regions)?.start() }
    }

    /// Removes the frames of services from those that have arrived, and delivers them.
    func take(from arrived: inout [(content: [UInt8], from: NodeID)]) {
        arrived.removeAll { content, peer in
            guard content.count >= 2, content[0] == Self.frameMarker else { return false }
            let (running, isForeign) = state.withLock { ($0.services[content[1]], $0.foreign.contains(peer)) }
            guard !isForeign else { return true }
            let service = running ?? Self.definitions.first { $0.tag == content[1] }.flatMap { instance(of: $0) }
            service?.receive(content, from: peer)
            return true
        }
    }

    /// Whether a service waits for ``refreshMembers(at:node:_:)``.
    var needsMembers: Bool { state.withLock { !$0.services.isEmpty && $0.nextRefresh == .zero } }

    package func invalidateMembers() { state.withLock { $0.nextRefresh = .zero } }

    /// Passes their members to the services, if there are any and that is due.
    func refreshMembers(at now: Instant, node: @autoclosure () -> MeshNode, _ overview: () -> TransportOverview) {
        let due: (services: [any AnyService], known: [KeyedNode])? = state.withLock { state in
            guard !state.services.isEmpty, state.nextRefresh <= now else { return nil }
            state.nextRefresh = now + Self.refreshInterval
            return (Array(state.services.values), state.trusted)
        }
        guard let due else { return }
        // A node trusts one key for each id, so only new ids need their key hashed.
        let known = Dictionary(due.known.map { ($0.node, $0) }) { first, _ in first }
        let links: TransportOverview = overview()
        let trusted = links.connections.map { known[$0.key] ?? KeyedNode($0.value.contact.key) }
            .sorted { $0.node < $1.node }
        let node = node()
        let (cluster, foreign) = (node.clusterMembers(among: trusted.map(\.node)), Set(node.separateLogMembers))
        state.withLock { ($0.trusted, $0.foreign) = (trusted, foreign) }
        let members = trusted.filter { cluster.contains($0.node) }
        for service in due.services { service.update(members: service.spansClusters ? trusted : members) }
    }

    func setPaused(_ isPaused: Bool) { state.withLock { $0.isPaused = isPaused } }

    /// Stops all services, and waits until their files are released.
    func close() {
        let services = state.withLock { state in
            defer { state = State() }
            return state.services
        }
        for service in services.values { service.close() }
        regions.close()
        groupMessages.end()
    }
}
