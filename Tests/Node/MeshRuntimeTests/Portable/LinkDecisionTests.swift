import MeshCore
import MeshRoom
import MeshRuntime
import Testing

@Suite("The decisions about links")
struct LinkDecisionTests {
    private struct Endpoint: IPEndpoint {
        let address: Address

        init(_ port: UInt16) { address = Address(host: "numeric", port: port) }
        init?(_ address: Address) { if address.host == "numeric" { self.address = address } else { return nil } }
    }

    private let limits = TCPTransport.Limits()
    private let name = Address(host: "name", port: 1)
    private let key = Identity().publicKey

    private func time(_ milliseconds: Int64) -> Instant { .zero + .milliseconds(milliseconds) }

    @Test("Both ends keep the same of two simultaneous connections, in whichever order they arrive")
    func rivals() {
        let (small, large) = (NodeID(1), NodeID(2))
        // The first is dialed by the larger id, and the second by the smaller.
        for tunnels in [[false, false], [false, true], [true, false], [true, true]] {
            for (own, peer) in [(small, large), (large, small)] {
                let links = [large, small].indices.map {
                    LinkRivalry(instance: 1, isInitiator: [large, small][$0] == own, isTunnel: tunnels[$0])
                }
                let survivor = tunnels == [true, false] ? 1 : 0
                #expect(links[survivor].replaces(links[1 - survivor], at: own, with: peer))
                #expect(!links[1 - survivor].replaces(links[survivor], at: own, with: peer))
                let restarted = LinkRivalry(instance: 2, isInitiator: own == small, isTunnel: true)
                #expect(links.allSatisfy { restarted.replaces($0, at: own, with: peer) })
            }
        }
    }

    @Test("The backoff doubles up to its limit, and after a lost link the smaller id waits for the larger")
    func backoff() {
        var dialer = Dialer<Endpoint>(from: NodeID(1), to: NodeID(2), limits, at: .zero)
        #expect(dialer.nextDial == time(1_000))
        for attempt in 0..<70 {
            dialer.backOff(wasLinked: false, limits, at: .zero, bits: Random.further(1, UInt64(attempt)))
            let longest = min(Int64(50) << min(attempt, 10), 5_000)
            #expect((time(longest / 2)...time(longest)).contains(dialer.nextDial))
        }
        dialer.noteMessage(at: .zero)
        #expect(dialer.nextDial > .zero)
        dialer.noteLink()
        dialer.backOff(wasLinked: true, limits, at: .zero, bits: 1)
        #expect((time(1_025)...time(1_050)).contains(dialer.nextDial) && !dialer.hasFailed)
        dialer.noteMessage(at: .zero)
        #expect(dialer.nextDial == .zero)
    }

    @Test("Each address of a name is tried in turn, and the name is resolved again at most once a second")
    func addresses() {
        var dialer = Dialer<Endpoint>(from: NodeID(2), to: NodeID(1), limits, at: .zero)
        #expect(dialer.dial(name, at: .zero) == .resolve(name))
        dialer.hurry(at: .zero)
        #expect(dialer.nextDial == .distantFuture)
        dialer.resolved([Endpoint(1), Endpoint(2)], at: .zero)
        for (port, now) in [(1, 0), (2, 100), (1, 1_000), (2, 1_100)] as [(UInt16, Int64)] {
            #expect(dialer.dial(name, at: time(now)) == .connect(Endpoint(port)))
            dialer.backOff(wasLinked: false, limits, at: time(now), bits: 0)
        }
        #expect(dialer.dial(name, at: time(2_000)) == .resolve(name))
        dialer.resolved([], at: time(2_000))
        #expect(dialer.dial(name, at: time(2_000)) == .fail)
        dialer.noteNewAddress()
        #expect(dialer.dial(Endpoint(3).address, at: time(2_000)) == .connect(Endpoint(3)))
    }

    @Test("A search dials each address of its hosts once, and reports the peers at addresses that are gone")
    func search() {
        var search = HostSearch<Endpoint>(hosts: [name], interval: .seconds(30))
        #expect(search.hostsToResolve(hasLink: false, at: .zero) == [name])
        #expect(search.hostsToResolve(hasLink: true, at: time(1_000)) == [])
        #expect(search.resolved(name, to: [Endpoint(1), Endpoint(2)], limit: 9, at: .zero) == [])
        search.begin(at: Endpoint(1))
        #expect(search.due(at: .zero) { _ in false } == [Endpoint(2)])
        let contact = search.note(key, at: Endpoint(1))
        search.end(at: Endpoint(1), isLinked: false, .zero)
        #expect(search.nextDeadline(after: .zero) == time(100))
        #expect(search.due(at: time(100)) { $0 == key } == [Endpoint(2)])
        #expect(search.resolved(name, to: [Endpoint(2)], limit: 9, at: time(100)) == [contact])
    }

    @Test("A silent link is pinged and then closed, and so is one that takes no bytes")
    func health() {
        var health = LinkHealth(at: .zero)
        #expect(health.check(isBlocked: false, limits, at: time(100)) == .keep(until: time(5_000), needsPing: true))
        health.notePing()
        health.noteReceived(at: time(130))
        health.notePong(at: time(130))
        #expect(health.latency == .milliseconds(30))
        #expect(health.check(isBlocked: false, limits, at: time(5_130)) == .keep(until: time(10_130), needsPing: true))
        let later = health.check(isBlocked: false, limits, at: time(10_130))
        #expect(later == .keep(until: time(15_130), needsPing: false))
        #expect(health.check(isBlocked: true, limits, at: time(15_000)) == .close(.stalled))
        #expect(health.check(isBlocked: false, limits, at: time(15_130)) == .close(.silence))
    }

    @Test("Datagrams are used once they are known to arrive, and until they cease")
    func datagrams() {
        var paths = [DatagramPath(), DatagramPath()]
        var sent = 0
        for _ in 0..<10 {
            let flags = paths[sent % 2].flags
            sent += 1
            if !paths[sent % 2].receive(flags: flags, isProbe: true, at: .zero) { break }
        }
        #expect(sent == 4 && paths.map(\.isUsable) == [true, true])
        _ = paths[0].check(limits, at: time(15_000))
        _ = paths[1].receive(flags: paths[0].flags, isProbe: true, at: time(15_000))
        #expect(paths.map(\.isUsable) == [false, false])
    }

    @Test("A full node closes the oldest handshake of a busy address, and the least recently used of its old links")
    func room() {
        var limits = limits
        (limits.handshakes, limits.handshakesPerAddress) = (3, 2)
        #expect(limits.handshakeToClose(among: [[1], [2]], for: [2]) == nil)
        #expect(limits.handshakeToClose(among: [[1], [2], [2]], for: [2]).map { $0 == (1, .busyAddress) } == true)
        #expect(limits.handshakeToClose(among: [[1], [2], [2]], for: [3])?.reason == .tooManyHandshakes)
        #expect(limits.linkToEvict(among: [(time(0), 9), (time(0), 5), (time(900), 1)], at: time(1_000)) == 1)
        #expect(limits.dialPause(dialCount: 2, linkCount: 512, mayEvict: true) == nil)
        #expect(limits.dialPause(dialCount: 2, linkCount: 512, mayEvict: false) == limits.heartbeat)
        #expect(limits.dialPause(dialCount: 3, linkCount: 0, mayEvict: true) == limits.firstRetry)
    }

    @Test("Rates allow a burst, and count an IPv6 network as one address")
    func rates() {
        var peer = PeerRateLimiter(bytesPerSecond: 1_000, messagesPerSecond: 10)
        #expect(peer.charge(bytes: 1_000, messages: 1, at: .zero) == nil)
        #expect(peer.charge(bytes: 1, messages: 5, at: .zero) == .milliseconds(500))
        var connections = ConnectionRateLimiter(perSecond: 1, burst: 1)
        let admitted = [(1, false), (2, false), (3, false), (4, true)].map { (last: UInt8, isIPv4: Bool) in
            connections.admits([UInt8](repeating: 0, count: 15) + [last], isIPv4: isIPv4, at: .zero)
        }
        #expect(admitted == [true, true, false, true])
    }

    private final class Outlet: GuestOutlet {
        static let serviceMarker: UInt8 = 9
        let key: PublicKey = Identity().publicKey
        var sent: [Room.Frame] = []

        func send(_ frame: Room.Frame, to peer: NodeID) { sent.append(frame) }
        func announce(leader: NodeID?) {}
    }

    @Test("A guest's request and its reply pass through the gateway, which cannot speak for a member")
    func gateway() throws {
        typealias Guests = Room.Guests<Outlet>
        let (outlet, near, far) = (Outlet(), NodeID(1), NodeID(2))
        var (gateway, member) = (Guests(outlet, id: near), Guests(nil, id: far))
        gateway.add(Room.Guest(key: key, role: .reader, hasMessages: false))
        var arrived = [key.id, NodeID(3)].map { (content: Guests.forwarding([7], of: $0, to: far).content, from: near) }
        member.unwrap(&arrived) { $0 == NodeID(3) }
        #expect(arrived.map(\.from) == [key.id] && arrived[0].content == [9, 7])
        let reply = try #require(member.route(ChannelEnvelope([9, 8], key.id)))
        arrived = [(reply.content, far)]
        gateway.unwrap(&arrived) { _ in true }
        #expect(reply.peer == near && arrived.isEmpty && outlet.sent.map(\.body.slice.last) == [8])
    }
}
