import MeshCore

/// Tracks the writes, reads and subscriptions of the gossip state, and hides the chunks of large values from them.
struct GossipRequestTracker: Sendable {
    /// The pending writes, in the order in which the node answers them.
    private var writes: Ring<RequestToken> = Ring()
    /// The reads that wait for chunks, the oldest first.
    private var reads: [(token: RequestToken, key: Bytes, deadline: Instant)] = []
    /// Each pattern is a key, or a prefix followed by `*`.
    private var subscriptions: [(token: RequestToken, pattern: Bytes)] = []
    /// The changes that subscribers get once their chunks have arrived.
    private var changes: SortedMap<Bytes, Gossip.Version> = SortedMap()
    /// The number of the last write, from a random start, which tells its chunks from those of other writes.
    private var number: UInt64

    init(seed: UInt64) { number = seed }

    var nextDeadline: Instant? { reads.first?.deadline }

    // MARK: Requests

    /// Passes on a command that the node answers with `stored` or `rejected`.
    mutating func write(_ command: Gossip.Command, for token: RequestToken, _ effects: inout RequestEffects) {
        writes.append(token)
        effects.commands.append(.gossip(command))
    }

    /// The command that writes or deletes a key, in chunks if necessary.
    mutating func command(
        setting key: Bytes, to value: Bytes?, for timeToLive: Interval?, _ gossip: borrowing Gossip.Node
    ) throws(RequestFailure) -> Gossip.Command {
        number &+= 1
        if let all = try ChunkedGossipValue.assignments(key, value, number: number, gossip) {
            return .setAll(all, for: timeToLive)
        }
        guard let value else { return .delete(key: key) }
        return timeToLive.map { .setExpiring(key: key, value: value, for: $0) } ?? .set(key: key, value: value)
    }

    /// Reads a key, and waits until the deadline for the chunks that are missing.
    mutating func read(
        _ key: Bytes, for token: RequestToken, _ gossip: borrowing Gossip.Node, at now: Instant,
        until deadline: Instant, _ effects: inout RequestEffects
    ) {
        switch ChunkedGossipValue.read(key, gossip) {
        case .value(let value): effects.complete(token, .success(.value(value)))
        case .incomplete where deadline <= now: effects.complete(token, .failure(.rejected(.busy)))
        case .incomplete: reads.append((token, key, deadline))
        }
    }

    mutating func subscribe(_ pattern: Bytes, for token: RequestToken, _ effects: inout RequestEffects) {
        subscriptions.append((token, pattern))
        effects.commands.append(.gossip(.subscribe(pattern)))
    }

    mutating func unsubscribe(_ token: RequestToken, _ effects: inout RequestEffects) {
        guard let index = subscriptions.firstIndex(where: { $0.token == token }) else { return }
        let pattern = subscriptions.remove(at: index).pattern
        guard !subscriptions.contains(where: { $0.pattern == pattern }) else { return }
        effects.commands.append(.gossip(.unsubscribe(pattern)))
    }

    /// Repeats the subscriptions, which the node has lost in a restart.
    func resubscribe(_ effects: inout RequestEffects) {
        for pattern in SortedSet(subscriptions.map { $0.pattern }) {
            effects.commands.append(.gossip(.subscribe(pattern)))
        }
    }

    /// Fails all requests because the node is stopping.
    mutating func failAll(_ effects: inout RequestEffects) {
        while let token = writes.popFirst() { effects.complete(token, .failure(.outcomeUnknown)) }
        for read in exchange(&reads, with: []) { effects.complete(read.token, .failure(.stopped)) }
    }

    // MARK: Results

    mutating func handle(_ output: Gossip.Output, _ effects: inout RequestEffects) {
        switch output {
        case .stored: effects.complete(writes.popFirst(), .success(.done))
        case .rejected(_, let reason): effects.complete(writes.popFirst(), .failure(.invalidEntry(reason)))
        case .changed(let key, let value, let version):
            guard !ChunkedGossipValue.isChunkKey(key), !Gossip.isWriteRecord(key) else { return }
            let isChunked = value.flatMap { ChunkedGossipValue($0) } != nil
            changes[key] = isChunked ? version : nil
            if !isChunked { publish(key, value, version, &effects) }
        case .ignored: break
        }
    }

    /// Completes the reads and publishes the changes whose chunks have arrived.
    mutating func complete(_ node: borrowing MeshNode, at now: Instant, _ effects: inout RequestEffects) {
        guard !reads.isEmpty || !changes.isEmpty, let gossip = node.gossip else { return }
        for (token, key, deadline) in exchange(&reads, with: []) {
            read(key, for: token, gossip, at: now, until: deadline, &effects)
        }
        for (key, version) in exchange(&changes, with: SortedMap()) {
            switch ChunkedGossipValue.read(key, gossip) {
            case .value(let value): publish(key, value, version, &effects)
            case .incomplete: changes[key] = version
            }
        }
    }

    private func publish(_ key: Bytes, _ value: Bytes?, _ version: Gossip.Version, _ effects: inout RequestEffects) {
        for (token, pattern) in subscriptions {
            let isPrefix = pattern.slice.last == UInt8(ascii: "*")
            guard isPrefix ? key.slice.starts(with: pattern.slice.dropLast()) : key == pattern else { continue }
            effects.reports.append(.changed(token, key: key, value: value, version: version))
        }
    }
}
