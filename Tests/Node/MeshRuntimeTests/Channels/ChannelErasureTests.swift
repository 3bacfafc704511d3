import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Erasing deleted data from the files of channels")
struct ChannelErasureTests {
    @Test("A replaced value leaves every file of a quiet channel, without checkpoints")
    func quietChannel() async throws {
        let nodes = try await StoringNodes.joined(3, hasCheckpoints: false, delay: .milliseconds(300))
        let (old, new) = (StoringNodes.secret(), StoringNodes.secret())
        try await nodes.stream(1).edit(.write(old), until: .heldBy(2))
        for index in 0..<3 { #expect(!nodes.files(index, containing: old).isEmpty) }
        await nodes.stop(2)
        try await nodes.stream(0).edit(.write(new), until: .heldBy(1))
        try await nodes.start(2)
        for index in 0..<3 { try await nodes.wait { nodes.files(index, containing: old).isEmpty } }
        await nodes.stop()
        for index in 0..<3 {
            #expect(nodes.files(index, containing: old).isEmpty)
            try await nodes.start(index)
            #expect(try await nodes.stream(index).content.register.value == new)
        }
        await nodes.stop()
    }

    @Test("Checkpoints erase what was deleted from every type, on a schedule", arguments: [1, 3])
    func everyType(count: Int) async throws {
        let nodes = try await StoringNodes.joined(count, hasCheckpoints: true, delay: .milliseconds(300))
        let secrets = (0..<6).map { _ in StoringNodes.secret() }
        let long = Bytes((0..<1_500).flatMap { _ in StoringNodes.secret().slice } + secrets[5].slice)
        let stream = nodes.stream(count - 1)
        let additions: [Channel.Edit] = [
            .write(secrets[0]), .insert(secrets[1]), .type(secrets[2], at: 0), .place([secrets[3], "kept"], at: 0),
            .at(secrets[4], .write("value")), .at("long", .write(long)), .append("entry"),
        ]
        for edit in additions { try await stream.edit(edit, until: .heldBy(count - 1)) }
        for secret in secrets { try await nodes.wait { !nodes.files(0, containing: secret).isEmpty } }
        let deletions: [Channel.Edit] = [
            .write(nil), .remove(secrets[1]), .erase(at: 0, count: 32), .drop(at: 0, count: 1), .clear(secrets[4]),
            .clear("long"),
        ]
        for edit in deletions { try await stream.edit(edit) }
        for index in 0..<count {
            for secret in secrets { try await nodes.wait { nodes.files(index, containing: secret).isEmpty } }
        }
        await nodes.stop()
        for index in 0..<count {
            #expect(secrets.allSatisfy { nodes.files(index, containing: $0).isEmpty })
            try await nodes.start(index)
            let content = try await nodes.stream(index).content
            #expect(content.list.elements == ["kept"] && content.log.entries.map(\.value) == ["entry"])
            #expect(try await nodes.health(index).condition == .healthy)
        }
        await nodes.stop()
    }

    /// Writes a secret and replaces it.
    private func replaceSecret(on nodes: StoringNodes, others: Int = 0) async throws -> Bytes {
        let secret = StoringNodes.secret()
        for value in [secret, "new"] { try await nodes.stream(0).edit(.write(value), until: .heldBy(others)) }
        return secret
    }

    @Test("A start finishes an erasure that a crash interrupted", arguments: [false, true])
    func interrupted(hasNewFiles: Bool) async throws {
        let nodes = try await StoringNodes.joined(1, hasCheckpoints: true)
        let secret = try await replaceSecret(on: nodes)
        // Hard links keep the removed segments, with everything that was written to them until then.
        let (folder, files) = (nodes.path(0, "channels/c"), FileManager.default)
        let saved = nodes.path(0, "../saved")
        try files.createDirectory(atPath: saved, withIntermediateDirectories: false)
        let segments = nodes.files(0, "channels/c").filter { $0.hasPrefix("log-") }
        for name in segments { try files.linkItem(atPath: "\(folder)/\(name)", toPath: "\(saved)/\(name)") }
        try await nodes[0].channel("c").checkpoint()
        #expect(nodes.files(0, containing: secret).isEmpty)
        await nodes.stop()
        for name in nodes.files(0, "channels/c") where !hasNewFiles {
            try files.removeItem(atPath: "\(folder)/\(name)")
        }
        for name in segments { try files.moveItem(atPath: "\(saved)/\(name)", toPath: "\(folder)/\(name)") }
        #expect(!nodes.files(0, containing: secret).isEmpty)
        try await nodes.start(0)
        try await nodes.wait { nodes.files(0, containing: secret).isEmpty }
        #expect(try await nodes.stream(0).content.register.value == "new")
        #expect(try await nodes.health(0).checkpoint?.number == 1 && nodes[0].problems.current.isEmpty)
        await nodes.stop()
    }

    @Test("A damaged copy is emptied after the repair, unless it has edits that were lost", arguments: [1, 2])
    func damagedCopy(count: Int) async throws {
        let nodes = try await StoringNodes.joined(count, hasCheckpoints: false, delay: .milliseconds(300))
        let (secret, entry) = (StoringNodes.secret(), UUID().uuidString)
        try await nodes.stream(0).edit(.write(secret), until: .heldBy(count - 1))
        try await nodes.stream(0).append(Bytes(entry), until: .heldBy(count - 1))
        await nodes.stop()
        try nodes.corrupt(String(entry.prefix(8)), at: 0)
        for index in (0..<count).reversed() { try await nodes.start(index) }
        if count == 1 { try await nodes[0].channel("c").acceptLoss() }
        try await nodes.wait { try await nodes.health(0).condition == .healthy }
        #expect(nodes.files(0, containing: secret).contains { $0.hasPrefix("damaged-channels/c.1/") })
        try await nodes.stream(0).edit(.write("new"))
        try await nodes.wait { nodes.files(0, containing: secret).allSatisfy { count == 1 && $0.hasPrefix("damaged") } }
        #expect(nodes[0].problems.current.map(\.kind) == [.channelRepaired])
        try await nodes[0].channel("c").delete()
        #expect(nodes.files(0, containing: secret).isEmpty == (count == 2))
        await nodes.stop()
    }
}
