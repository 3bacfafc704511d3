import MeshCore
import MeshCryptography
import MeshSignalling

/// Who is in which network, and who is introduced to whom.
///
/// Every hub derives the same directory from the records of the hubs that it can reach, and informs only its own
/// clients. A Mesh client always knows its two neighbours in address order, so the introductions connect its group.
extension Hub {
    /// The peers of the whole federation, in address order.
    package var members: [Member] { directory.values.map { $0.member } }

    /// The number of clients that have announced themselves at this hub.
    package var localPeerCount: Int { records[id]?.members.count ?? 0 }

    package var connectionCount: Int { connections.count }

    /// The number of networks with a peer.
    package var networkCount: Int {
        let keys = groups.keys
        return keys.indices.count { $0 == 0 || keys[$0].network != keys[$0 - 1].network }
    }

    /// Brings the listing of an address up to date with the records.
    mutating func refresh(_ address: PeerAddress) {
        var current: Member?
        for (hub, record) in records where hub == id || routes.contains(hub) {
            if let member = record.members[address], current.map({ member.supersedes($0) }) ?? true { current = member }
        }
        let listed = directory[address]?.member
        if let current, let listed, current.hub == listed.hub, current.claim == listed.claim {
            directory[address]?.member = current
            if current.closest != listed.closest { introduce(address) }
            return
        }
        if let listed {
            leaveGroup(address)
            directory[address] = nil
            if listed.key != nil { Self.remove(address, from: &homes, listed.network) }
        }
        if let current {
            directory[address] = Listing(member: current)
            if current.key != nil { homes[current.network, default: []].insertInOrder(address) }
            // The peer that has been alone returns from the fallback first.
            if let home = homes[current.network], home.count == 2 {
                for peer in home where peer != address { place(peer) }
            }
            place(address)
        }
        if let home = listed.flatMap({ homes[$0.network] }), home.count == 1 { place(home[0]) }
    }

    /// Moves a peer into its own network, or into the global one while it is alone and allows that.
    private mutating func place(_ address: PeerAddress) {
        guard let listing = directory[address] else { return }
        let member = listing.member
        let isAlone = member.allowsFallback && homes[member.network]?.count == 1
        let group = Group(
            network: isAlone ? SignallingMessage.globalNetwork : member.network, isMesh: member.key != nil)
        guard group != listing.group else { return }
        leaveGroup(address)
        directory[address]?.group = group
        groups[group, default: []].insertInOrder(address)
        if let socket = localSocket(address), listing.group != nil || group.network != member.network {
            send(SignallingMessage("network-changed", data: .object([("fallback", .flag(isAlone))])), to: socket)
        }
        introduce(address)
    }

    private mutating func leaveGroup(_ address: PeerAddress) {
        guard let group = directory[address]?.group else { return }
        Self.remove(address, from: &groups, group)
        if let socket = sockets[address] { update(socket) { $0.known = [] } }
        if group.isMesh { gaps.append((group, address)) }
        let message = SignallingMessage("peer-disconnected", data: .object([("peerId", JSON(address))]))
        for peer in groups[group] ?? [] {
            guard let socket = localSocket(peer) else { continue }
            let hasKnown = update(socket) { connection in
                let (index, isPresent) = connection.known.position(of: address)
                if isPresent { connection.known.remove(at: index) }
                return isPresent
            }
            if hasKnown == true || !group.isMesh { send(message, to: socket) }
        }
    }

    /// Introduces the peers on both sides of each departure; deferred, so that none of them departs in the same step.
    mutating func closeGaps() {
        for (group, address) in gaps {
            guard let peers = groups[group] else { continue }
            let (index, isPresent) = peers.position(of: address)
            if !isPresent, index > 0, index < peers.count { introduce(peers[index - 1], peers[index], in: group) }
        }
        gaps = []
    }

    /// Introduces a PeerPigeon client to everybody, and a Mesh client to its closest peers and its neighbours.
    private mutating func introduce(_ address: PeerAddress) {
        guard let listing = directory[address], let group = listing.group, var peers = groups[group] else { return }
        if group.isMesh {
            let index = peers.position(of: address).index
            peers =
                closest(listing.member.closest, to: address, in: group)
                + peers[max(index - 1, 0)...].prefix(index == 0 ? 2 : 3)
        }
        for peer in peers where peer != address { introduce(address, peer, in: group) }
    }

    private mutating func introduce(_ first: PeerAddress, _ second: PeerAddress, in group: Group) {
        for (client, peer) in [(first, second), (second, first)] {
            guard let socket = localSocket(client), let details = directory[peer]?.member.details else { continue }
            if group.isMesh {
                guard connections[socket]?.known.position(of: peer).isPresent == false else { continue }
                update(socket) { $0.known.insertInOrder(peer) }
            }
            statistics.introductions += 1
            send(SignallingMessage("peer-discovered", data: details), to: socket)
        }
    }

    /// Returns the other peers of a group that are closest to an address by XOR distance.
    ///
    /// - Complexity: O(size of the group × log `count`).
    func closest(_ count: Int, to address: PeerAddress, in group: Group) -> [PeerAddress] {
        var distances: [Hash256] = []
        for peer in groups[group] ?? [] where peer != address {
            let distance = peer.id.distance(to: address.id)
            guard distances.count < count || distance < distances[count - 1] else { continue }
            distances.insertInOrder(distance)
            if distances.count > count { distances.removeLast() }
        }
        return distances.map { PeerAddress(truncating: $0.distance(to: address.id)) }
    }

    /// The socket of a peer whose current announcement was made at this hub.
    private func localSocket(_ address: PeerAddress) -> Socket? {
        directory[address]?.member.hub == id ? sockets[address] : nil
    }

    private static func remove<Key>(_ address: PeerAddress, from map: inout SortedMap<Key, [PeerAddress]>, _ key: Key) {
        map[key, default: []].removeAll { $0 == address }
        if map[key]?.isEmpty == true { map[key] = nil }
    }
}

extension [PeerAddress] {
    /// The index of an address in a sorted array, or the one at which it would be inserted.
    func position(of address: PeerAddress) -> (index: Int, isPresent: Bool) {
        var (index, end) = (0, count)
        while index < end {
            let middle = (index + end) / 2
            if self[middle] < address { index = middle + 1 } else { end = middle }
        }
        return (index, index < count && self[index] == address)
    }
}
