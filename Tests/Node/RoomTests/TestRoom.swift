import MeshCore
import MeshCryptography
import MeshRoom
import MeshSignalling
import RoomSimulation

/// Networks whose signals are carried by hand, over connections that open at once and lose nothing.
struct TestRoom {
    private struct End: Hashable {
        let node: Int
        let connection: UInt32
    }

    private(set) var nodes: [Room.Network] = []
    var now: Instant = .zero + .seconds(1_000)
    /// Whether somebody sits between the two ends of each connection, with a certificate of their own.
    var isIntercepted: Bool = false
    /// Changes a message on its way from one node to another into any number of messages.
    var filter: (_ message: Bytes, _ from: Int, _ to: Int) -> [Bytes] = { message, _, _ in [message] }
    /// The pairs that ICE cannot connect.
    var blocked: [[Int]] = []
    private(set) var received: [(frame: Room.Frame, from: NodeID, at: Int)] = []
    private(set) var failures: [(cause: Room.Failure.Cause, at: Int)] = []
    private(set) var largestMessage: Int = 0
    private(set) var openedCount: Int = 0
    /// The most offers that a node has made in one step.
    private(set) var mostOffers: Int = 0
    private var others: [End: End] = [:]
    private var queue: Ring<(node: Int, input: Room.Network.Input)> = Ring()

    static func key(_ index: Int) -> PeerKey { SimulatedCryptography.key(of: NodeID(UInt64(index + 1))) }

    init(passes: [Room.Pass]) {
        var link = RoomLink(page: "http://hub/", room: "room")
        link.hubs = []
        for (index, pass) in passes.enumerated() {
            nodes.append(
                Room.Network(pass: pass, link: link, about: "", features: [], random: Random(seed: UInt64(index))))
            post(.start, to: index)
        }
    }

    init(count: Int) { self.init(passes: (0..<count).map { SimulatedKeys.grant(.writer, to: Self.key($0)) }) }

    mutating func post(_ input: Room.Network.Input, to node: Int) { queue.append((node, input)) }

    mutating func link(_ first: Int, _ second: Int) {
        post(.dial(Self.key(second)), to: first)
        advance(ticks: 2)
    }

    mutating func send(_ body: Bytes, from sender: Int, to receiver: Int) {
        post(.send(Room.Frame(.custom, body), to: nodes[receiver].id), to: sender)
    }

    mutating func advance(ticks: Int = 0) {
        settle()
        for _ in 0..<ticks {
            now = now + Room.Network.tickInterval
            for node in nodes.indices { post(.tick, to: node) }
            settle()
        }
    }

    private mutating func settle() {
        while let (node, input) = queue.popFirst() {
            let outputs = nodes[node].handle(input, at: now)
            mostOffers = max(mostOffers, outputs.count { if case .connection(_, .offer) = $0 { true } else { false } })
            for output in outputs {
                switch output {
                case .cryptography(let request):
                    let result = SimulatedKeys.perform(request.operation, as: Self.key(node))
                    post(.answer(Cryptography.Answer(id: request.id, result)), to: node)
                case .signal(let signal, to: let key):
                    post(
                        .signal(signal, from: Self.key(node)), to: Int(SimulatedCryptography.node(of: key).rawValue) - 1
                    )
                case .connection(let number, let action): perform(action, at: End(node: node, connection: number))
                case .received(let frame, from: let peer): received.append((frame, peer, node))
                case .failed(_, let failure): failures.append((failure.cause, node))
                case .hub, .joined, .left, .changed: break
                }
            }
        }
    }

    private mutating func perform(_ action: Room.Network.ConnectionAction, at end: End) {
        func hash(_ end: End) -> Bytes { Bytes(SHA256.hash([UInt8(end.node), UInt8(end.connection)])) }
        switch action {
        case .offer, .answer:
            post(
                .connection(end.connection, .described(Bytes([UInt8(end.node), UInt8(end.connection)]))), to: end.node)
        case .accept(let answer):
            let other = End(node: Int(answer[0]), connection: UInt32(answer[1]))
            let isBlocked = blocked.contains([end.node, other.node].sorted())
            if !isBlocked { (others[end], others[other], openedCount) = (other, end, openedCount + 1) }
            for (own, peer) in [(end, other), (other, end)] {
                let remote = hash(isIntercepted ? End(node: 99, connection: 0) : peer)
                post(
                    .connection(
                        own.connection, isBlocked ? .closed(detail: "") : .opened(local: hash(own), remote: remote)),
                    to: own.node)
            }
        case .transmit(let message, _):
            largestMessage = max(largestMessage, message.count)
            guard let other = others[end] else { return }
            for copy in filter(message, end.node, other.node) {
                post(.connection(other.connection, .received(copy)), to: other.node)
            }
        case .create, .candidate, .close: break
        }
    }
}
