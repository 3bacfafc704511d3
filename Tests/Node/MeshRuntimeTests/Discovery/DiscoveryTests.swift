import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Discovery")
struct DiscoveryTests {
    private let own = Identity().publicKey
    private let other = Identity().publicKey

    private func time(_ seconds: Int64) -> Instant { .zero + .seconds(seconds) }

    @Test("A beacon round-trips, even with fields of a newer mesh; a truncated or foreign one is rejected")
    func beacon() throws {
        let beacon = Beacon(mesh: "office", key: other, port: 7_001)
        #expect(Beacon(beacon.bytes) == beacon)
        for count in 0..<beacon.bytes.count { #expect(Beacon(Array(beacon.bytes[..<count])) == nil) }
        #expect(Beacon(beacon.bytes + [0]) == beacon)
        #expect(Beacon([0] + beacon.bytes) == nil)
    }

    @Test("A node is found once, lost after a timeout or a goodbye, and found again")
    func neighbourhood() {
        var neighbours = NeighbourTable(mesh: "office", ownKey: own, timeout: .seconds(7))
        let beacon = Beacon(mesh: "office", key: other, port: 7_001)
        let contact = Contact(key: other, address: Address(host: "10.0.0.2", port: 7_001))
        #expect(neighbours.receive(beacon, from: "10.0.0.2", at: time(0)) == .found(contact))
        #expect(neighbours.receive(beacon, from: "fe80::2%1", at: time(5)) == nil, "the same node by IPv6")
        #expect(neighbours.expire(at: time(11)) == [])
        #expect(neighbours.expire(at: time(12)) == [.lost(contact)])
        #expect(neighbours.receive(beacon, from: "10.0.0.2", at: time(13)) == .found(contact))
        var last = beacon
        last.isLeaving = true
        #expect(neighbours.receive(last, from: "10.0.0.2", at: time(14)) == .lost(contact))
        #expect(neighbours.receive(Beacon(mesh: "home", key: other, port: 1), from: "10.0.0.2", at: time(14)) == nil)
        #expect(neighbours.receive(Beacon(mesh: "office", key: own, port: 1), from: "10.0.0.1", at: time(14)) == nil)
    }

    @Test("Two nodes of one machine find each other, and notice when one leaves")
    func multicast() throws {
        var settings = LocalDiscovery.Settings()
        settings.mesh = "test \(own.id)"
        settings.port = UInt16.random(in: 20_000...60_000)
        settings.interval = .milliseconds(50)
        let first = try LocalDiscovery(own, at: Address("127.0.0.1:7001"), settings: settings, wakeup: Wakeup())
        let second = try LocalDiscovery(other, at: Address("127.0.0.1:7002"), settings: settings, wakeup: Wakeup())
        #expect(first.waitForEvent { if case .found(let contact) = $0 { contact.key == other } else { false } })
        #expect(
            second.waitForEvent { if case .found(let contact) = $0 { contact.address?.port == 7_001 } else { false } })
        second.stop()
        #expect(first.waitForEvent { if case .lost(let contact) = $0 { contact.key == other } else { false } })
        first.stop()
    }
}

extension LocalDiscovery {
    /// Takes events until one is as wanted, for 10 s at most.
    fileprivate func waitForEvent(_ isWanted: (DiscoveryEvent) -> Bool) -> Bool {
        let end = SystemClock.now.elapsed + .seconds(10)
        while SystemClock.now.elapsed < end {
            if take().contains(where: isWanted) { return true }
            Thread.sleep(forTimeInterval: 0.005)
        }
        return false
    }
}
