import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("A node's keys and secrets as editors save them")
struct SavedFileTests {
    private func inFolder(_ body: (String) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try body(folder.path)
    }

    /// Adds a byte order mark, a space and CRLF at the end of each line, and a blank line.
    private func edited(_ text: String) -> [UInt8] {
        Array(("\u{feff}" + text.replacing("\n", with: " \r\n") + "\r\n").utf8)
    }

    private func saveAgain(_ path: String) throws {
        try WholeFile.replace(path, with: edited(String(contentsOfFile: path, encoding: .utf8)))
    }

    @Test("A key stays the same key, with or without a passphrase", arguments: [nil, [1]] as [[UInt8]?])
    func key(passphrase: [UInt8]?) throws {
        try inFolder { folder in
            let (identity, path) = (Identity(), folder + "/key")
            try KeyFile.create(identity, at: path, passphrase: passphrase)
            try saveAgain(path)
            #expect(try KeyFile(path: path).identity(passphrase: passphrase).publicKey == identity.publicKey)
        }
    }

    @Test("A revoked key stays revoked")
    func trust() throws {
        try inFolder { folder in
            let (own, file) = (Identity().publicKey, TrustFile(path: folder + "/trusted"))
            let trust = try Trust(own: own, text: "\(Identity().publicKey)\nrevoked \(Identity().publicKey)\n")
            try file.save(trust)
            try saveAgain(folder + "/trusted")
            #expect(try file.load(for: own).description == trust.description)
        }
    }

    @Test("The history of a node's starts still matches its checksum")
    func incarnations() throws {
        let file = IncarnationHistory.file(clusterID: 7)
        let histories = try [file, edited(String(decoding: file, as: UTF8.self))].map {
            try IncarnationHistory(file: $0, owner: NodeID(1), place: nil).file(stamp: nil)
        }
        #expect(histories[0] == histories[1])
    }

    @Test("A passphrase in a file is its text, and must be UTF-8")
    func passphrase() throws {
        try inFolder { folder in
            let environment = ["MESH_PASSPHRASE_FILE": folder + "/passphrase"]
            try WholeFile.replace(folder + "/passphrase", with: [0xff, 0xfe, 0x61, 0])
            let refusal = try MeshCommand.run("init", folder + "/a", "--protect", environment: environment)
            #expect(refusal.status == 2 && refusal.error.contains("passphrase:1:1: the file is not UTF-8"))

            try WholeFile.replace(folder + "/passphrase", with: edited("one two\n"))
            try #require(try MeshCommand.run("init", folder + "/a", "--protect", environment: environment).status == 0)
            _ = try KeyFile(path: folder + "/a/key").identity(passphrase: Array("one two".utf8))
            #expect(try MeshCommand.run("keys", folder + "/a", "--unprotect", environment: environment).status == 0)
        }
    }

    @Test(
        "A key that is protected by the exact bytes of a file still opens",
        arguments: [Array("\u{feff}one ".utf8), [0xff, 0, 0x0d, 0x61]])
    func exactPassphrase(bytes: [UInt8]) throws {
        try inFolder { folder in
            try #require(try MeshCommand.run("init", folder + "/a").status == 0)
            try KeyFile.replace(folder + "/a/key", with: Identity.load(from: folder + "/a/key"), passphrase: bytes)
            try WholeFile.replace(folder + "/passphrase", with: bytes + [0x0a])
            let environment = ["MESH_PASSPHRASE_FILE": folder + "/passphrase"]
            let result = try MeshCommand.run("keys", folder + "/a", "--unprotect", environment: environment)
            #expect(result.status == 0, "\(result.error)")
        }
    }
}
