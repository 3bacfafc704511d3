import MeshCore

/// The loop of all channels of a node, in their thread.
struct ChannelLoop: ~Copyable {
    private let host: ChannelHost
    private var channels: [Bytes: any OpenedChannel] = [:]
    private var linked: [NodeID] = []
    private var revoked: [NodeID] = []
    /// Channels that exchange nothing with other nodes.
    private var paused: Set<Bytes> = []
    private var useTime: Instant?
    /// Programs that wait for a node with the same content.
    private var agreements: [(since: Moment, reply: Reply<Int>)] = []

    init(_ host: ChannelHost) { self.host = host }

    /// Runs until the node ends.
    mutating func run() {
        if let folder = host.folder { for name in ChannelFolder.names(in: folder) { _ = channel(name) } }
        while let mail = host.takeMail() {
            var now = SystemClock.now
            if let linked = mail.linked {
                self.linked = linked
                for (name, channel) in channels where !paused.contains(name) {
                    channel.take(.command(.reach(linked)), at: now)
                }
            }
            if let revoked = mail.revoked {
                self.revoked = revoked
                for channel in channels.values { channel.take(.command(.dismiss(revoked)), at: now) }
            }
            for (place, letter) in mail.letters.enumerated() {
                // Settling judges signatures; without it a channel would drop the news of further letters.
                if place > 0, place.isMultiple(of: Channel.Node.judgementLimit) {
                    settle(at: now)
                    now = SystemClock.now
                }
                // Letters of channels that this node does not have are for others.
                guard let (name, message) = letter.opened(), let channel = channels[name], !paused.contains(name)
                else { continue }
                channel.take(.receive(message, from: letter.peer), at: now)
            }
            for request in mail.requests { take(request, at: now) }
            settle(at: now)
            answerAgreements(at: now)
            noteUse(at: now)
            host.wait(until: channels.values.compactMap(\.nextDeadline).min())
        }
        for channel in channels.values { try? channel.close(.notRunning) }
        for agreement in agreements { agreement.reply(.failure(.notRunning)) }
    }

    /// Counts at most once a second; every channel wakes the loop more often than a monitor reads.
    private mutating func noteUse(at now: Moment) {
        guard useTime.map({ now.elapsed - $0 > .seconds(1) }) ?? true else { return }
        useTime = now.elapsed
        var use = ChannelHost.Use()
        for channel in channels.values {
            let health = SharedChannel.Health("", channel.machine, isPaused: false)
            use.channelCount += 1
            use.entryCount += health.entryCount
            use.byteCount += health.byteCount
        }
        host.note(use)
    }

    private mutating func answerAgreements(at now: Moment) {
        guard let oldest = agreements.first else { return }
        let isAgreed = channels.allSatisfy { name, channel in
            let machine = channel.machine
            return paused.contains(name) || machine.present.count < 2
                || machine.lastAgreement.map { $0 >= oldest.since.wall } ?? false
        }
        let isLate = now.elapsed - oldest.since.elapsed > host.configuration.patience
        guard isAgreed || isLate else { return }
        agreements.removeFirst()
        oldest.reply(isAgreed ? .success(channels.count) : .failure(.outcomeUnknown))
        answerAgreements(at: now)
    }

    private mutating func take(_ request: ChannelHost.Request, at now: Moment) {
        switch request {
        case .append(let name, let order):
            switch channel(name) {
            case .success(let channel): channel.append(order, at: now)
            case .failure(let error): order.reply(.failure(error))
            }
        case .inspect(let name, let body): body(channel(name).map(\.machine))
        case .list(let reply): reply(.success(channels.keys.sorted()))
        case .command(let name, let command):
            if case .success(let channel) = channel(name) { channel.take(.command(command), at: now) }
        case .agree(let since, let reply): agreements.append((since, reply))
        case .setPaused(let name, let isPaused, let reply):
            reply(
                channel(name).map { channel in
                    if isPaused { paused.insert(name) } else { paused.remove(name) }
                    channel.take(.command(.reach(isPaused ? [] : linked)), at: now)
                })
        case .health(let reply):
            reply(
                .success(
                    channels.sorted { $0.key < $1.key }.map { name, channel in
                        SharedChannel.Health(name, channel.machine, isPaused: paused.contains(name))
                    }))
        }
    }

    private mutating func settle(at now: Moment) {
        var letters: [ChannelLetter] = []
        for (name, channel) in channels {
            let before = letters.count
            do throws(FileError) {
                for stream in try channel.settle(at: now, into: &letters) { host.watchers.tell(name, stream) }
                if paused.contains(name) { letters.removeSubrange(before...) }
            } catch {
                // The other channels go on; the next request opens this one again.
                try? channel.close(.storage(error))
                channels[name] = nil
            }
        }
        host.send(letters)
    }

    /// The channel with a name, which this node joins now if it has not before.
    private mutating func channel(_ name: Bytes) -> Result<any OpenedChannel, MeshError> {
        if let present = channels[name] { return .success(present) }
        guard !name.isEmpty, name.count <= ChannelHost.nameLimit else {
            return .failure(.configuration("the name of a channel has 1 to \(ChannelHost.nameLimit) bytes"))
        }
        let now = SystemClock.now
        var system = SystemRandomNumberGenerator()
        let machine = Channel.Node(
            id: host.configuration.node.id, members: [], isOpen: true, settings: Channel.Settings(),
            random: Random(seed: system.next()))
        let opened: any OpenedChannel
        do throws(FileError) {
            if let folder = host.folder {
                try ChannelFolder.make(folder)
                var storage = host.configuration.storage
                storage.segmentBytes = min(storage.segmentBytes, 1 << 20)
                let log = try LogDriver<Channel.Stable>(
                    opening: ChannelFolder.path(of: name, in: folder), settings: storage)
                opened = ChannelDriver(name, machine, log, host.signer, at: now)
            } else {
                opened = ChannelDriver(name, machine, VolatileJournal<Channel.Stable>(), host.signer, at: now)
            }
        } catch {
            return .failure(.storage(error))
        }
        opened.take(.command(.reach(linked)), at: now)
        opened.take(.command(.dismiss(revoked)), at: now)
        opened.take(.command(.appear(status: "", capabilities: [])), at: now)
        channels[name] = opened
        return .success(opened)
    }
}
