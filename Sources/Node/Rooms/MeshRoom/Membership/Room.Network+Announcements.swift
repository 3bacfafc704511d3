import MeshCore
import MeshCryptography

/// Tells every peer the links of every other, by flooding and by periodic summaries.
///
/// Source: link-state routing, as in Moy, "OSPF Version 2", RFC 2328, sections 13 and 16.
extension Room.Network {
    /// The most peers that a node remembers.
    static var memberLimit: Int { 512 }
    /// How long an unreachable peer is remembered.
    private static var retention: Interval { .seconds(120) }

    /// A peer whose pass was verified.
    struct Member: Sendable {
        var profile: Room.Profile
        var announcement: Room.Announcement?
        /// `nil` while the peer is unreachable.
        var nextHop: NodeID?
        /// The last tick at which the peer was reachable or new.
        var seenTick: Int64
        /// Whether it has said goodbye since its announcement.
        var hasLeft: Bool = false
        var failure: Room.Failure?
        /// The number of its latest routed frame.
        var lastRouted: UInt64 = 0

        /// The announcement, unless an earlier incarnation made it.
        var current: Room.Announcement? {
            announcement?.profile.incarnation == profile.incarnation ? announcement : nil
        }
    }

    /// What this node has announced.
    struct OwnAnnouncement: Sendable {
        var latest: Room.Announcement?
        var sequence: UInt64 = 0
        var leader: NodeID?
        var group: UInt64 = 0
        /// The tick from which a new announcement is due; `nil` if the latest is up to date.
        var dueTick: Int64?
        /// The tick of the last announcement; there is at most one in each.
        var tick: Int64 = -1
    }

    /// Adds or updates a member; returns `false` if there is no room, or if another key has its id.
    mutating func register(_ other: Room.Profile) -> Bool {
        let peer = Room.id(of: other.pass.holder)
        if members.count >= Self.memberLimit { forget { $0.nextHop == nil } }
        let known = members[peer]
        guard peer != id,
            known.map({ $0.profile.pass.holder == other.pass.holder }) ?? (members.count < Self.memberLimit)
        else { return false }
        if known?.profile.incarnation != other.incarnation {
            if known?.nextHop != nil { outputs.append(.left(peer, Room.Failure(.closed, "the peer has restarted"))) }
            members[peer] = Member(profile: other, announcement: known?.announcement, seenTick: tick)
        }
        members[peer]?.hasLeft = false
        return true
    }

    private mutating func forget(where isObsolete: (Member) -> Bool) {
        for peer in members.keys where members[peer].map(isObsolete) == true { members[peer] = nil }
    }

    mutating func advanceMembership() {
        let (now, oldest) = (self.now, tick - ticks(Self.retention))
        let expired = members.keys.filter { members[$0]?.profile.pass.isExpired(at: now) == true }
        for peer in expired {
            if let number = links[peer] { fail(number, Room.Failure(.passExpired)) }
            members[peer]?.failure = Room.Failure(.passExpired)
            members[peer]?.hasLeft = true
        }
        if !expired.isEmpty { updateRoutes() }
        forget { $0.nextHop == nil && ($0.seenTick < oldest || $0.profile.pass.isExpired(at: now)) }
        announceIfDue()
        let period: Int64 = tick - changeTick < 16 ? 4 : 16
        if tick % period == 0, !links.isEmpty { sendSummary(to: links.keys[Int(tick / period % Int64(links.count))]) }
    }

    // MARK: - This node's announcement

    /// - Parameter isUrgent: `false` for a link that makes no peer reachable, which waits a second for further ones.
    mutating func handleChangeOfLinks(isUrgent: Bool = true) {
        (own.dueTick, hasChanged) = (isUrgent ? tick : own.dueTick ?? tick + 4, true)
        announceIfDue()
        updateRoutes()
    }

    mutating func announce(leader: NodeID?, group: UInt64) {
        guard leader != own.leader || group != own.group else { return }
        (own.leader, own.group, own.dueTick) = (leader, group, tick)
        announceIfDue()
    }

    private mutating func announceIfDue() {
        guard let due = own.dueTick, due <= tick, own.tick < tick else { return }
        (own.dueTick, own.tick) = (nil, tick)
        // Start from the clock, so that a restarted node usually supersedes its earlier announcements at once.
        own.sequence = max(own.sequence &+ 1, UInt64(clamping: now.nanoseconds / 1_000_000))
        let neighbours = links.map { Room.Neighbour(id: $0.key, isRelayed: connections[$0.value]?.isRelayed == true) }
        let announcement = Room.Announcement(
            profile: profile, sequence: own.sequence, neighbours: neighbours, leader: own.leader, group: own.group)
        enqueue(.publish(announcement), [.sign(announcement.signedText, context: Room.Announcement.context)])
    }

    mutating func publish(_ unsigned: Room.Announcement, signature: Bytes?) {
        guard let signature else { return own.dueTick = tick }
        var announcement = unsigned
        announcement.signature = signature
        own.latest = announcement
        let frame = Room.Frame(.announcement, Room.encode(announcement))
        for number in links.values { transmit(frame, on: number) }
    }

    // MARK: - The announcements of others

    private func sequence(of peer: NodeID) -> UInt64 {
        peer == id ? own.sequence : members[peer]?.announcement?.sequence ?? 0
    }

    mutating func handleAnnouncement(_ body: Bytes, from peer: NodeID) {
        guard let announcement = Room.decode(Room.Announcement.self, from: body), !jobs.isFull,
            announcement.sequence > sequence(of: announcement.origin), !verifying.contains(announcement),
            let checks = try? verifications(of: announcement.profile.pass)
        else { return }
        let proof = Cryptography.Operation.verify(
            announcement.signedText, context: Room.Announcement.context, signature: announcement.signature,
            signer: announcement.profile.pass.holder)
        verifying.append(announcement)
        enqueue(.accept(announcement, from: peer), checks + [proof])
    }

    mutating func accept(_ announcement: Room.Announcement, from sender: NodeID) {
        let origin = announcement.origin
        guard announcement.sequence > sequence(of: origin) else { return }
        if announcement.profile.pass.holder == pass.holder {
            // An earlier incarnation had a clock that was ahead.
            (own.sequence, own.dueTick) = (announcement.sequence, tick)
            return
        }
        // While there is a link, its handshake says which incarnation is running.
        guard links.contains(origin) || register(announcement.profile),
            members[origin]?.profile.pass.holder == announcement.profile.pass.holder
        else { return }
        let before = members[origin]?.current
        if before?.leader != announcement.leader || before?.group != announcement.group { hasChanged = true }
        members[origin]?.announcement = announcement
        let frame = Room.Frame(.announcement, Room.encode(announcement))
        for (peer, number) in links where peer != sender && mustPass(announcement, from: sender, to: peer) {
            transmit(frame, on: number)
        }
        updateRoutes()
    }

    /// Whether nobody else is known to send an announcement to a linked peer; summaries repair a wrong guess.
    ///
    /// The origin sends it to its neighbours, so a full mesh forwards nothing. Of those that are linked to the peer,
    /// the one with the smallest id passes it on.
    private func mustPass(_ announcement: Room.Announcement, from sender: NodeID, to peer: NodeID) -> Bool {
        guard peer != announcement.origin, !announcement.lists(peer) else { return false }
        func reaches(_ node: NodeID) -> Bool {
            members[node]?.current?.lists(peer) == true && members[peer]?.current?.lists(node) == true
        }
        guard announcement.lists(id) else {
            return !reaches(sender) && !announcement.neighbours.contains { reaches($0.id) }
        }
        return !announcement.neighbours.contains { $0.id < id && reaches($0.id) }
    }

    /// Sends the ids and sequence numbers of the announcements that this node has.
    mutating func sendSummary(to peer: NodeID) {
        var writer = WireWriter()
        for origin in members.keys + [id] { writer.fields(origin, sequence(of: origin)) }
        send(Room.Frame(.summary, Bytes(writer.take())), to: peer)
    }

    mutating func handleSummary(_ body: Bytes, from peer: NodeID) {
        var (reader, known) = (WireReader(body), SortedMap<NodeID, UInt64>())
        for _ in 0...Self.memberLimit {
            guard let origin = try? reader.node(), let sequence = try? reader.number() else { break }
            known[origin] = sequence
        }
        for case let announcement? in [own.latest] + reachable.map({ members[$0]?.announcement })
        where announcement.sequence > known[announcement.origin] ?? 0 {
            send(Room.Frame(.announcement, Room.encode(announcement)), to: peer)
        }
    }
}
