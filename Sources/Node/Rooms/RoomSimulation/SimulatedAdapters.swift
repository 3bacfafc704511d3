import MeshCore
import MeshSignalling
import MeshTab

/// A browser's WebSocket and WebRTC, as the library's JavaScript presents them to a tab.
///
/// A session description names the node, its certificate, and the version of its tracks. A connection opens once
/// both descriptions and a candidate have arrived and a packet has passed. A closed tab tells its peers nothing.
struct SimulatedAdapters: Sendable {
    private struct Connection: Sendable {
        let certificate: UInt64
        var stream: SimulatedStream?
        var hasCandidate: Bool = false
        var hasLocalOffer: Bool = false
        var isOpen: Bool = false
        var isLinked: Bool = false
        /// The intervals since the remote description.
        var age: Int = 0
        /// The version of the other side's tracks.
        var remoteTracks: UInt64 = 0
    }

    /// The node that runs the hub.
    static var hub: NodeID { NodeID(1) }

    private let id: NodeID
    private let nonce: UInt64
    /// The nodes with which ICE finds no path.
    private let unreachable: [NodeID]
    private var socket: (number: Int64, stream: SimulatedStream)?
    private var connections: SortedMap<Int64, Connection> = SortedMap()
    /// The number of times that the application has changed its tracks.
    private(set) var tracks: UInt64 = 0
    /// Whether an offer was made or received while one of this side was unanswered.
    private(set) var hasCrossedOffers: Bool = false
    var outgoing: [(SimulatedPacket, NodeID)] = []
    /// The items for the tab.
    var items: [CBOR] = []

    init(id: NodeID, nonce: UInt64, unreachable: [NodeID]) {
        (self.id, self.nonce, self.unreachable) = (id, nonce, unreachable)
    }

    /// Returns the version of a node's tracks that its link has negotiated; `nil` without a link.
    func tracks(of node: NodeID) -> UInt64? {
        connections.values.first { $0.isLinked && $0.stream?.peer == node }?.remoteTracks
    }

    mutating func changeTracks() {
        tracks += 1
        for (number, connection) in connections where connection.isLinked { report("rtc.negotiate", number) }
    }

    private mutating func report(_ name: StaticString, _ number: Int64, _ fields: [CBOR] = []) {
        items.append(.item(name, [.integer(number)] + fields))
    }

    private mutating func send(_ packet: SimulatedPacket?, to node: NodeID?) {
        guard let packet, let node, packet.isSocket || !unreachable.contains(node) else { return }
        outgoing.append((packet, node))
    }

    /// Performs an item of the tab; returns `false` if it is for the application.
    mutating func perform(_ item: CBOR) -> Bool {
        let (name, number, text) = (item[at: 0].content ?? Bytes(), item[at: 1].number, item[at: 2].content ?? Bytes())
        let peer = connections[number]?.stream?.peer
        switch name {
        case "hub.open":
            socket = (number, SimulatedStream(to: Self.hub, isSocket: true, name: nonce &+ UInt64(number)))
            let target = Bytes(Array(text.slice.dropFirst("ws://hub".utf8.count)))
            send(socket?.stream.send(target), to: Self.hub)
        case "hub.write": if socket?.number == number { send(socket?.stream.send(text), to: Self.hub) }
        case "hub.close": if socket?.number == number { send(socket.take()?.stream.packet(.close), to: Self.hub) }
        case "rtc.create": connections[number] = Connection(certificate: nonce &+ UInt64(number))
        case "rtc.offer", "rtc.answer":
            if connections[number]?.hasLocalOffer == true { hasCrossedOffers = true }
            connections[number]?.hasLocalOffer = name == "rtc.offer"
            if name == "rtc.answer" { setRemote(text, of: number) }
            describe(number)
        case "rtc.accept":
            connections[number]?.hasLocalOffer = false
            setRemote(text, of: number)
        case "rtc.candidate":
            connections[number]?.hasCandidate = true
            check(number)
        case "rtc.linked":
            connections[number]?.isLinked = true
            if tracks > 0 { report("rtc.negotiate", number) }
        case "rtc.send":
            let packet =
                item[at: 3].isTrue
                ? connections[number]?.stream?.send(text) : connections[number]?.stream?.packet(.datagram, 0, text)
            send(packet, to: peer)
        case "rtc.close": send(connections.removeValue(forKey: number)?.stream?.packet(.close), to: peer)
        case _: return false
        }
        return true
    }

    private mutating func describe(_ number: Int64) {
        guard let connection = connections[number] else { return }
        var writer = WireWriter()
        writer.fields(id, connection.certificate, connection.isLinked ? tracks : 0)
        // Some implementations report a candidate before the description.
        if !connection.isOpen { report("rtc.candidate", number, [.word("candidate")]) }
        report("rtc.described", number, [.text(Bytes(writer.take()).hexadecimalText)])
    }

    private mutating func setRemote(_ text: Bytes, of number: Int64) {
        var reader = WireReader(Bytes(hexadecimal: text) ?? Bytes())
        guard let node = try? reader.node(), let certificate = try? reader.number(), let tracks = try? reader.number()
        else { return }
        connections[number]?.remoteTracks = tracks
        guard connections[number]?.stream == nil else { return }
        connections[number]?.stream = SimulatedStream(to: node, isSocket: false, name: certificate)
    }

    private mutating func check(_ number: Int64) {
        guard let connection = connections[number], connection.hasCandidate, !connection.isOpen else { return }
        send(connection.stream?.packet(.check), to: connection.stream?.peer)
    }

    mutating func receive(_ packet: SimulatedPacket, from node: NodeID) {
        guard !packet.isSocket else { return receiveOnSocket(packet) }
        guard let (number, connection) = connections.first(where: { $0.value.certificate == packet.stream }),
            let stream = connection.stream, stream.peer == node
        else { return }
        guard packet.type != .close else { return close(number, "the peer has closed the connection") }
        // A check is answered by a packet that opens the other side too.
        if packet.type == .check { send(stream.packet(.acknowledgement), to: node) }
        guard let (messages, reply) = connections[number]?.stream?.receive(packet) else { return }
        send(reply, to: node)
        for message in messages { report("rtc.received", number, [.bytes(message)]) }
        guard !connection.isOpen else { return }
        connections[number]?.isOpen = true
        let hashes = [connection.certificate, stream.name].map { CBOR.bytes(Bytes(SHA256.hash(hexadecimalDigits($0)))) }
        report("rtc.opened", number, hashes)
    }

    private mutating func receiveOnSocket(_ packet: SimulatedPacket) {
        guard let number = socket?.number, socket?.stream.name == packet.stream else { return }
        guard packet.type != .close, let (messages, reply) = socket?.stream.receive(packet) else {
            return closeSocket()
        }
        send(reply, to: Self.hub)
        for message in messages { report("hub.received", number, [.text(message)]) }
    }

    private mutating func close(_ number: Int64, _ reason: StaticString) {
        connections[number] = nil
        report("rtc.closed", number, [.word(reason)])
    }

    private mutating func closeSocket() {
        if let number = socket.take()?.number { report("hub.closed", number, [.integer(1_006), .word("")]) }
    }

    /// Lets another ``SimulatedStream/interval`` pass.
    mutating func advance() {
        for packet in socket?.stream.retransmit() ?? [] { send(packet, to: Self.hub) }
        if socket?.stream.stalls ?? 0 > 40 { closeSocket() }
        for number in connections.keys {
            guard let peer = connections[number]?.stream?.peer else { continue }
            connections[number]?.age += 1
            check(number)
            for packet in connections[number]?.stream?.retransmit() ?? [] { send(packet, to: peer) }
            if let connection = connections[number], !connection.isOpen, connection.age > 25 {
                close(number, "ICE failed")
            }
        }
    }
}
