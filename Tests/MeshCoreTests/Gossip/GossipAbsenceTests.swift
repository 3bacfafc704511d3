import MeshCore
import MeshTestKit
import Testing

@Suite("Gossip after an absence of weeks")
struct GossipAbsenceTests {
    private let day: Interval = .seconds(86_400)

    private func start(_ id: UInt64, _ disk: Gossip.Stable = .init(), day number: Int64, keeps: Bool = true)
        -> GossipHarness
    {
        var settings = Gossip.Settings()
        settings.keepsDeletions = keeps
        var harness = GossipHarness(id, peers: [3 - id], settings: settings, stable: disk, now: .zero + day * number)
        for _ in 0..<3 { harness.round() }
        return harness
    }

    private func sync(_ one: inout GossipHarness, _ other: inout GossipHarness) {
        for _ in 0..<3 {
            _ = GossipExchange(&one, &other)
            _ = GossipExchange(&other, &one)
        }
        #expect(one.node.stateHash == other.node.stateHash)
    }

    @Test("Nothing returns and no write is lost, even if the other disk was replaced", arguments: [true, false])
    func absence(keeps: Bool) {
        var (home, away) = (start(1, day: 1, keeps: keeps), start(2, day: 1, keeps: keeps))
        let gone: [Bytes] = ["deleted", "batch", "replaced", "shortened", "reused", "deleted away"]
        for key in gone + ["kept"] where key != "shortened" { home.set(key, "old") }
        home.command(.setExpiring(key: "shortened", value: "old", for: day * 100))
        sync(&home, &away)
        home.command(.delete(key: "deleted"))
        home.command(.setAll([.init("batch", nil), .init("reused", nil)], for: nil))
        for key in ["replaced", "replaced", "shortened", "reused"] as [Bytes] {
            home.command(.setExpiring(key: key, value: "brief", for: .seconds(5)))
        }
        away.set("unspread", "new")
        away.command(.delete(key: "deleted away"))

        home = start(1, home.stable, day: 30, keeps: keeps)
        var successor = start(2, day: 30, keeps: keeps)
        sync(&home, &successor)
        home = start(1, successor.stable, day: 60, keeps: keeps)
        away = start(2, away.stable, day: 60, keeps: keeps)
        sync(&home, &away)
        #expect(gone.filter { home.node.value(of: $0) != nil } == (keeps ? [] : gone))
        #expect(home.node.value(of: "unspread") == "new" && home.node.value(of: "kept") == "old")
    }

    @Test("A key that only ever had short lifetimes leaves nothing behind")
    func shortLifetimes() {
        var node = start(1, day: 1)
        for seconds in [60, 5, 30] as [Int64] {
            node.command(.setExpiring(key: "k", value: "v", for: .seconds(seconds)))
        }
        #expect(node.stable.count == 1 && start(1, node.stable, day: 12).stable.count == 0)
    }

    @Test("A deletion stays permanent when its stamp is corrected")
    func wrongClock() throws {
        var node = start(1, day: 5)
        node.command(.delete(key: "k"))
        node = start(1, node.stable, day: 1)
        node.receive(.entries([]), from: 2)
        let entry = try #require(start(1, node.stable, day: 60).stable.entry("k"))
        #expect(entry.version.stamp <= Gossip.Stamp(wall: node.now) && entry.description.contains("deleted"))
    }
}
