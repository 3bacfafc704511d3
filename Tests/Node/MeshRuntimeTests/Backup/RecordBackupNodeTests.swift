import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Backups of the DHT and the vault", .serialized)
struct RecordBackupNodeTests {
    private let timeout: Interval = .seconds(60)

    /// Starts nodes with keys, in folders named after their ids.
    private func start(_ keys: [Identity], in folder: String, from backup: String? = nil) async throws -> [Mesh] {
        let contacts = try keys.map { Contact(key: $0.publicKey, address: try ReservedAddress.next()) }
        let ids = contacts.map(\.key.id)
        var nodes: [Mesh] = []
        for (key, own) in zip(keys, contacts) {
            let path = "\(folder)/\(own.key.id)"
            if let backup { try Backup.restore(from: backup, into: path, voters: ids) }
            var configuration = Mesh.Configuration(id: own.key.id, peers: ids, folder: path)
            configuration.storage.segmentBytes = 1 << 16
            configuration.operationTimeout = timeout
            let peers = contacts.filter { $0.key != own.key }
            var transport = TCPTransport.Configuration(identity: key, listen: own.address, peers: peers)
            transport.presumesFirstStart = backup == nil
            nodes.append(Mesh(configuration, over: transport))
        }
        for node in nodes { try await node.start() }
        for node in nodes { try await LinkedNodes.wait { try await node.peers.count == keys.count - 1 } }
        return nodes
    }

    private func stop(_ nodes: some Sequence<Mesh>) async { for node in nodes { await node.stop() } }

    @Test("A backup has what only other nodes store, and old keys read it in the restored cluster")
    func roundTrip() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let keys = (0..<3).map { _ in Identity() }
        let (owner, reader, revoked) = (keys[1].publicKey, keys[2], keys[0])
        let old = try await start(keys, in: folder.path)
        for number in 0..<12 {
            try await old[1].dht.put(.named(Bytes("k\(number)")), "v", replicas: 1, timeout: timeout)
        }
        try await old[1].dht.put(.owned("own", by: owner), "mine", timeout: timeout)
        try await old[1].dht.put("gone", "erased value", timeout: timeout)
        try await old[2].dht.delete("gone", timeout: timeout)
        try await old[1].dht.put("brief", "erased value", timeToLive: .milliseconds(1), timeout: timeout)
        let large = Bytes(String(repeating: "confidential ", count: 12_000))
        try await old[1].vault.put(large, named: "diary")
        for key in [reader, revoked] { try await old[1].vault.grant("diary", to: key.publicKey) }
        try await old[1].vault.revoke("diary", from: revoked.publicKey)
        try await old[1].vault.put("for all", named: "notice", in: .public)
        try await old[1].vault.put("erased value", named: "gone", in: .public)
        try await old[1].vault.delete("gone")
        try await old[0].vault.createDocument("plans").append("confidential plan")
        let backup = try await old[0].backUp(to: folder.path + "/backup", timeout: timeout)
        await stop(old)
        #expect(backup.gaps == [] && backup.omissions == [])
        #expect(backup.dhtValueCount == 13 && backup.vaultObjectCount == 3)
        #expect(Set(backup.vaultKeys.map { [$0.ownedCount, $0.grantedCount] }) == [[1, 0], [0, 1]])
        #expect(try Backup.verify(backup.path) == backup)
        let content = try Data(contentsOf: URL(fileURLWithPath: backup.path))
        for word in ["confidential", "diary", "erased value"] { #expect(content.range(of: Data(word.utf8)) == nil) }

        let new = try await start([Identity(), Identity()], in: folder.path, from: backup.path)
        for number in 0..<12 {
            #expect(try await new[number % 2].dht.get(.named(Bytes("k\(number)")), timeout: timeout)?.value == "v")
        }
        #expect(try await new[0].dht.get(.owned("own", by: owner), timeout: timeout)?.value == "mine")
        #expect(try await new[0].dht.get("gone", timeout: timeout) == nil)
        #expect(try await new[0].dht.get("brief", timeout: timeout) == nil)
        #expect(try await new[0].dht.put("gone", "again", timeout: timeout).sequence > 2)
        #expect(try await new[0].vault.read("diary", as: keys[1]).value == large)
        #expect(try await new[1].vault.read("diary", owner: owner, as: reader).value == large)
        let refusal = await #expect(throws: VaultError.self) {
            try await new[0].vault.read("diary", owner: owner, as: revoked)
        }
        #expect(refusal?.reason == .accessDenied)
        #expect(try await new[0].vault.get("notice", owner: owner) == "for all")
        #expect(try await new[0].vault.get("gone", owner: owner) == nil)
        let entries = try await new[0].vault.document("plans", owner: keys[0].publicKey).entries(as: keys[0])
        #expect(entries.map(\.value) == ["confidential plan"])
        await stop(new)
    }

    @Test("A backup without a node is unconfirmed, and names the values that only that node has")
    func nodeDown() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let nodes = try await start((0..<3).map { _ in Identity() }, in: folder.path)
        let holder = try await nodes[0].dht.put("single", "v", replicas: 1, timeout: timeout).replicas[0]
        try await nodes[0].vault.put("secret", named: "diary")
        await stop(nodes.filter { $0.id == holder })
        let survivor = try #require(nodes.first { $0.id != holder })
        let backup = try await survivor.backUp(to: folder.path + "/backup", timeout: .seconds(3))
        await stop(nodes)
        #expect(backup.gaps.contains { $0.hasPrefix("\(holder) did not answer") }, "\(backup.gaps)")
        #expect(backup.gaps.contains { $0.contains("DHT values (1), such as single") }, "\(backup.gaps)")
        #expect(backup.dhtValueCount == 0 && backup.vaultObjectCount == 1)
    }

    @Test("An earlier file is kept once a log is lost, but not after a deletion", arguments: ["dht", "vault"])
    func comparison(lost: String) async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let (key, path) = (Identity(), folder.path + "/backup")
        var node = try await start([key], in: folder.path)[0]
        for name: Bytes in ["kept", "deleted"] {
            try await node.dht.put(.named(name), "v", timeout: timeout)
            try await node.vault.put("v", named: name)
        }
        _ = try await node.backUp(to: path, timeout: timeout)
        try await node.dht.delete("deleted", timeout: timeout)
        try await node.vault.delete("deleted")
        #expect(try await node.backUp(to: path, timeout: timeout).keptReason == nil)
        await node.stop()
        try FileManager.default.removeItem(atPath: "\(folder.path)/\(node.id)/\(lost)")
        node = try await start([key], in: folder.path)[0]
        try FileManager.default.copyItem(atPath: path, toPath: path + ".unconfirmed")
        let reason = try await node.backUp(to: path, timeout: timeout).keptReason
        await node.stop()
        #expect(reason?.lowercased().contains(lost) == true, "\(reason ?? "none")")
    }

    @Test("A truncated or changed file with records of both kinds restores nothing")
    func damage() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let node = try await start([Identity()], in: folder.path)[0]
        try await node.dht.put("k", "v", timeout: timeout)
        try await node.vault.put("v", named: "n")
        let path = try await node.backUp(to: folder.path + "/backup", timeout: timeout).path
        await node.stop()
        let bytes = [UInt8](try Data(contentsOf: URL(fileURLWithPath: path)))
        for index in stride(from: 0, to: bytes.count, by: 3) {
            var flipped = bytes
            flipped[index] ^= 1 << UInt8(index % 8)
            for damaged in [flipped, Array(bytes[..<index])] {
                try Data(damaged).write(to: URL(fileURLWithPath: path))
                let error = #expect(throws: BackupError.self) {
                    try Backup.restore(from: path, into: folder.path + "/new", voters: [NodeID(9)])
                }
                #expect(error?.isDamage == true, "at \(index)")
            }
        }
        #expect(!FileManager.default.fileExists(atPath: folder.path + "/new"))
    }
}
