import AsyncSimulation
import Foundation
import MeshCore
import MeshRuntime

/// Starts, stops and monitors the process on one host.
final class Supervisor: @unchecked Sendable {
    /// The keys of the nodes, which are the same in every process.
    static let identities: [Identity] = (1...16).map { number in
        // An Ed25519 key in PKCS #8 is this header followed by 32 bytes.
        let header: [UInt8] = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20]
        let key = Data(header + [UInt8](repeating: UInt8(number), count: 32)).base64EncodedString()
        let file = FileManager.default.temporaryDirectory.appending(path: "fuzz-nodes-\(getpid())-\(number)")
        defer { try? FileManager.default.removeItem(at: file) }
        let text = Data("-----BEGIN PRIVATE KEY-----\n\(key)\n-----END PRIVATE KEY-----\n".utf8)
        let isWritten = FileManager.default.createFile(
            atPath: file.path, contents: text, attributes: [.posixPermissions: 0o600])
        guard isWritten, let identity = try? Identity.load(from: file.path) else {
            fatalError("\(file.path) cannot be written")
        }
        return identity
    }

    private let host: SimulatedHost
    private let diskLoss: DiskLoss
    private var tickCount = 0
    /// The time at which the node last accepted a probe write from the supervisor.
    private var lastWriteTime: Int64 = 0

    init(_ host: SimulatedHost) {
        self.host = host
        diskLoss = DiskLoss(host)
    }

    /// Injects faults, restarts the process and probes the node; called ten times per second.
    func tick() {
        let node = host.node
        let (isKilled, isStopped) = (node.fault("killed"), node.fault("stopped"))
        if node.fault("connections break") { host.breakConnection() }
        diskLoss.tick()
        node.show("losses", diskLoss.count)
        if isKilled { host.process?.kill() } else if isStopped { host.process?.stop() }
        node.show("idle", Int((host.now - lastWriteTime) / 1_000_000_000))
        guard let process = host.process else {
            node.show("links", 0)
            node.lead(nil)
            if !isKilled, !isStopped { host.process = SimulatedProcess(host) { [self] in makeNode() } }
            return
        }
        process.post(.inspect { [self] result in if case .success(let snapshot) = result { inspect(snapshot) } })
        tickCount += 1
        guard tickCount % 20 == 0 else { return }
        process.post(
            .propose(.put(key: "operator", value: "")) { [self] in if case .success = $0 { lastWriteTime = host.now } })
    }

    private func inspect(_ snapshot: NodeInspection) {
        for refusal in [.brokenTLS, .malformedFrame, .oversizedFrame, .malformedMessage] as [Refusal]
        where snapshot.transport[refusal] > 0 {
            host.reportViolation("met \(refusal)")
        }
        let (links, raft) = (snapshot.linked.count, snapshot.node.raft?.status)
        host.enqueue { node in
            node.show("links", links)
            node.show("votes", raft.map { $0.configuration.isVoter($0.id) && !$0.isAmnesiac } == true ? 1 : 0)
            node.lead(raft?.role == .leader ? raft?.term.rawValue : nil)
        }
    }

    private func makeNode() -> Mesh {
        let contacts = host.node.nodes.indices.map { number in
            Contact(key: Self.identities[number].publicKey, address: SimulatedHost.address(of: number))
        }
        let identity = Self.identities[host.number]
        var configuration = Mesh.Configuration(
            id: identity.publicKey.id, peers: contacts.map(\.key.id).sorted(), folder: "/mesh")
        // Small enough that a run uses several segments and snapshots.
        configuration.storage.segmentBytes = 256 << 10
        configuration.storage.snapshotAfterBytes = 300 << 10
        configuration.node.raft?.snapshotAfterBytes = 200 << 10
        configuration.node.raft?.trailingEntries = 10
        configuration.operationTimeout = .seconds(3)
        configuration.logging = Mesh.Logging([.transport: .info, .raft: .info]) { [host] line in
            host.output(.line(Bytes(line.text)))
        }
        var transport = TCPTransport.Configuration(
            identity: identity, listen: SimulatedHost.address(of: host.number),
            peers: contacts.filter { $0.key != identity.publicKey })
        if diskLoss.count > 0 {
            transport.presumesFirstStart = false
            // A rollback is caught only if a peer that remembers it is reachable, so wait until all of them are.
            transport.peerWaitTime = .seconds(3_600)
        }
        return Mesh(configuration, over: transport)
    }
}
