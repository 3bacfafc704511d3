import MeshCore
import MeshTab
import Testing

@Suite("The creation of a Raft group among tabs")
struct GroupCreationTests {
    @Test("A tab finds a group that is not announced yet", arguments: 0...2, [false, true])
    func recentGroup(ticks: Int, joinsLater: Bool) {
        let tabs = [TestPair.host(0), TestPair.host(1)]
        let early = joinsLater ? nil : TestPair(tabs[0], tabs[1])
        if let early { early.advance(ticks: 10) } else { for tab in tabs { tab.advance(ticks: 10) } }
        tabs[0].call("raft.create")
        early?.settle()
        #expect(tabs[0].events("leader").count == 1)
        let pair = early ?? TestPair(tabs[0], tabs[1])
        pair.advance(ticks: ticks)
        let count = tabs[1].replies.count
        tabs[1].call("raft.create")
        pair.advance(ticks: 8)
        #expect(tabs[1].replies.dropFirst(count) == [.null])
        #expect(tabs[1].events("leader") == tabs[0].events("leader"))
        #expect(tabs.allSatisfy { $0.events("problem").isEmpty })
    }
}
