import MeshCore
import MeshCryptography
import MeshRuntime
import Testing

@Suite("Datagrams")
struct DatagramTests {
    /// The two ends of a session, as a TLS session would have made them.
    private func ends() -> (caller: DatagramSession, called: DatagramSession) {
        let material = (0..<DatagramSession.materialBytes).map { UInt8(truncatingIfNeeded: $0 * 37) }
        return (
            DatagramSession(material: material, isInitiator: true),
            DatagramSession(material: material, isInitiator: false)
        )
    }

    private func result(_ body: () throws(DatagramSession.Failure) -> [UInt8]) -> Result<
        [UInt8], DatagramSession.Failure
    > {
        do throws(DatagramSession.Failure) { return .success(try body()) } catch { return .failure(error) }
    }

    @Test("A datagram is accepted once, only by the other end, and only if it is unchanged")
    func sealing() {
        let (caller, called) = ends()
        let datagram = caller.seal([1, 2, 3])
        #expect(datagram.count == 3 + DatagramSession.overhead)
        #expect(DatagramSession.sessionID(of: datagram, datagram.count) == called.peerSessionID)
        for bit in 64..<datagram.count * 8 {
            var changed = datagram
            changed[bit / 8] ^= 1 << UInt8(bit % 8)
            let outcome = result { () throws(DatagramSession.Failure) in try called.open(changed, changed.count) }
            // No datagram has the number 0.
            #expect(outcome == .failure(bit == 120 ? .replayed : .forged), "bit \(bit)")
        }
        #expect(
            result { () throws(DatagramSession.Failure) in try caller.open(datagram, datagram.count) }
                == .failure(.forged))
        #expect(
            result { () throws(DatagramSession.Failure) in try called.open(datagram, datagram.count) }
                == .success([1, 2, 3]))
        #expect(
            result { () throws(DatagramSession.Failure) in try called.open(datagram, datagram.count) }
                == .failure(.replayed))
        #expect(called.seal([1, 2, 3]) != datagram, "each direction has a key of its own")
    }

    @Test("The replay window accepts each number once, like a set that evicts what is 1,024 behind")
    func window() {
        var window = ReplayWindow()
        var taken: Set<UInt64> = []
        var highest: UInt64 = 0
        let random = Random(seed: 11)
        for round in 0..<50_000 as Range<UInt64> {
            let bits = random.bits(Random.Purpose(0x7f01), round)
            // Mostly around the end, now and then far ahead.
            let ahead = bits % 997 == 0 ? bits >> 32 % 5_000 : bits >> 32 % 40
            let number = highest + ahead > 1_100 ? highest + ahead - (bits >> 20 % 1_100) : highest + ahead
            let isExpected = number > 0 && !taken.contains(number) && (number > highest || highest - number < 1_024)
            #expect(window.isFresh(number) == isExpected, "number \(number) after \(highest)")
            guard isExpected else { continue }
            window.accept(number)
            taken.insert(number)
            highest = max(highest, number)
        }
    }

    @Test("Probes switch to datagrams once those get through; large and ordered messages do not")
    func links() throws {
        let network = try LocalNetwork.tcp(2)
        #expect(network.move { network.isLinked(0, with: 1) && network.isLinked(1, with: 0) })
        for _ in 0..<20 { network.move() }
        let before = try #require(network.with(0) { $0.counters })
        for count in 0..<100 as Range<UInt64> {
            network.send(.heartbeat(.beat(life: 1, count: count)), from: 0, to: 1)
            network.send(.numbered(count, byteCount: 10), from: 0, to: 1)
        }
        #expect(network.move { network.numbers(at: 1, from: 0).count == 100 })
        #expect(network.move { network.events(of: 1).count == 201 })
        let after = try #require(network.with(0) { $0.counters })
        #expect(after.datagramsSent - before.datagramsSent == 100)
        #expect(after.sent - before.sent == 200)
    }

    @Test("Where datagrams do not get through, everything travels over TCP")
    func fallback() throws {
        let network = try LocalNetwork.tcp(2, usesDatagrams: [true, false])
        #expect(network.move { network.isLinked(0, with: 1) && network.isLinked(1, with: 0) })
        for _ in 0..<20 { network.move() }
        network.send(.heartbeat(.beat(life: 1, count: 1)), from: 0, to: 1)
        #expect(network.move { network.events(of: 1).count == 2 })
        #expect(network.with(0) { $0.counters.datagramsSent } == 0)
    }
}
