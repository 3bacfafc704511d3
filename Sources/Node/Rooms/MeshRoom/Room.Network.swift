package import MeshCore
import MeshCryptography
package import MeshSignalling

extension Room {
    /// One peer's links, its view of the room, and its routes, without I/O; tabs and native nodes both embed it.
    ///
    /// Timeouts count ticks, so that a jump of the clock or a pause of this node is not taken for a peer's silence.
    /// The wall clock only decides when passes expire.
    package struct Network: Sendable {
        /// The time between two inputs ``Input/tick``.
        package static var tickInterval: Interval { .milliseconds(250) }

        package let id: NodeID
        let profile: Profile
        let settings: Settings
        let random: Random
        let hasHubs: Bool
        var hub: SignallingClient
        var isRunning: Bool = false
        var tick: Int64 = 0
        /// The wall-clock time of the current input.
        var now: Instant = .zero
        /// The wall-clock time of the last tick, and the last tick at which that has jumped.
        var tickTime: Instant?
        var jumpTick: Int64?
        var outputs: [Output] = []
        var jobs: JobQueue = JobQueue()

        var connections: InPlaceMap<UInt32, Connection> = InPlaceMap()
        var lastConnection: UInt32 = 0
        /// The connection of each linked peer.
        var links: SortedMap<NodeID, UInt32> = SortedMap()
        /// The peers that this node wants a link with.
        var targets: SortedMap<NodeID, Target> = SortedMap()
        /// The peers that this node neither dials nor answers; none of them is a target.
        package internal(set) var blocked: [NodeID] = []

        /// The other peers whose passes were verified.
        var members: InPlaceMap<NodeID, Member> = InPlaceMap()
        var own: OwnAnnouncement = OwnAnnouncement()
        var lastRouted: UInt64 = 0
        var hasChanged: Bool = false
        /// Whether peers have announced other links without changing a route, which is reported with the next tick.
        var hasMinorChange: Bool = false
        /// The last tick at which a link or an announcement has changed.
        var changeTick: Int64 = 0
        /// The announcements that are being verified.
        var verifying: [Announcement] = []
        /// When this node last connected to a hub, and how many peers that had then.
        var welcome: (tick: Int64, peerCount: Int)?
        /// Whether that hub has counted peers, and has named none of them yet.
        var awaitsIntroduction: Bool = false
        var hasLostHub: Bool = false
        var hasNewRoutes: Bool = false
        /// The number of frames that had no route, or no room in a queue.
        package internal(set) var droppedFrames: Int = 0

        /// Creates a stopped node.
        ///
        /// - Parameters:
        ///   - pass: A pass for this node's key.
        ///   - link: Names the hubs and the network there; without hubs, the application carries the signals.
        ///   - about: At most 1 KiB that peers may show, such as a name.
        ///   - random: A generator with a new seed for each start.
        package init(
            pass: Pass, link: RoomLink, about: Bytes, features: Features, settings: Settings = Settings(),
            random: Random
        ) {
            id = Room.id(of: pass.holder)
            profile = Profile(
                pass: pass, incarnation: random.bits(.roomIncarnation), features: features.union(.writeBases),
                about: about.part(0..<min(about.count, Profile.aboutLimit)))
            self.settings = settings
            self.random = random
            hasHubs = !link.hubs.isEmpty
            hub = SignallingClient(
                key: pass.holder, hubs: link.hubs, network: link.room, allowsFallback: link.allowsFallback,
                random: random)
        }

        package var pass: Pass { profile.pass }

        /// Returns the connection of a linked peer.
        package func connection(to peer: NodeID) -> UInt32? { links[peer] }

        /// Whether frames take seconds to arrive from a peer, so that a repeated request would add to a queue.
        package func isBusy(_ peer: NodeID) -> Bool {
            (members[peer]?.nextHop.flatMap { links[$0] }.flatMap { connections[$0]?.stream.busyTicks } ?? 0) > 0
        }

        /// Whether the node is with a majority of the peers that it knows of, and has had 2 s to find all of them.
        ///
        /// A peer that it wants a link with counts until it says goodbye, is refused, or is unknown to the hub. Without
        /// hubs, nothing says how many peers there are, so the node waits those 2 s, and for its first link if one is
        /// being made.
        package var hasFoundPeers: Bool {
            guard let welcome else { return !hasHubs && tick >= 8 && (connections.count == 0 || !links.isEmpty) }
            let count = reachable.count { members[$0]?.current != nil }
            let missingCount = reachable.count - count + targets.keys.count { members[$0]?.nextHop == nil }
            guard missingCount <= count, count > 0 || !awaitsIntroduction else { return false }
            return count >= welcome.peerCount || tick - welcome.tick >= 8
        }

        /// Takes an input, and returns what must be done, in order.
        package mutating func handle(_ input: Input, at wall: Instant) -> [Output] {
            now = wall
            if case .start = input { isRunning = true }
            guard isRunning else { return [] }
            switch input {
            case .start: if !stopIfExpired() { stepHub(.start) }
            case .stop: stop(Failure(.left))
            case .tick: if !stopIfExpired() { handleTick() }
            case .retry: retry()
            case .send(let frame, to: let peer): send(frame, to: peer)
            case .answer(let answer): handle(answer)
            case .hub(let event): stepHub(event)
            case .dial(let key): dial(key, viaPeers: false)
            case .abandon(let peer): if let number = attempt(with: peer) { close(number, telling: nil) }
            case .signal(let signal, from: let key): handle(signal, from: key, viaPeers: false)
            case .connection(let number, let event): handle(event, on: number)
            case .leader(let leader): announce(leader: leader, group: own.group)
            case .group(let group): announce(leader: own.leader, group: group)
            }
            // A newcomer verifies a burst of announcements, and must know the size of the room before it dials.
            if hasNewRoutes, jobs.entries.isEmpty, isRunning { dialDueTargets() }
            if hasChanged { outputs.append(.changed) }
            hasChanged = false
            defer { outputs = [] }
            return outputs
        }

        /// Returns the number of ticks in an interval.
        func ticks(_ interval: Interval) -> Int64 { interval.nanoseconds / Self.tickInterval.nanoseconds }

        private mutating func handleTick() {
            tick += 1
            noticeJumpOfClock()
            if let deadline = hub.deadline, deadline <= elapsed { stepHub(.timer) }
            for number in connections.keys { advanceConnection(number) }
            advanceMembership()
            (hasChanged, hasMinorChange) = (hasChanged || hasMinorChange, false)
            dialDueTargets()
        }

        private mutating func stopIfExpired() -> Bool {
            guard pass.isExpired(at: now) else { return false }
            stop(Failure(.passExpired))
            outputs.append(.failed(nil, Failure(.passExpired)))
            return true
        }

        private mutating func stop(_ reason: Failure) {
            isRunning = false
            stepHub(.stop)
            for number in connections.keys { close(number, telling: reason) }
            links.removeAll()
            for peer in reachable { outputs.append(.left(peer, reason)) }
            members = InPlaceMap()
            hasChanged = true
        }

        // MARK: - The hub

        private var elapsed: Instant { .zero + Self.tickInterval * tick }

        mutating func stepHub(_ input: SignallingClient.Input) {
            for output in hub.handle(input, at: elapsed) {
                switch output {
                case .open, .write, .close, .moved: outputs.append(.hub(output))
                case .online(_, _, let count):
                    // A hub repeats its welcome with new TURN credentials, but not its introductions.
                    if welcome == nil || hasLostHub {
                        (welcome, awaitsIntroduction) = ((tick: tick, peerCount: count), count > 0)
                    }
                    (hasLostHub, hasChanged) = (false, true)
                    outputs.append(.hub(output))
                case .offline:
                    hasLostHub = true
                    outputs.append(.hub(output))
                case .sign(let request): enqueue(.proof(request.id), [request.operation])
                case .discovered(let key): handleIntroduction(to: key)
                case .signal(let signal, from: let key): handle(signal, from: key, viaPeers: false)
                case .departed(let address): targets[NodeID(max(address.id.word0, 1))]?.isAtHub = false
                case .unreachable(let address): handleAbsence(of: NodeID(max(address.id.word0, 1)))
                }
            }
        }
    }
}
