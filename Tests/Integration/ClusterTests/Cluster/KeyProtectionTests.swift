import CommandTestKit
import Foundation
import MeshCore
import Testing

@Suite("Protected keys and sealed messages")
struct KeyProtectionTests {
    private func run(
        _ line: String, _ environment: [String: String] = [:], in nodes: NodeProcesses
    ) throws -> MeshCommand.Result {
        try MeshCommand.run(
            line.split(separator: " ").map(String.init), environment: environment, folder: nodes.folder, input: "")
    }

    @Test("A key can be protected, moved and unprotected, and stays the same key")
    func storage() throws {
        let nodes = try NodeProcesses([])
        #expect(try run("init a --protect", in: nodes).error.contains("MESH_PASSPHRASE"))
        #expect(try run("init a --protect", ["MESH_PASSPHRASE": ""], in: nodes).error.contains("is empty"))
        #expect(try run("init a --key-folder a/keys", in: nodes).error.contains("is inside a"))
        #expect(try FileManager.default.contentsOfDirectory(atPath: nodes.folder.path) == [])
        #expect(try run("init a --protect --key-folder keys", ["MESH_PASSPHRASE": "one"], in: nodes).status == 0)
        #expect(try !String(contentsOfFile: nodes.path("a/key"), encoding: .utf8).contains("PRIVATE"))
        let contact = try run("keys a", in: nodes)
        #expect(contact.status == 0)
        #expect(try run("node run a", in: nodes).error.contains("protected by a passphrase"))
        #expect(try run("node run a", ["MESH_PASSPHRASE": "two"], in: nodes).error.contains("passphrase is wrong"))
        #expect(try run("keys a --protect", ["MESH_PASSPHRASE": "one"], in: nodes).error.contains("MESH_NEW_"))
        let change = ["MESH_PASSPHRASE": "one", "MESH_NEW_PASSPHRASE": "two"]
        #expect(try run("keys a --protect --key-folder other", change, in: nodes).status == 0)
        #expect(try FileManager.default.contentsOfDirectory(atPath: nodes.path("keys")) == [])
        try Data("two\n".utf8).write(to: nodes.folder.appendingPathComponent("passphrase"))
        #expect(try run("keys a --unprotect", ["MESH_PASSPHRASE_FILE": "passphrase"], in: nodes).status == 0)
        #expect(try run("token a", in: nodes).status == 0)
        try FileManager.default.removeItem(atPath: nodes.path("other"))
        #expect(try run("node run a", in: nodes).error.contains("is missing or holds another key"))
        #expect(try run("keys a", in: nodes).output == contact.output)
    }

    @Test("Commands for a running node need no passphrase, and a sealed message is confirmed")
    func runningNode() throws {
        let nodes = try NodeProcesses(["a", "b"])
        #expect(nodes.hasVoters(2, at: "a"))
        #expect(nodes.eventually { nodes.json("/status", of: "a")?["peers"]?.array?.count == 1 })
        #expect(try run("keys b --protect", ["MESH_PASSPHRASE": "one"], in: nodes).status == 0)
        #expect(try run("status a b", in: nodes).output.contains("leader"))
        let sent = try run("send a hello --seal --to b --to a", in: nodes)
        #expect(sent.status == 0 && sent.output.split(separator: "\n").count == 2, "\(sent.error)")
        #expect(try run("dm b a hello --sign", in: nodes).status == 0)
        #expect(try run("send a hello --seal", in: nodes).error.contains("--seal needs the receivers"))
        #expect(try run("send a hello --to a,b", in: nodes).error.contains("needs --sign or --seal"))
    }
}
