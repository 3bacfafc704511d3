package import MeshCore
package import MeshSignalling

/// Replicates each hub's clients and links to the whole federation, as link-state routing does.
///
/// A hub numbers the changes of its own record and floods them. A new link, or a gap in the numbers, is answered with
/// whole records. The hubs may be linked in any connected graph.
extension Hub {
    /// What one hub has announced.
    struct Record: Sendable {
        var name: Bytes
        var version: Int64 = 0
        /// The hubs to which it has a link.
        var links: [PeerAddress] = []
        var members: SortedMap<PeerAddress, Member> = SortedMap()
        /// For how many seconds the hub has been unreachable.
        var absence: Int = 0
    }

    enum Change {
        case joined(Member)
        case left(PeerAddress)
        case links([PeerAddress])
    }

    /// Another hub of the federation.
    package struct Federated: Sendable {
        package let id: PeerAddress
        package let name: Bytes
        package let peerCount: Int
        /// Whether it has a link to this hub.
        package let isDirect: Bool
    }

    /// The other hubs that can be reached.
    package var federated: [Federated] {
        routes.keys.compactMap { hub in
            records[hub].map {
                Federated(id: hub, name: $0.name, peerCount: $0.members.count, isDirect: $0.links.contains(id))
            }
        }
    }

    /// Changes this hub's own record.
    mutating func publish(_ change: Change) { apply(change, of: id, from: nil) }

    private mutating func apply(_ change: Change, of hub: PeerAddress, from origin: Socket?) {
        let index = records.position(of: hub).index
        var data = JSON.object([("hub", JSON(hub))])
        records.updateValue(at: index) { record in
            record.version += 1
            data.add("version", .number(UInt64(record.version)))
            switch change {
            case .joined(let member):
                record.members[member.address] = member
                data.add("joined", member.json)
            case .left(let address):
                record.members[address] = nil
                data.add("left", JSON(address))
            case .links(let hubs):
                record.links = hubs
                data.add("links", .list(hubs.map { JSON($0) }))
            }
        }
        for socket in links where socket != origin { send(SignallingMessage("hub-change", data: data), to: socket) }
        switch change {
        case .joined(let member): refresh(member.address)
        case .left(let address): refresh(address)
        case .links: updateRoutes()
        }
    }

    /// Sends a whole record: each member in a message of its own, which bounds their size, and then the rest.
    mutating func sendRecord(of hub: PeerAddress, to socket: Socket) {
        guard let record = records[hub] else { return }
        for member in record.members.values { send(SignallingMessage("hub-member", data: member.json), to: socket) }
        let data = JSON.object([
            ("hub", JSON(hub)), ("version", .number(UInt64(record.version))), ("name", .utf8(record.name)),
            ("links", .list(record.links.map { JSON($0) })),
        ])
        send(SignallingMessage("hub-record", data: data), to: socket)
    }

    /// Handles a message about records, and returns whether it was well formed.
    mutating func handleRecord(_ message: SignallingMessage, on socket: Socket) -> Bool {
        let data = message.data
        guard let hub = data["hub"]?.peerAddress else { return false }
        let hubs = data["links"]?.array?.compactMap { $0.peerAddress }
        let known = hub == id ? Int64.max : records[hub]?.version ?? -1
        switch message.type {
        case "hub-member":
            guard let member = Member(data) else { return false }
            update(socket) { $0.pending.append(member) }
        case "hub-resend": sendRecord(of: hub, to: socket)
        case "hub-record":
            let members = connections[socket]?.pending ?? []
            update(socket) { $0.pending = [] }
            guard let version = data["version"]?.count, let name = data["name"]?.utf8, let hubs,
                members.allSatisfy({ $0.hub == hub })
            else { return false }
            var record = Record(name: name, version: version, links: hubs)
            for member in members { record.members[member.address] = member }
            if version > known { replace(record, of: hub, from: socket) }
        case "hub-change":
            let joined = data["joined"].flatMap { Member($0) }.flatMap { $0.hub == hub ? Change.joined($0) : nil }
            guard let version = data["version"]?.count,
                let change = joined ?? data["left"]?.peerAddress.map({ .left($0) }) ?? hubs.map({ .links($0) })
            else { return false }
            guard version > known else { return true }
            if known >= 0, version == known + 1 {
                apply(change, of: hub, from: socket)
            } else {
                request(hub, from: socket)
            }
        case _: return false
        }
        return true
    }

    private mutating func request(_ hub: PeerAddress, from socket: Socket) {
        send(SignallingMessage("hub-resend", data: .object([("hub", JSON(hub))])), to: socket)
    }

    private mutating func replace(_ record: Record, of hub: PeerAddress, from origin: Socket) {
        let addresses = record.members.keys + (records[hub]?.members.keys ?? [])
        records[hub] = record
        for socket in links where socket != origin { sendRecord(of: hub, to: socket) }
        updateRoutes()
        for address in addresses { refresh(address) }
    }

    /// Finds the hubs that can be reached, by a breadth-first search over the links that both ends report.
    private mutating func updateRoutes() {
        var found: SortedMap<PeerAddress, Socket> = SortedMap()
        var queue: [(PeerAddress, Socket)] = links.compactMap { socket in
            connections[socket].map { ($0.address, socket) }
        }
        var next = 0
        while next < queue.count {
            let (hub, socket) = queue[next]
            next += 1
            guard hub != id, !found.contains(hub), let record = records[hub] else { continue }
            found[hub] = socket
            for other in record.links where records[other]?.links.contains(hub) == true {
                queue.append((other, socket))
            }
        }
        let changed = records.keys.filter { found.contains($0) != routes.contains($0) }
        routes = found
        for hub in changed { for address in records[hub]?.members.keys ?? [] { refresh(address) } }
    }

    /// Drops the records of hubs that have been unreachable for five minutes, and asks for missing ones.
    mutating func expireRecords() {
        for hub in records.keys where hub != id {
            let absence = routes.contains(hub) ? 0 : (records[hub]?.absence ?? 0) + 1
            if absence > 300 { records[hub] = nil } else { records[hub]?.absence = absence }
        }
        // A neighbour may have kept the record of a hub that has returned, and then sees no reason to pass it on.
        for (hub, socket) in routes {
            for other in records[hub]?.links ?? [] where !records.contains(other) { request(other, from: socket) }
        }
    }
}
