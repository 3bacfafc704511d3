import CommandTestKit
import Foundation
import MeshCore
import Testing

@Suite("Edits that a removal or a demotion costs are reported, and nothing else is")
struct WithdrawalTests {
    private let nodes: NodeProcesses

    init() throws {
        nodes = try NodeProcesses(["a", "b", "c"], options: NodeProcesses.manualCopies)
        for name in nodes.names { while nodes.leads(name) == nil { usleep(20_000) } }
    }

    /// Runs `mesh`, and returns its output followed by its diagnostics; a status of `nil` accepts any.
    @discardableResult
    private func run(_ line: String, status: Int32? = 0, at location: SourceLocation = #_sourceLocation) throws
        -> String
    {
        let result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
        if let status { #expect(result.status == status, "\(line): \(result.error)", sourceLocation: location) }
        return result.output + result.error
    }

    /// Repeats a command until it prints a text.
    private func wait(_ line: String, for text: String, at location: SourceLocation = #_sourceLocation) throws {
        let end = ContinuousClock.now + .seconds(60)
        while case let output = try run(line, status: nil), !output.contains(text) {
            try #require(ContinuousClock.now < end, "\(output)", sourceLocation: location)
            usleep(200_000)
        }
    }

    @Test("A removal asks the members of the channels that the removing node has not joined")
    func unjoinedChannels() throws {
        for name in ["whole", "partial"] {
            try run("channel append b \(name) s first")
            try run("channel join c \(name)")
        }
        try run("sync c")
        try run("channel pause b partial")
        let id = try #require(nodes.json("/status", of: "c")?["id"]?.string)
        // Only b hears of the edit.
        #expect(nodes.stop("a") == 0)
        try run("channel append c partial s only")
        #expect(nodes.stop("c") == 0)
        try nodes.start("a")
        try wait("sync a --peer \(try #require(nodes.json("/status", of: "b")?["id"]?.string))", for: "same gossip")
        #expect(try run("remove a \(id)").contains("in these channels: partial\n"))
        try run("status a --acknowledge channel-edits-lost")
        try run("backup a saved")
    }

    /// Makes b a reader while it has an edit that nobody else has.
    private func withdrawEdit() throws {
        try run("channel create a q")
        try run("channel add a q writer b")
        try run("sync a")
        try run("channel pause a q --creator a")
        try run("channel append b q s unseen --creator a")
        // A node reports its progress when it stops.
        #expect(nodes.stop("b") == 0)
        try nodes.start("b")
        try wait("channel read b q s --creator a", for: "unseen")
        #expect(try run("channel add a q reader b").contains("may be withdrawn"))
        try run("channel resume a q --creator a")
        try wait("channel status b", for: "has withdrawn edits of this node")
    }

    @Test("A demotion warns, and the edits outlast a restart of their author")
    func demotion() throws {
        try withdrawEdit()
        #expect(try run("leave b", status: 2).contains("withdrawn edits"))
        #expect(nodes.stop("b") == 0)
        try run("channel add a q writer b")
        try nodes.start("b")
        try wait("channel read a q s --creator a", for: "unseen")
        try run("channel status b")
    }

    @Test("A removed writer leaves with the only copy of an edit only by force, and the others then warn")
    func leavingAfterRemoval() throws {
        try run("channel create a q")
        try run("channel add a q writer b")
        try run("sync a")
        try run("channel pause a q --creator a")
        try run("channel append b q s unseen --creator a")
        try run("channel remove a q b")
        try run("channel resume a q --creator a")
        try wait("status b", for: "withdrawn")
        #expect(try run("channel leave b q --creator a", status: 1).contains("withdrawn"))
        #expect(try run("leave b", status: 2).contains("withdrawn"))
        #expect(try run("leave b --force").contains("only copy of its withdrawn edits"))
        for name in ["a", "c"] { try wait("status \(name)", for: "--acknowledge data-left-behind") }
        try run("backup a saved", status: 1)
        try run("status a --acknowledge data-left-behind", status: nil)
        #expect(try nodes.eventually { try !run("status c", status: nil).contains("data-left-behind") })
    }

    @Test("The loss of withdrawn edits is reported until it is accepted", arguments: [false, true])
    func lostWithdrawal(isWiped: Bool) throws {
        try withdrawEdit()
        #expect(nodes.stop("b") == 0)
        let files = try FileManager.default.subpathsOfDirectory(atPath: nodes.path("b/log"))
        let file = try #require(files.first { $0.hasSuffix(".withdrawn") })
        try FileManager.default.removeItem(atPath: nodes.path(isWiped ? "b/log" : "b/log/\(file)"))
        try nodes.start("b")
        try wait("channel status b", for: "has lost the only copy")
        try wait("channel members b q --creator a", for: "creator\tonline")
        try run("sync b", status: nil)
        try run("channel accept-loss b q --creator a")
        #expect(nodes.stop("b") == 0)
        try nodes.start("b")
        try run("sync b", status: nil)
        #expect(try !run("channel status b", status: nil).contains("withdrawn"))
    }

    @Test("Removing a node from the cluster, or recovering another, warns of its withdrawn edits")
    func removalAfterWithdrawal() throws {
        try withdrawEdit()
        let id = try #require(nodes.json("/status", of: "b")?["id"]?.string)
        #expect(nodes.stop("b") == 0)
        #expect(try run("remove a \(id)").contains("in these channels"))
        // The removal has made the log of a the most up-to-date one.
        #expect(nodes.stop("a") == 0)
        #expect(try run("recover a b").contains("a may lack withdrawn edits in closed channel \"q\""))
    }

    @Test("A node that is set back before a removal accepts no edit while it reaches only the removed member")
    func rolledBackRemoval() throws {
        try run("channel create a q")
        try run("channel add a q writer c")
        try run("channel append a q s first --creator a --held 1")
        #expect(nodes.stop("a") == 0)
        try FileManager.default.copyItem(atPath: nodes.path("a/log"), toPath: nodes.path("copy"))
        try nodes.start("a")
        try wait("channel members c q --creator a", for: "creator\tonline")
        try run("propose a put colour blue")
        #expect(nodes.stop("c") == 0)
        try run("channel remove a q c")
        try wait("sync a --peer \(try #require(nodes.json("/status", of: "b")?["id"]?.string))", for: "same gossip")
        for name in ["a", "b"] { #expect(nodes.stop(name) == 0) }
        try FileManager.default.removeItem(atPath: nodes.path("a/log"))
        try FileManager.default.moveItem(atPath: nodes.path("copy"), toPath: nodes.path("a/log"))
        for name in ["c", "a"] { try nodes.start(name) }
        try wait("status a", for: "may have lost removals")
    }

    @Test("A creator that is set back does not wait for an empty batch that only it had")
    func lostSeal() throws {
        try run("channel create a q")
        try run("channel add a q writer b")
        try run("channel append a q s first --creator a --held 1")
        #expect(nodes.stop("a") == 0)
        try FileManager.default.copyItem(atPath: nodes.path("a/log"), toPath: nodes.path("copy"))
        try nodes.start("a")
        try wait("channel members b q --creator a", for: "creator\tonline")
        try run("channel append b q s second --creator a --held 1")
        #expect(nodes.stop("b") == 0)
        // The creator seals the edit in its next round, and tells c how far it has got when it stops.
        try wait("channel status a --json", for: "\"edits\":4")
        #expect(nodes.stop("a") == 0)
        try FileManager.default.removeItem(atPath: nodes.path("a/log"))
        try FileManager.default.moveItem(atPath: nodes.path("copy"), toPath: nodes.path("a/log"))
        for name in ["a", "b"] { try nodes.start(name) }
        try wait("channel read a q s --creator a", for: "second")
    }
}
