import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Backups", .serialized)
struct BackupTests {
    /// Starts nodes in this process, with folders named after their ids.
    private func start(
        _ numbers: [UInt64], in folder: String, from backup: String? = nil, keepsStore: Bool = true
    ) async throws -> [Mesh] {
        let (network, ids) = (InProcessNetwork(), numbers.map { NodeID($0) })
        var nodes: [Mesh] = []
        for id in ids {
            if let backup { try Backup.restore(from: backup, into: "\(folder)/\(id)", voters: ids) }
            var configuration = Mesh.Configuration(id: id, peers: ids, folder: "\(folder)/\(id)")
            configuration.storage.segmentBytes = 1 << 16
            configuration.operationTimeout = .seconds(60)
            configuration.node.keepsStore = keepsStore
            nodes.append(Mesh(configuration) { () throws(MeshError) in try InProcessTransport(network, id) })
        }
        for node in nodes { try await node.start() }
        return nodes
    }

    private func stop(_ nodes: some Sequence<Mesh>) async { for node in nodes { await node.stop() } }

    private func entries(_ node: Mesh, _ channel: Bytes) async throws -> [Bytes] {
        try await node.channel(channel).stream("lines").content.log.entries.map(\.value)
    }

    private func first(_ count: Int, of node: Mesh) async -> [Mesh.Decision] {
        var read: [Mesh.Decision] = []
        for await decision in node.applied {
            read.append(decision)
            if read.count == count { break }
        }
        return read
    }

    @Test("A backup through one node has what the others acknowledged, and restores a cluster of another size")
    func roundTrip() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let old = try await start([1, 2, 3], in: folder.path)
        let large = Bytes([UInt8](repeating: 7, count: KeyValueStore.valueByteLimit + 1))
        let chunked = large.part(0..<60_000)
        _ = try await old[1].propose(.put(key: "large", value: large))
        _ = try await old[1].propose(.put(key: "deleted", value: "secret value"))
        _ = try await old[2].propose(.delete(key: "deleted"))
        // The node that makes the backup has not joined this channel, which is larger than a page.
        let texts = (0..<16).map { Bytes("\($0)" + String(repeating: "x", count: 10_000)) }
        for text in texts { try await old[2].channel("../elsewhere").stream("lines").append(text) }
        try await old[0].channel("chat").stream("lines").append("one")
        try await old[1].channel("chat").stream("lines").append("two")
        try await old[1].set("chunked", chunked)
        try await old[2].set("cursor", "12,80")
        let path = folder.path + "/backup"
        let backup = try await old[0].backUp(to: path, timeout: .seconds(60))
        #expect(try await old[0].channelNames == ["chat"])
        await stop(old)
        #expect(backup.gaps == [] && backup.storeKeyCount == 1 && backup.gossipKeyCount == 2)
        #expect(backup.channels == ["chat": 2, "../elsewhere": 16])
        #expect(try Backup.verify(path) == backup)
        #expect(try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int == 0o600)
        #expect(try Data(contentsOf: URL(fileURLWithPath: path)).range(of: Data("secret value".utf8)) == nil)

        let new = try await start([11, 12], in: folder.path, from: path)
        for node in new {
            #expect(try await node.read("large") == large)
            #expect(try await node.read("deleted") == nil)
            #expect(try await node.get("chunked") == chunked)
            #expect(try await node.get("cursor") == "12,80")
            #expect(try await entries(node, "../elsewhere") == texts)
        }
        #expect(try await new[0].propose(.put(key: "later", value: "yes")) == .done)
        try await new[0].channel("chat").stream("lines").append("three", until: .heldBy(1))
        #expect(try await Set(entries(new[1], "chat")) == ["one", "two", "three"])
        #expect(try await new[1].channel("chat").health.equivocators == [])
        await stop(new)
    }

    @Test("A custom state machine gets its snapshot and its later commands at their indices", arguments: [false, true])
    func customMachine(keepsStore: Bool) async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let old = try await start([1], in: folder.path, keepsStore: keepsStore)
        let one = try await old[0].propose(command: "one")
        if !keepsStore { old[0].compact(upTo: one, state: "after one") }
        let two = try await old[0].propose(command: "two")
        let backup = try await old[0].backUp(to: folder.path + "/backup", timeout: .seconds(60))
        await stop(old)
        #expect(backup.isComplete && backup.logIndex == two)
        let new = try await start([11], in: folder.path, from: backup.path, keepsStore: keepsStore)
        let three = try await new[0].propose(command: "three")
        let start: Mesh.Decision = keepsStore ? .command("one", at: one) : .snapshot("after one", upTo: one)
        #expect(await first(3, of: new[0]) == [start, .command("two", at: two), .command("three", at: three)])
        await stop(new)
    }

    @Test("A backup names what it could not confirm, and then replaces no earlier backup")
    func gaps() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let nodes = try await start([1, 2, 3], in: folder.path)
        let path = folder.path + "/backup"
        _ = try await nodes[0].propose(.put(key: "k", value: "v"))
        for node in nodes[..<2] { try await node.channel("chat").stream("lines").append("shared") }
        let whole = try await nodes[0].backUp(to: path, timeout: .seconds(60))
        #expect(whole.isComplete)
        try await nodes[1].channel("chat").pause()
        for node in nodes[..<2] { try await node.channel("chat").stream("lines").append("apart") }
        let paused = try await nodes[0].backUp(to: path, timeout: .seconds(1))
        // On a busy machine, the paused node may not even answer in time.
        #expect(paused.gaps.contains { $0.hasPrefix("channel chat is paused") || $0.hasPrefix("n2 did not answer") })
        // Of two copies that cannot be reconciled, a backup has that of its own node, even if it is the smaller.
        for _ in 0..<3 { try await nodes[0].channel("chat").stream("lines").append("more") }
        let ownCount = try await nodes[1].channel("chat").health.entryCount
        let side = try await nodes[1].backUp(to: folder.path + "/side", timeout: .seconds(1))
        #expect(side.channels["chat"] == ownCount && !side.isComplete)
        await stop(nodes[1...])
        let alone = try await nodes[0].backUp(to: path, timeout: .milliseconds(200))
        await stop(nodes)
        for start in ["no majority", "n2 did not answer", "n3 did not answer"] {
            #expect(alone.gaps.contains { $0.hasPrefix(start) }, "\(alone.gaps)")
        }
        #expect(alone.path == path + ".unconfirmed" && alone.storeKeyCount == 1)
        #expect(try Backup.verify(alone.path) == alone)
        #expect(try Backup.verify(path) == whole)
        // A node that has restarted without a majority has applied nothing.
        try await nodes[0].start()
        let restarted = try await nodes[0].backUp(to: folder.path + "/restarted", timeout: .milliseconds(200))
        await stop(nodes)
        let restored = try await start([9], in: folder.path, from: restarted.path)
        #expect(try await restored[0].read("k") == "v")
        await stop(restored)
    }

    @Test("Every truncation, flipped bit and addition is damage, a newer version is not, and nothing is overwritten")
    func refusals() async throws {
        let folder = try TemporaryFolder(inMemory: true)
        let nodes = try await start([1], in: folder.path)
        let (path, copy, target) = (folder.path + "/backup", folder.path + "/copy", folder.path + "/new")
        _ = try await nodes[0].propose(.put(key: "k", value: "v"))
        try await nodes[0].set("g", "v")
        try await nodes[0].channel("chat").stream("lines").append("hello")
        _ = try await nodes[0].backUp(to: path, timeout: .seconds(60))
        try Data("notes".utf8).write(to: URL(fileURLWithPath: copy))
        await #expect(throws: BackupError.self) { try await nodes[0].backUp(to: copy) }
        await stop(nodes)
        #expect(try String(contentsOfFile: copy, encoding: .utf8) == "notes")
        func failure(_ bytes: [UInt8]) throws -> BackupError? {
            try Data(bytes).write(to: URL(fileURLWithPath: copy))
            return #expect(throws: BackupError.self) {
                try Backup.restore(from: copy, into: target, voters: [NodeID(9)])
            }
        }
        let bytes = [UInt8](try Data(contentsOf: URL(fileURLWithPath: path)))
        for index in bytes.indices {
            var flipped = bytes
            flipped[index] ^= 1 << UInt8(index % 8)
            #expect(try failure(flipped)?.isDamage == true, "flipped at \(index)")
            #expect(try failure(Array(bytes[..<index]))?.isDamage == true, "cut at \(index)")
        }
        #expect(try failure(bytes + [0])?.isDamage == true)
        let newer = try failure(Array("mesh backup 2 \(Checksum.crc32c(Bytes("mesh backup 2")))\n".utf8))
        #expect(newer?.isDamage == false && newer?.description.contains("written by a newer mesh") == true)
        #expect(throws: BackupError.self) { try Backup.restore(from: path, into: target, voters: [NodeID(1)]) }
        #expect(throws: BackupError.self) {
            try Backup.restore(from: path, into: folder.path + "/n1", voters: [NodeID(9)])
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() == ["backup", "copy", "n1"])
    }
}
