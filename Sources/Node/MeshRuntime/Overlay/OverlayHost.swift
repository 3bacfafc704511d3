import MeshCore
import MeshOverlay

/// The overlay's state machine on a real node, with the state that ties it to the transport's connections.
///
/// The transport performs its effects, and the node's loop configures it. Only the node's thread uses it.
final class OverlayHost: @unchecked Sendable {
    /// What a transport needs to run an overlay.
    struct Configuration: Sendable {
        let settings: Mesh.OverlaySettings
        /// The hop limit of broadcasts on nodes without an overlay, which reject a higher one.
        let plainTimeToLive: Int
    }

    /// How long a connection that is no link stays open after its last use, 2 s.
    static let lingerTime: Interval = .seconds(2)

    let plainTimeToLive: Int
    private(set) var machine: Overlay.Node
    private(set) var nextRound: Instant = .zero
    private var outbox: Overlay.Node.Effects = Outbox()
    /// The sends and outputs that the transport has not performed.
    var effects: Ring<Effect<Overlay.Node>> = Ring()
    /// The peers whose connection or trust has changed since the transport last looked.
    var changed: [NodeID] = []
    /// The peers that run no overlay; each has a link outside the maximum.
    var plain: Set<NodeID> = []
    /// The peers that were reported as connected.
    var linked: Set<NodeID> = []
    /// The messages that wait for a connection, and since when.
    var waiting: [NodeID: (messages: [Overlay.Message], since: Instant)] = [:]
    var sessions: [NodeID: RelaySession] = [:]
    /// The peers whose sessions have frames that wait for a handshake.
    var handshaking: Set<NodeID> = []
    var counts: Mesh.OverlayStatus.Counts = Mesh.OverlayStatus.Counts()
    /// Publishes a notice.
    var report: (Mesh.Notice) -> Void = { _ in }

    init(_ configuration: Configuration, id: NodeID, members: [NodeID]) {
        plainTimeToLive = configuration.plainTimeToLive
        machine = Overlay.Node(
            id: id, members: members, region: Bytes(configuration.settings.region),
            settings: configuration.settings.machineSettings, random: Random(seed: .random(in: 0 ... .max)))
        step(.restarted)
    }

    /// The time at which the transport must next serve the overlay.
    var deadline: Instant { effects.isEmpty && changed.isEmpty ? nextRound : .zero }

    func step(_ input: consuming Input<Overlay.Node>) {
        machine.step(input, at: SystemClock.now.elapsed, into: &outbox)
        while !outbox.isEmpty {
            let effect = outbox.take()
            if case .setTimer(_, at: let instant) = effect { nextRound = instant } else { effects.append(effect) }
        }
    }

    /// Whether the transport should connect to a peer.
    func wantsConnection(to peer: NodeID) -> Bool { waiting[peer] != nil || plain.contains(peer) }

    /// Whether frames for a peer take its own connection, and never a route.
    func isDirect(_ peer: NodeID) -> Bool { linked.contains(peer) || plain.contains(peer) }

    /// Keeps direct links with the other voters, if this node is one.
    func pinVoters(of group: Raft.Configuration?) {
        let voters = group?.members.map(\.id).filter { group?.isVoter($0) == true } ?? []
        let others = voters.contains(machine.id) ? voters.filter { $0 != machine.id } : []
        if others != machine.pinned { step(.command(.pin(others))) }
    }

    /// Changes the limits; one that is `nil` keeps its value, except that the minimum follows a maximum below it.
    func setLimits(min minimum: Int?, max maximum: Int?) -> Result<Void, MeshError> {
        var settings = machine.settings
        settings.maxPeers = maximum ?? settings.maxPeers
        settings.minPeers = minimum ?? min(machine.settings.minimum, max(settings.maxPeers, 0))
        if let error = settings.validationError { return .failure(.configuration(error)) }
        step(.command(.limit(min: settings.minimum, max: settings.maxPeers)))
        return .success(())
    }

    /// Why there is a link with a peer.
    func reason(forLinkWith peer: NodeID) -> String? {
        guard !plain.contains(peer) else { return "the peer runs no overlay" }
        return machine.neighbours.first { $0.id == peer }.map { "as \($0.reason.purpose)" }
    }
}

extension Overlay.Reason {
    /// What a link with this reason is.
    fileprivate var purpose: String {
        switch self {
        case .ring: "a ring neighbour"
        case .pinned: "a link between voters"
        case .minimum: "a link for a node below its minimum"
        case .latency: "a faster shortcut"
        case .shortcut, .limit, .full, .unknown, .silent, .unreachable, .removed: "a shortcut"
        }
    }

    /// Why a link was evicted; `nil` if it ended otherwise.
    func evictionText(byPeer: Bool) -> String? {
        let subject = byPeer ? "evicted by the peer" : "evicted"
        switch self {
        case .ring, .pinned, .minimum, .shortcut, .latency: return "\(subject) to make room for \(purpose)"
        case .limit, .full: return "\(subject) to stay within the maximum number of peers"
        case .unknown, .silent, .unreachable, .removed: return nil
        }
    }
}
