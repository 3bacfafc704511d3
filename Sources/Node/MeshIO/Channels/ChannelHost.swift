import Dispatch
package import MeshCore
import MeshServices
import Synchronization

/// Runs a node's channels on a dedicated thread, so that a large snapshot never delays the replicated log.
///
/// The thread starts when the first channel is opened. Channels use the links of the node's event loop, which forwards
/// incoming envelopes to this host and sends its outgoing ones.
package final class ChannelHost: Sendable {
    /// The reserved stream name under which presence watchers are notified.
    static let presenceStream: Bytes = ""
    /// The maximum size of the queued envelopes, 16 MiB; further ones are dropped, and anti-entropy recovers them.
    private static let queueLimit = 16 << 20

    package typealias Usage = ChannelUsage
    package typealias Action = ChannelRequest.Action

    /// The input that has accumulated since the last iteration of the loop.
    struct LoopInbox: Sendable {
        var requests: [Request] = []
        var news: ChannelPeers.News = ChannelPeers.News()
        /// The size of the envelopes.
        var byteCount = 0
    }

    private struct LoopSharedState {
        var input = LoopInbox()
        /// The connected peers, and the time of the latest new link or else of the node's start.
        var linked: (peers: [NodeID], time: Instant) = ([], .zero)
        var isPaused: Bool = false
        var revoked: [NodeID] = []
        var keys: [NodeID: PublicKey] = [:]
        var cluster: Set<NodeID>?
        var clusterRefreshTime: Instant = .zero
        /// Sends envelopes; `nil` while the node is not running.
        var send: (@Sendable ([ChannelEnvelope]) -> Void)?
        var hasThread = false
        var layout: Regions.Layout?
        var usage = Usage()
        var groupCommit: GroupCommit = GroupCommit()
    }

    package let configuration: Mesh.Configuration
    private let wakeup = Wakeup()
    private let state = Mutex(LoopSharedState())
    private let threadFinished = DispatchSemaphore(value: 0)
    package let watchers = ChannelWatchers()
    /// Shares the frames of channel envelopes.
    package let backups: QueryExchange = QueryExchange()
    /// Shares those frames too.
    package let memberships: MembershipExchange
    let keeper: CopyKeeper

    init(_ configuration: Mesh.Configuration, keeper: CopyKeeper) {
        self.keeper = keeper
        self.configuration = configuration
        memberships = MembershipExchange(configuration)
    }

    /// The signing identity; `nil` for in-process nodes, which trust each other.
    package var identity: Identity? { configuration.standing.identity }

    /// The directory that contains a subdirectory for each channel; `nil` if the node stores nothing.
    var folder: String? { configuration.folder.map { "\($0)/channels" } }

    /// The usage as of a few seconds ago, so that monitoring never waits for the channel thread.
    package var usage: Usage { state.withLock { $0.usage } }

    func update(_ usage: Usage) { state.withLock { $0.usage = usage } }

    /// Whether the node runs, and has neither used a channel nor heard of one.
    package var isUnused: Bool { state.withLock { $0.send != nil && !$0.hasThread } }

    // MARK: - Called by the application

    /// Passes a request to the channel thread, or fails it if the node is not running.
    package func post(_ request: Request) {
        if request.content.isAppend, let text = configuration.standing.writeRefusal {
            return request.fail(.configuration(text))
        }
        let needsWakeup: Bool? = state.withLock { state in
            guard state.send != nil else { return nil }
            let wasSignaled = !state.input.requests.isEmpty && !state.groupCommit.isWaiting
            state.input.requests.append(request)
            state.groupCommit.addRequest(isAppend: request.content.isAppend)
            startThread(&state)
            return !wasSignaled && !state.groupCommit.isWaiting
        }
        guard let needsWakeup else { return request.fail(.notRunning) }
        if needsWakeup { wakeup.signal() }
    }

    /// Answers a request that the channel thread has taken.
    func finish(_ request: Request, _ result: Result<Request.Answer, MeshError>, firstEdit: Channel.EntryID?) {
        if request.content.isAppend { state.withLock { $0.groupCommit.removeAppend() } }
        request.completion(result, firstEdit)
    }

    /// Stops or resumes the syncing of all channels, independently of each channel's own pause.
    func setAllPaused(_ isPaused: Bool) {
        state.withLock { state in
            state.isPaused = isPaused
            state.input.news.isPaused = isPaused
        }
        wakeup.signal()
    }

    // MARK: - Called by the node's event loop

    /// Starts accepting requests, and resumes the channels that are stored on disk.
    func open(_ send: @escaping @Sendable ([ChannelEnvelope]) -> Void) {
        watchers.reopen()
        // The thread also reports a folder that cannot be listed.
        let hasChannels = configuration.folder.map { (try? ChannelStorage.names(in: $0)) != [] } ?? false
        let hadChannels = memberships.load(identity: identity)
        state.withLock { state in
            state.linked.time = SystemClock.now.elapsed
            state.send = send
            if hasChannels || hadChannels || configuration.isCheckpointAuthor { startThread(&state) }
        }
    }

    /// Exchanges the records of memberships over a link that has just opened.
    func greet(_ peer: NodeID) {
        state.withLock { _ = $0.input.news.greeted.insert(peer) }
        send(memberships.withTable { $0.greet(peer) })
        wakeup.signal()
    }

    func update(linked: [NodeID]) {
        memberships.withTable { $0.update(linked: linked) }
        state.withLock { state in
            if linked.count > state.linked.peers.count { state.linked.time = SystemClock.now.elapsed }
            state.linked.peers = linked
            state.input.news.linked = state.linked
        }
        wakeup.signal()
    }

    /// Replaces the guests, for whom the node also hosts the channels that it does not use itself.
    func update(guests: [PublicKey]) {
        state.withLock { state in
            state.input.news.guests = guests
            if state.send != nil { startThread(&state) }
        }
        wakeup.signal()
    }

    /// Records the key of a peer before its link is reported; a node trusts only one key for each ID.
    ///
    /// - Parameter trusted: Returns the keys of all trusted peers, and is called only if that of `peer` is not known.
    func identify(_ peer: NodeID, among trusted: () -> [NodeID: PublicKey]) {
        guard identity != nil, state.withLock({ $0.keys[peer] == nil }) else { return }
        learn(trusted())
    }

    private func learn(_ keys: [NodeID: PublicKey]) {
        state.withLock { state in
            let count = state.keys.count
            state.keys.merge(keys) { known, _ in known }
            if state.keys.count > count { state.input.news.keys = Array(state.keys.values) }
        }
    }

    /// Learns the nodes of this cluster, at most once per second, because finding them takes a pass over all nodes.
    ///
    /// - Parameter trusted: Returns the trusted peers, which may belong to other clusters.
    func refreshCluster(
        at now: Instant, of node: @autoclosure () -> MeshNode, layout: @autoclosure () -> Regions.Layout?,
        _ trusted: () -> [NodeID]
    ) {
        guard state.withLock({ $0.clusterRefreshTime <= now }) else { return }
        let (node, layout) = (node(), layout())
        let cluster = Set(node.clusterMembers(among: trusted() + configuration.node.peers))
            .filter { !node.hasDeparted($0, revoked: []) }.union([node.id])
        let isNew = state.withLock { state in
            state.clusterRefreshTime = now + .seconds(1)
            guard state.cluster != cluster || state.layout != layout else { return false }
            (state.layout, state.input.news.layout) = (layout, layout)
            (state.cluster, state.input.news.cluster) = (cluster, SortedSet(cluster))
            return true
        }
        if isNew { wakeup.signal() }
    }

    package func invalidateCluster() { state.withLock { $0.clusterRefreshTime = .zero } }

    /// Records nodes whose keys were revoked.
    func update(revoked: [NodeID]) {
        memberships.withTable { $0.forget(revoked) }
        state.withLock { state in
            state.revoked += revoked
            state.input.news.revoked = state.revoked
        }
        wakeup.signal()
    }

    /// Records that the node's log folder was emptied or rolled back.
    func noteLostLog() {
        state.withLock { $0.input.news.hasFoundLoss = true }
        wakeup.signal()
    }

    /// Records that a node is running, which the next step learns.
    package func noteContact(with peer: NodeID) { state.withLock { _ = $0.input.news.contacted.insert(peer) } }

    /// Queues envelopes from peers, or drops them if the node has no channels and need not answer.
    ///
    /// - Parameter trusted: Returns the keys of all trusted peers, which include some that have never had a link.
    func receive(_ arrived: [(content: [UInt8], from: NodeID)], among trusted: () -> [NodeID: PublicKey]) {
        if arrived.contains(where: { MembershipRelay.isOffer($0.content) }) { learn(trusted()) }
        var arrived = arrived.filter { !backups.receive($0.content, from: $0.from) }
        for (content, peer) in arrived where MembershipRecords.isMessage(content) {
            send(memberships.receive(content, from: peer))
            state.withLock { if $0.send != nil { startThread(&$0) } }
        }
        arrived.removeAll { MembershipRecords.isMessage($0.content) }
        let isWanted = state.withLock { state in
            if state.send != nil, !state.hasThread,
                arrived.contains(where: {
                    ChannelProbe.isProbe($0.content) || ChannelEnvelope.isOfClosedChannel($0.content)
                        || MembershipRelay.isMessage($0.content)
                })
            {
                startThread(&state)
            }
            guard state.hasThread else { return false }
            for (content, peer) in arrived where state.input.byteCount < Self.queueLimit {
                state.input.byteCount += content.count
                state.input.news.envelopes.append(ChannelEnvelope(content, peer))
            }
            return !state.groupCommit.isWaiting
        }
        if isWanted { wakeup.signal() }
    }

    /// Closes all channels, and waits until their files are released.
    func close() {
        let (hasThread, remaining) = state.withLock { state in
            let result = (state.hasThread, state.hasThread ? [] : state.input.requests)
            state.send = nil
            return result
        }
        for request in remaining { request.fail(.notRunning) }
        if hasThread {
            wakeup.signal()
            threadFinished.wait()
        }
        state.withLock { $0 = LoopSharedState() }
        watchers.finishAll()
    }

    // MARK: - The thread

    private func startThread(_ state: inout LoopSharedState) {
        guard !state.hasThread else { return }
        state.hasThread = true
        (state.input.news.linked, state.input.news.revoked) = (state.linked, state.revoked)
        (state.input.news.isPaused, state.input.news.keys) = (state.isPaused, Array(state.keys.values))
        DispatchQueue(label: "mesh.channels", qos: .userInitiated).async { [self] in
            var loop: Loop = Loop(self)
            // A channel that fails does not stop the others.
            try? loop.iterate()
            loop.channels.stop()
            let remaining = self.state.withLock { state in
                defer { state.input = LoopInbox() }
                return state.input.requests
            }
            for request in remaining { request.fail(.notRunning) }
            threadFinished.signal()
        }
    }

    private struct Loop: EventLoop {
        private let host: ChannelHost
        var channels: DurableChannelHost<NativeChannelPlatform>
        private var start: Instant = .zero

        init(_ host: ChannelHost) {
            let platform: NativeChannelPlatform = NativeChannelPlatform(host)
            self.host = host
            channels = DurableChannelHost(platform.plan, on: platform, random: Random(seed: .random(in: 0 ... .max)))
        }

        mutating func beginIteration() -> Bool {
            guard let input = host.takeInput() else { return false }
            start = SystemClock.now.elapsed
            channels.beginIteration(input.news, input.requests.map { ($0.content, $0) })
            return true
        }

        mutating func perform(_ phase: LoopPhase) { channels.perform(phase) }

        func wait() { host.wait(until: channels.nextDeadline, afterIterationFrom: start) }
    }

    /// Removes and returns the pending input, or returns `nil` once the node has stopped.
    private func takeInput() -> LoopInbox? {
        state.withLock { state in
            guard state.send != nil else { return nil }
            state.groupCommit.beginIteration()
            defer { state.input = LoopInbox() }
            return state.input
        }
    }

    func send(_ envelopes: [ChannelEnvelope]) {
        guard !envelopes.isEmpty, let send = state.withLock({ $0.send }) else { return }
        send(envelopes)
    }

    /// Waits for input or a deadline, or briefly for the next appends of the callers that were just answered.
    ///
    /// - Parameter start: The time at which the last iteration started.
    private func wait(until deadline: Instant?, afterIterationFrom start: Instant) {
        guard state.withLock({ $0.groupCommit.beginWaiting() }) else { return wakeup.wait(until: deadline) }
        var now = SystemClock.now.elapsed
        // A pause in the arrivals is worth at most the commit that it may save.
        let (pause, end) = (now - start, now + GroupCommit.maxDelay)
        var (missing, pauseEnd) = (Int.max, now)
        while now < end {
            let count = state.withLock { $0.groupCommit.missingCount }
            if count < missing { (missing, pauseEnd) = (count, now + pause) }
            guard count > 0, now < pauseEnd else { return }
            wakeup.wait(until: min(pauseEnd, end))
            now = SystemClock.now.elapsed
        }
    }
}
