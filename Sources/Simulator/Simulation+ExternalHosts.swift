public import MeshCore

/// What a simulation keeps for nodes whose disks and kernels are outside it, as those of processes are.
///
/// The simulation still decides when their faults begin and end, and how long a sync takes.
@usableFromInline
struct ExternalHosts<Message: Sendable>: Sendable {
    /// The messages for nodes that were down, whose kernels may still answer.
    @usableFromInline var missed: [(message: Message, node: NodeID, time: Instant)] = []
    /// The nodes whose disks are due to have a bit flipped.
    var rotten: [NodeID] = []
}

extension Simulation {
    package mutating func useExternalHosts() { if external == nil { external = ExternalHosts() } }

    package mutating func takeMissedMessages() -> [(message: Machine.Message, node: NodeID, time: Instant)] {
        defer { external?.missed = [] }
        return external?.missed ?? []
    }

    /// Sends a message in the name of a node that is down.
    package mutating func send(_ message: Machine.Message, from node: NodeID, to peer: NodeID) {
        var (fingerprint, noObserver) = (Digest(), NoObserver<Machine>())
        message.digest(into: &fingerprint)
        transmit(message, fingerprint.value, from: position(node), to: peer, &noObserver)
    }

    /// Makes something outside the machines a part of the digest.
    package mutating func mixIntoDigest(_ value: UInt64) { runningDigest.mix(value) }

    package func clock(of node: NodeID) -> NodeClock { hosts[position(node)].clock }

    /// The time that a slow node takes for each input; zero for a node that is not slow.
    package func stepLength(of node: NodeID) -> Interval { hosts[position(node)].stepLength }

    // MARK: Disk faults

    /// Returns the share of a disk's operations that a fault hits, and whether it hits the next one.
    package func exposure(of node: NodeID, to fault: DiskFault) -> (share: Ratio, hitsNext: Bool) {
        let host = position(node)
        guard mayHappen(fault, host) else { return (.zero, false) }
        let share = activeDiskFaults[host].isPersistent(fault) ? .one : disk.faults.share(of: fault)
        return (share, waitsForOperation(fault, of: node))
    }

    /// Returns how many bits of a disk are due to flip.
    package mutating func takeBitRot(of node: NodeID) -> Int {
        defer { external?.rotten.removeAll { $0 == node } }
        return external?.rotten.count { $0 == node } ?? 0
    }

    /// Records that a fault has hit an operation; a torn write cuts the power.
    package mutating func noteHit(
        of fault: DiskFault, at node: NodeID, observing observer: inout some Observer<Machine>
    ) {
        let host = position(node)
        guard fault != .tornWrite else { return losePower(host, &observer) }
        _ = activeDiskFaults[host].take(fault)
        if fault != .full { _ = admits(fault, host) }
    }

    /// Stops a node that has failed because of its disk, and restarts it as a supervisor would.
    package mutating func supervise(_ node: NodeID, observing observer: inout some Observer<Machine>) {
        crash(node, .clean, observing: &observer)
        startLater(position(node), after: disk.restartDelay)
    }

    // MARK: Syncs

    /// Returns when a sync that begins now ends, unless the disk stalls.
    package mutating func beginSync(at node: NodeID) -> Instant {
        let host = position(node)
        hosts[host].lanes.runCount &+= 1
        let key = hosts[host].lanes.runCount
        let bits = random.bits(.disk, UInt64(UInt(bitPattern: host)), UInt64(bitPattern: now.nanoseconds), key)
        let sync = hosts[host].lanes.slowSync ?? disk.syncLatency
        return now + disk.writeLatency.sample(bits) + sync.sample(Random.further(bits, 1)) + delay(host, key)
    }

    package func isDiskStalled(of node: NodeID) -> Bool { hosts[position(node)].lanes.stalledUntil > now.nanoseconds }

    /// Counts one side of the moment at which a sync takes effect, and crashes the node if a line says so.
    package mutating func passSync(at node: NodeID, isBefore: Bool, observing observer: inout some Observer<Machine>) {
        let host = position(node)
        if !isBefore { hosts[host].lanes.syncCount += 1 }
        if let crash = dueSyncCrash(host, isBefore: isBefore) { performCrash(for: crash, &observer) }
    }
}
