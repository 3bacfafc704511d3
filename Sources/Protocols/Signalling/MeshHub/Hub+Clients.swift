import MeshCore
import MeshCryptography
import MeshSignalling

/// The messages of clients.
extension Hub {
    mutating func handleClient(_ message: SignallingMessage, on socket: Socket) {
        guard let (role, address) = connections[socket].map({ ($0.role, $0.address) }) else { return }
        switch message.type {
        case "ping":
            send(SignallingMessage("pong", data: .object([("timestamp", .number(UInt64(timestamp)))])), to: socket)
        case "cleanup": return
        case "announce": handleAnnounce(message, from: address, role, on: socket)
        case "discover" where role == .proven:
            guard charge(socket, 10), var member = records[id]?.members[address] else { return }
            member.closest = Member.clamped(message.data["closest"]?.int ?? 0)
            publish(.joined(member))
        case "goodbye": if sockets[address] == socket { handleGoodbye(message, from: address) }
        case _ where Signal.Kind(messageType: message.type) != nil:
            guard sockets[address] == socket, let sender = directory[address] else {
                return reject(on: socket, "announce before you send a signal")
            }
            guard let target = message.json["targetPeerId"]?.peerAddress else {
                return reject(on: socket, "a signal needs a targetPeerId of 40 hexadecimal digits")
            }
            if forward(message, from: sender, to: target) { return }
            statistics.undeliverable += 1
            guard role == .proven else { return }
            send(SignallingMessage("unreachable", data: .object([("peerId", JSON(target))])), to: socket)
        case _:
            // This includes `connection-rejected`: forwarded, it makes PeerPigeon's clients offer in a loop.
            reject(
                on: socket, Bytes("the hub does not route \(Bytes(Array(message.type.slice.prefix(40))).description)"))
        }
    }

    /// Answers a message with an error, and keeps the socket open.
    mutating func reject(on socket: Socket, _ reason: Bytes) {
        statistics.refusals += 1
        report(.refused(connections[socket]?.address, reason: reason))
        send(SignallingMessage("error").adding("error", .utf8(reason)), to: socket)
    }

    // MARK: - Announcements

    private mutating func handleAnnounce(
        _ message: SignallingMessage, from address: PeerAddress, _ role: Connection.Role, on socket: Socket
    ) {
        guard charge(socket, 49) else { return }
        let network =
            message.json["networkName"]?.utf8.flatMap { $0.isEmpty ? nil : $0 } ?? SignallingMessage.globalNetwork
        guard network.count <= SignallingMessage.networkNameLimit else {
            return refuse(
                socket, nil, Bytes("a network's name has at most \(SignallingMessage.networkNameLimit) bytes"))
        }
        let data = message.data
        let key = role == .plain ? nil : data["key"]?.peerKey
        var details = JSON.object([("peerId", JSON(address)), ("isHub", .flag(false))])
        details.add("key", key.map { JSON($0) })
        if role == .plain, case .object(let announced) = data {
            for (name, value) in announced where Bytes(name) != "peerId" && Bytes(name) != "isHub" {
                details.add(name, value)
            }
        }
        guard details.encoded(.minimal).count <= Settings.detailsLimit else {
            return refuse(socket, nil, Bytes("an announcement has at most \(Settings.detailsLimit) bytes"))
        }
        let member = Member(
            address: address, hub: id, network: network, key: key,
            claim: max(timestamp, (directory[address]?.member.claim ?? 0) + 1),
            allowsFallback: key != nil && data["fallback"]?.bool == true,
            closest: Member.clamped(data["closest"]?.int ?? 3), details: details)
        guard role != .plain else { return announce(member) }
        guard role == .challenged else { return reject(on: socket, "a Mesh client announces itself once") }
        guard let key, PeerAddress(key) == address, let proof = data["proof"]?.hexadecimalBytes,
            proof.count == Cryptography.signatureByteCount
        else { return refuse(socket, nil, "the announcement needs the key of this peer id, and a proof") }
        update(socket) { ($0.role, $0.pending) = (.verifying, [member]) }
        let operation = Cryptography.Operation.verify(
            challenge(for: socket), context: SignallingMessage.proofContext, signature: proof, signer: key)
        outputs.append(.verify(Cryptography.Request(id: socket, operation)))
    }

    mutating func handleVerdict(_ answer: Cryptography.Answer) {
        let socket = answer.id
        guard connections[socket]?.role == .verifying, let member = connections[socket]?.pending.first else { return }
        guard case .success = answer.result else { return refuse(socket, nil, "the proof of the key is invalid") }
        if let stale = sockets[member.address] { close(stale, code: 1008, "the same peer has connected again") }
        update(socket) { ($0.role, $0.pending) = (.proven, []) }
        sockets[member.address] = socket
        welcome(socket, network: member.network)
        announce(member)
    }

    private mutating func announce(_ member: Member) {
        report(.peerAnnounced(member.address, network: member.network))
        publish(.joined(member))
    }

    /// Tells a Mesh client how many others its network has, and which STUN and TURN servers to use.
    mutating func welcome(_ socket: Socket, network: Bytes? = nil) {
        guard let address = connections[socket]?.address,
            let network = network ?? records[id]?.members[address]?.network
        else { return }
        let home = homes[network] ?? []
        let others = home.count - (home.position(of: address).isPresent ? 1 : 0)
        let data = JSON.object([("peers", .count(others)), ("iceServers", .list(iceServers.map { $0.json }))])
        send(SignallingMessage("welcome", data: data), to: socket, network: network)
    }

    private mutating func handleGoodbye(_ message: SignallingMessage, from address: PeerAddress) {
        if let sender = directory[address], let group = sender.group, !group.isMesh {
            for target in closest(5, to: address, in: group) { _ = forward(message, from: sender, to: target) }
        }
        report(.peerGoodbye(address))
        withdraw(address)
    }

    mutating func withdraw(_ address: PeerAddress) {
        if records[id]?.members.contains(address) == true { publish(.left(address)) }
    }

    // MARK: - Signals

    /// Passes a message on under its true sender, and returns whether the target is in the sender's group.
    private mutating func forward(_ message: SignallingMessage, from sender: Listing, to target: PeerAddress) -> Bool {
        guard let group = sender.group, let listing = directory[target], listing.group == group else { return false }
        let copy = SignallingMessage(message.type, data: message.data).adding(
            "fromKey", sender.member.key.map { JSON($0) })
        let text = addressed(copy, from: sender.member.address.text, to: target, network: group.network).text
        return deliver(text, to: target, at: listing.member.hub, hops: 0)
    }

    /// Writes a message to a local client, or to the next hub on the way to the client's.
    mutating func deliver(_ text: Bytes, to target: PeerAddress, at hub: PeerAddress, hops: Int64) -> Bool {
        if hub == id {
            guard let socket = sockets[target] else { return false }
            statistics.signals += 1
            write(text, to: socket)
            return true
        }
        // Routes can form a loop while a change spreads.
        guard let socket = routes[hub], hops < Int64(records.count) else { return false }
        let data = JSON.object([
            ("hub", JSON(hub)), ("peerId", JSON(target)), ("hops", .number(UInt64(hops) + 1)), ("text", .utf8(text)),
        ])
        send(SignallingMessage("hub-signal", data: data), to: socket)
        return true
    }
}
