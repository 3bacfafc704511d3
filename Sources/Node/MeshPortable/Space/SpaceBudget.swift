package import MeshCore

/// Decides whether a node accepts new data, from the room on its own disk and on those of the voters that it reaches.
///
/// A write counts against a disk until a later measurement of that disk includes it, so that no burst outruns the
/// alarm. A question follows the data on its link, and the answer says how much had been written before it.
package struct SpaceBudget: Sendable {
    package enum Refusal: Equatable, Sendable {
        case noRoom(on: NodeID)
        /// Writes that are not measured yet may have taken the room.
        case busy
    }

    private struct Disk: Sendable {
        var room: Int64
        /// The part of ``SpaceBudget/written`` that the room includes.
        var measured: Int64
        var asked: Int64
    }

    /// The room from which on writes are not counted, 1 GiB, which is more than a node writes in a second.
    private static var ampleRoom: Int64 { 1 << 30 }
    /// How often a lost report or question is made up for; a guess.
    private static var refreshInterval: Interval { .seconds(5) }

    private let id: NodeID
    /// The disks that lack ample room: this node's, and those of ``voters``.
    private var disks: SortedMap<NodeID, Disk> = SortedMap()
    private var voters: SortedSet<NodeID> = []
    private var peers: SortedSet<NodeID> = []
    private var tolerance: Int = 0
    /// The bytes of the admitted writes that have ended, and of the others; neither is negative.
    private var written: Int64 = 0
    private var inFlight: Int64 = 0
    private var reportedRoom: Int64 = Self.ampleRoom
    private var questions: SortedMap<NodeID, Int64> = SortedMap()
    private var nextRefresh: Instant = .zero

    package init(id: NodeID) { self.id = id }

    private var room: Int64 { disks[id]?.room ?? Self.ampleRoom }

    /// Whether writes must ask for admission.
    package var isLimited: Bool { !disks.isEmpty }

    /// The nodes whose disks are nearly full.
    package var alarms: [NodeID] { disks.keys.filter { disks[$0]?.room == 0 } }

    /// The time until the next measurement, in which writes of 1 GB/s would take the room, or 20 ms during an alarm.
    package var pause: Interval { room == 0 ? .milliseconds(20) : .nanoseconds(room) }

    /// Whether the writes since a disk was last asked have taken an eighth of its room.
    package var needsMeasurement: Bool { disks.values.contains { isStale($0) } }

    private func isStale(_ disk: Disk) -> Bool { written - disk.asked > disk.room / 8 }

    /// Counts a write until ``finish(_:)``, or returns why it is refused.
    package mutating func admit(_ byteCount: Int64) -> Refusal? {
        if let node = blocker(where: { $0.room < byteCount }) { return .noRoom(on: node) }
        if blocker(where: { written - $0.measured + inFlight >= $0.room }) != nil { return .busy }
        inFlight += byteCount
        return nil
    }

    package mutating func finish(_ byteCount: Int64) {
        invariant(byteCount <= inFlight, "only an admitted write ends")
        inFlight -= byteCount
        written += byteCount
    }

    private func blocker(where objects: (Disk) -> Bool) -> NodeID? {
        var nodes: [NodeID] = []
        for (node, disk) in disks where objects(disk) { nodes.append(node) }
        if nodes.contains(id) { return id }
        return nodes.count > tolerance ? nodes.first : nil
    }

    /// Notes the peers that the node reaches; one that is down gets no writes, and must not stop the others.
    ///
    /// - Parameter faulty: How many voters may lie or fail, so that no Byzantine voter can stop the writes alone.
    package mutating func note(reachable: [NodeID], voters all: [NodeID], faulty: Int) {
        let peers: SortedSet<NodeID> = SortedSet(reachable)
        let voters: SortedSet<NodeID> = SortedSet(all.filter { $0 == id || peers.contains($0) })
        if peers != self.peers || voters != self.voters { nextRefresh = .zero }
        self.peers = peers
        self.voters = voters
        tolerance = max(0, faulty - (all.count - voters.count))
        for node in disks.keys where node != id && !voters.contains(node) { disks[node] = nil }
    }

    package mutating func receive(_ message: SpaceMessage, from peer: NodeID) {
        switch message {
        case .question(let written): questions[peer] = written
        case .report(let room, let measured):
            guard voters.contains(peer) else { return }
            var disk: Disk = disks[peer] ?? Disk(room: room, measured: written, asked: written)
            disk.room = room
            disk.measured = max(disk.measured, min(measured, written))
            disks[peer] = room < Self.ampleRoom ? disk : nil
        }
    }

    /// Takes a measurement of this node's disk, if it has one, and returns the messages to send.
    package mutating func note(_ space: DiskSpace?, at now: Instant) -> [(message: SpaceMessage, to: NodeID)] {
        let room: Int64 = min(space?.room(hasAlarm: self.room == 0) ?? .max, Self.ampleRoom)
        disks[id] = room < Self.ampleRoom ? Disk(room: room, measured: written, asked: written) : nil
        let refreshes: Bool = now >= nextRefresh
        if refreshes { nextRefresh = now + Self.refreshInterval }
        if abs(room - reportedRoom) > reportedRoom / 8 || refreshes && room < Self.ampleRoom {
            reportedRoom = room
            for peer in peers where voters.contains(id) && questions[peer] == nil { questions[peer] = 0 }
        }
        var messages: [(message: SpaceMessage, to: NodeID)] = []
        for (peer, measured) in exchange(&questions, with: SortedMap()) {
            messages.append((.report(room: room, measured: measured), peer))
        }
        for (peer, disk) in disks where peer != id && (refreshes || isStale(disk)) {
            disks[peer]?.asked = written
            messages.append((.question(written: written), peer))
        }
        return messages
    }
}
