import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("The privacy of values")
struct PrivacyTests {
    /// The files and folders below a folder to which other users have any access.
    private func exposed(in folder: String) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: folder).filter { name in
            let mode = try FileManager.default.attributesOfItem(atPath: "\(folder)/\(name)")[.posixPermissions]
            return (mode as? Int ?? 0o777) & 0o077 != 0
        }
    }

    private func expose(_ path: String) throws {
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: path)
    }

    @Test("Files with values are private, also those of an older build, and the log shows no value")
    func node() throws {
        let nodes = try NodeProcesses([], options: ["--log", "all=debug", "--record", "a/a.recording"])
        defer { nodes.kill("a") }
        try FileManager.default.createDirectory(atPath: nodes.path("a"), withIntermediateDirectories: true)
        try expose(nodes.path("a"))
        #expect(try nodes.mesh("init", "a").status == 0)
        try nodes.start("a")
        #expect(try nodes.eventually { try nodes.mesh("propose", "a", "put", "colour", "secret").status == 0 })
        #expect(try nodes.mesh("propose", "a", "get", "colour").output == "secret")
        #expect(try nodes.mesh("propose", "a", "swap", "colour", "secret-2", "secret-3").status == 1)
        #expect(try nodes.mesh("set", "a", "two\nlines", "secret").status == 0)
        #expect(try nodes.mesh("channel", "append", "a", "chat", "lines", "secret").status == 0)
        #expect(nodes.stop("a") == 0)
        let log = nodes.log(of: "a")
        #expect(log.contains("colour, 6 bytes") && log.contains("stored two\\x0alines") && !log.contains("secret"))
        #expect(try nodes.mesh("view", "a/a.recording", "-o", "a/run.html").status == 0)
        try nodes.mesh("replay", "a/a.recording", "--trace", "a/trace.jsonl")
        #expect(try nodes.mesh("trace", "a/trace.jsonl", "--out", "a/trace.txt").status == 0)
        #expect(try exposed(in: nodes.path("a")) == [])

        let files = try FileManager.default.subpathsOfDirectory(atPath: nodes.path("a"))
        for name in files where name.hasPrefix("log") || ["a.recording", "settings"].contains(name) {
            try expose(nodes.path("a/\(name)"))
        }
        try nodes.start("a")
        #expect(nodes.leads("a", within: .seconds(60)))
        #expect(try exposed(in: nodes.path("a")) == [])
    }

    @Test("An embedded node makes its log private, but not the folder that it was given")
    func embedded() async throws {
        let nodes = try NodeProcesses([])
        let folder = nodes.folder.path
        try expose(folder)
        for _ in 0..<2 {
            for name in try FileManager.default.contentsOfDirectory(atPath: folder) where name.hasPrefix("log-") {
                try expose("\(folder)/\(name)")
            }
            var configuration = Mesh.Configuration(id: NodeID(1), peers: [NodeID(1)], folder: folder)
            configuration.storage.segmentBytes = 1 << 20
            let network = InProcessNetwork()
            let mesh = Mesh(configuration) { () throws(MeshError) in try InProcessTransport(network, NodeID(1)) }
            try await mesh.start()
            try await mesh.set("colour", "secret")
            await mesh.stop()
            #expect(try exposed(in: folder) == [])
        }
        #expect(try FileManager.default.attributesOfItem(atPath: folder)[.posixPermissions] as? Int == 0o755)
        withExtendedLifetime(nodes) {}
    }
}
