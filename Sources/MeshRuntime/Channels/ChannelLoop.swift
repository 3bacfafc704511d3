import MeshCore

/// The event loop that runs all channels of a node on the channel thread.
///
/// An iteration visits only the channels that have input or a due timer, so idle channels do not slow down busy ones.
struct ChannelLoop: ~Copyable {
    /// The number of channels above which their timers are coalesced, and the resolution of those timers.
    private static let coalescing: (channelCount: Int, resolution: Interval) = (16, .milliseconds(50))
    /// The maximum size of ``dormant``.
    private static let dormantLimit: Int = 1_024
    /// The number of channels from which a node joins no more for its guests.
    private static let guestChannelLimit: Int = 256

    /// The maximum number of channels with open files, each of which takes four descriptors.
    private static let openLimit: Int = 64

    private struct Deadline: Comparable {
        let time: Instant
        let name: Bytes

        static func < (left: Deadline, right: Deadline) -> Bool { left.time < right.time }
    }

    let host: ChannelHost
    let peers: ChannelPeers = ChannelPeers(startTime: SystemClock.now.elapsed)
    private(set) var channels: [Bytes: HostedChannel] = [:]
    /// The channels that this node has left.
    var left: [Bytes: ChannelMembership] = [:]
    /// The channels that were read and found empty, oldest first; the node joins one if a peer turns out to have data.
    var dormant: [Bytes] = []
    /// Why the stored channels cannot be listed, and when to try again.
    private(set) var listingFailure: (text: String, retryTime: Instant)?
    private var due: [HostedChannel] = []
    /// The channels that may have open files, in the order of opening.
    private var opened: [ChannelStorage] = []
    private var deadlines: MinHeap<Deadline> = MinHeap()
    private var usageTime: Instant?
    /// The earliest time at which the records of memberships are saved again.
    var membershipSaveTime: Instant = .zero
    var publication: Publication = Publication()

    private var relay: MembershipRelay
    /// The keys of the trusted peers.
    private var keys: [NodeID: PublicKey] = [:]

    init(_ host: ChannelHost) {
        self.host = host
        relay = MembershipRelay(host)
    }

    /// Runs until the node stops.
    mutating func run() {
        openStoredChannels()
        while let input = host.takeInput() {
            var now = SystemClock.now
            let start = now.elapsed
            if let listingFailure, listingFailure.retryTime <= now.elapsed { openStoredChannels() }
            updatePeers(input, at: now)
            relay.greet(input.greeted)
            if input.hasFoundLoss { doubtRosters() }
            followReminders(at: now)
            for (index, envelope) in input.envelopes.enumerated() {
                // Settling verifies the pending signatures; otherwise a channel would drop further new items.
                if index > 0, index.isMultiple(of: Channel.Node.maxPendingVerifications) {
                    advance(at: now)
                    now = SystemClock.now
                }
                receive(envelope, at: now)
            }
            for request in input.requests { handle(request, at: now) }
            while let next = deadlines.first, next.time <= now.elapsed {
                _ = deadlines.popFirst()
                guard let channel = channels[next.name], channel.scheduledTime == next.time else { continue }
                channel.scheduledTime = nil
                markDue(channel)
            }
            advance(at: now)
            updateUsage(at: now)
            let publicationTime = publishProgressIfDue(at: now)
            let relayTime = relay.advance(linked: peers.linked, at: now.elapsed)
            let times = [
                deadlines.first?.time, listingFailure?.retryTime, saveMemberships(), publicationTime, relayTime,
            ]
            host.wait(until: times.compactMap { $0 }.min(), afterIterationFrom: start)
        }
        publishProgress(at: SystemClock.now)
        for channel in channels.values { channel.close() }
        host.memberships.save()
    }

    private mutating func openStoredChannels() {
        guard let root = host.configuration.folder else { return }
        do throws(FileError) {
            try? ChannelStorage.removeTemporaryFiles(in: root)
            for name in try ChannelStorage.names(in: root) where channels[name] == nil && left[name] == nil {
                let channel = HostedChannel(name, host, peers, at: SystemClock.now)
                channel.retry(at: SystemClock.now)
                add(channel)
            }
            listingFailure = nil
            host.configuration.problems.clear(.channelFailed)
        } catch {
            let text = "the channels cannot be listed, which is retried automatically: \(error)"
            listingFailure = (text, SystemClock.now.elapsed + .seconds(1))
            host.configuration.problems.raise(.channelFailed, text)
        }
    }

    private mutating func updatePeers(_ input: ChannelHost.LoopInbox, at now: ClockReading) {
        for peer in input.greeted { peers.answersProbes[peer] = nil }
        guard
            input.linked != nil || input.revoked != nil || input.isPaused != nil || input.keys != nil
                || input.guests != nil
        else { return }
        if let guests = input.guests { peers.guests = guests.map { Channel.Identity($0) } }
        if let keys = input.keys, let own = host.signer.identity?.publicKey {
            self.keys = keys
            peers.identities = (keys.values + [own]).sorted { $0.id < $1.id }.map { Channel.Identity($0) }
        }
        if let linked = input.linked { peers.update(linked: linked.peers, changedAt: linked.time) }
        peers.revoked = input.revoked ?? peers.revoked
        peers.isPaused = input.isPaused ?? peers.isPaused
        for channel in channels.values {
            channel.updatePeers(at: now)
            markDue(channel)
        }
    }

    private mutating func doubtRosters() {
        for channel in channels.values {
            channel.doubtRoster()
            markDue(channel)
        }
    }

    // MARK: - The table of channels

    mutating func add(_ channel: HostedChannel) {
        channels[channel.name] = channel
        dormant.removeAll { $0 == channel.name }
        markDue(channel)
        dropIfRemoved(channel)
    }

    mutating func markDue(_ channel: HostedChannel) {
        guard !channel.isDue else { return }
        channel.isDue = true
        due.append(channel)
    }

    mutating func dropIfRemoved(_ channel: HostedChannel) {
        guard channel.isRemoved, channels[channel.name] === channel else { return }
        channels[channel.name] = nil
        left[channel.name] = channel.storage.membership
        declareIfLeft(channel.name)
        usageTime = nil
    }

    /// Advances the channels that are due, and sends their messages.
    mutating func advance(at now: ClockReading) {
        for channel in due {
            channel.isDue = false
            if !channel.isRemoved { channel.advance(at: now) }
            if channel.isRemoved {
                dropIfRemoved(channel)
            } else if channel.isExpired(at: now.elapsed) {
                channel.endErasure()
                channels[channel.name] = nil
                if channel.closed == nil { dormant = dormant.suffix(Self.dormantLimit - 1) + [channel.name] }
            } else {
                declare(channel)
                schedule(channel, at: now.elapsed)
                limitDescriptors(after: channel.storage)
            }
        }
        due.removeAll(keepingCapacity: true)
        if peers.needsProgressPublished { publishProgress(at: now) }
        host.send(peers.outgoing)
        peers.outgoing = []
    }

    private mutating func limitDescriptors(after storage: ChannelStorage) {
        guard storage.isOpen, !opened.contains(where: { $0 === storage }) else { return }
        opened = opened.filter(\.isOpen) + [storage]
        if opened.count > Self.openLimit { opened.removeFirst().release() }
    }

    private mutating func schedule(_ channel: HostedChannel, at now: Instant) {
        var time = channel.nextDeadline(after: now)
        if channels.count > Self.coalescing.channelCount, time - now > Self.coalescing.resolution {
            let resolution = Self.coalescing.resolution.nanoseconds
            time = Instant(nanoseconds: (time.nanoseconds + resolution - 1) / resolution * resolution)
        }
        // An entry that is too early only causes a visit without work.
        guard channel.scheduledTime.map({ time < $0 }) ?? true else { return }
        channel.scheduledTime = time
        deadlines.insert(Deadline(time: time, name: channel.name))
    }

    /// Recomputes the usage at most once per second, because the loop runs far more often than monitoring reads.
    private mutating func updateUsage(at now: ClockReading) {
        guard usageTime.map({ now.elapsed - $0 > .seconds(1) }) ?? true else { return }
        usageTime = now.elapsed
        var usage = ChannelHost.Usage()
        for channel in channels.values where channel.isListed {
            let machine = channel.machine
            usage.channelCount += 1
            usage.entryCount += machine.entryCount
            usage.byteCount += machine.uncompactedBytes + machine.snapshotBytes
        }
        host.update(usage)
    }

    // MARK: - Envelopes

    private mutating func receive(_ envelope: ChannelEnvelope, at now: ClockReading) {
        if MembershipRelay.isMessage(envelope.content) { return relay.receive(envelope, keys: keys) }
        let peer = envelope.peer
        if let probe = ChannelProbe.decoded(envelope.content) {
            peers.answersProbes[peer] = true
            if let channel = channels[probe.channel] ?? (probe.heads.isEmpty ? nil : revive(probe.channel, at: now)) {
                channel.receive(probe, from: peer, at: now)
                markDue(channel)
            } else if probe.kind == .question {
                let kind: ChannelProbe.Kind = listingFailure == nil ? .absent : .unavailable
                let answer = probe.answer(kind)
                if probe.needsProgress(before: kind) { peers.needsProgressPublished = true }
                peers.outgoing.append(answer.envelope(to: peer))
            }
            return
        }
        guard let (name, message) = envelope.decoded() else { return }
        if name.count > Channel.Address.nameLimit, channels[name] == nil {
            acceptInvitation(message, to: name, at: now)
        }
        if channels[name] == nil, hostsForGuest(name, peer) { _ = try? channel(name, rejoins: false, at: now) }
        if channels[name] == nil, !peers.isPaused, joinsOnContact(name) {
            switch message {
            case .here:
                // Only a peer with data answers the digest of an empty replica.
                peers.outgoing.append(ChannelEnvelope(.digest(hash: 0, ask: 0), of: name, to: peer))
            case .digest(hash: 0, ask: _), .recall, .state: break
            case _: _ = revive(name, at: now)
            }
        }
        // Ignore envelopes for channels that this node has not joined.
        guard let channel = channels[name] else { return }
        channel.receive(message, from: peer, at: now)
        markDue(channel)
        if !peers.guests.isEmpty, case .push = message, channel.closed == nil, channel.isSyncing { bridge(envelope) }
    }

    /// Passes a push from a guest on to the members, or the reverse: its sender takes all its peers to be linked.
    private func bridge(_ envelope: ChannelEnvelope) {
        let guests = peers.guests.map(\.id)
        let targets = guests.contains(envelope.peer) ? peers.linked : guests
        peers.outgoing += targets.shuffled().prefix(RoomHost.fanout).map { ChannelEnvelope(envelope.content, $0) }
    }

    /// Whether to join an open channel because a guest uses it, who reaches the other members only through this node.
    private func hostsForGuest(_ name: Bytes, _ peer: NodeID) -> Bool {
        peers.guests.contains { $0.id == peer } && !peers.isPaused && name.count <= Channel.Address.nameLimit
            && channels.count < Self.guestChannelLimit
    }

    /// Whether to join a channel once a peer has data: the checkpoint author must be a member of its channels.
    private func joinsOnContact(_ name: Bytes) -> Bool {
        let configuration = host.configuration
        return dormant.contains(name)
            || name.count <= Channel.Address.nameLimit && left[name] == nil
                && configuration.settings(ofChannel: name).checkpointAuthor == configuration.node.id
    }

    private mutating func revive(_ name: Bytes, at now: ClockReading) -> HostedChannel? {
        joinsOnContact(name) ? try? channel(name, rejoins: false, at: now) : nil
    }
}
