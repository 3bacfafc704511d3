import CommandTestKit
import Foundation
import Testing

@Suite("mesh wal and channels")
struct WalChannelTests {
    @Test("A channel's log is recognised anywhere, and its damage or loss shows in the verdict on its node")
    func channels() throws {
        let nodes = try NodeProcesses(["a"], options: ["--patience", "60s"])
        @discardableResult
        func mesh(_ line: String, status: Int32 = 0) throws -> String {
            let result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
            #expect(result.status == status, "\(line): \(result)")
            return result.output + result.error
        }
        for line in ["chat lines first", "chat lines second", "other lines third"] {
            try mesh("channel append a \(line)")
        }
        #expect(try mesh("wal repair a/log/channels/chat", status: 2).contains("is using this log"))
        #expect(nodes.stop("a") == 0)
        let chat = nodes.path("a/log/channels/chat")
        try FileManager.default.copyItem(atPath: chat, toPath: nodes.path("moved"))
        for folder in ["a/log/channels/chat", "moved"] {
            #expect(try mesh("wal inspect \(folder)").contains("  keep "))
            #expect(try mesh("wal repair \(folder)").contains("nothing to do"))
        }
        #expect(try mesh("wal verify a --json").split(separator: "\n").count == 3)
        #expect(try mesh("wal verify a/log/channels").split(separator: "\n").count == 2)

        let name = try #require(
            FileManager.default.contentsOfDirectory(atPath: chat).filter { $0.hasPrefix("log-") }.min())
        let segment = URL(fileURLWithPath: "\(chat)/\(name)")
        var bytes = try Data(contentsOf: segment)
        bytes[try #require(bytes.range(of: Data("first".utf8))).lowerBound] ^= 1
        try bytes.write(to: segment)
        for operand in ["a", "a/log", "a/log/channels", "a/log/channels/chat"] {
            let verdict = try mesh("wal verify \(operand)", status: 1)
            #expect(verdict.contains("damaged  a/log/channels/chat") && verdict.contains("from its peers"))
        }
        #expect(try mesh("wal repair a", status: 1).contains("not repaired  a/log/channels/chat"))
        try FileManager.default.removeItem(atPath: chat)
        let verdict = try mesh("wal verify a", status: 1)
        #expect(verdict.contains("records of this channel are gone") && verdict.contains("whole  a/log/channels/other"))
    }

    @Test(
        "The loss of all files of a channel shows in the verdict and in a backup",
        arguments: [["channels-closed"], ["channels", "channel-states", "channels-closed"]])
    func lostFolders(folders: [String]) throws {
        let nodes = try NodeProcesses(["a"], options: ["--patience", "60s"])
        func mesh(_ line: String) throws -> MeshCommand.Result {
            try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
        }
        for line in ["append a chat lines x", "create a diary", "append a diary lines y --creator self"] {
            #expect(try mesh("channel \(line)").status == 0)
        }
        #expect(nodes.stop("a") == 0)
        #expect(try mesh("wal verify a").status == 0)
        for folder in folders { try FileManager.default.removeItem(atPath: nodes.path("a/log/\(folder)")) }
        let verdict = try mesh("wal verify a")
        #expect(verdict.status == 1 && verdict.output.contains("diary  the records of this channel are gone"))
        let backup = try mesh("backup --offline a saved")
        #expect((backup.output + backup.error).contains("diary had lost records"))
    }
}
