import AsyncRuntime
import Foundation
import MeshCore
import MeshRuntime
import Synchronization
import Testing

private final class RoundCounter: Sendable {
    private let round: Mutex<UInt64>
    init(_ round: UInt64) { self.round = Mutex(round) }
    var value: UInt64 {
        get { round.withLock { $0 } }
        set { round.withLock { $0 = newValue } }
    }
    func raise(to other: UInt64) { round.withLock { $0 = max($0, other) } }
}

/// Passes an increasing number between nodes, and persists each number that it accepts.
private struct RelayProgram: NodeProgram {
    struct Message: NetworkMessage, FieldListable, WireCodable {
        var round: UInt64

        init(_ round: UInt64) { self.round = round }
        init(from reader: inout WireReader) throws(WireError) { round = try reader.number() }
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.number(round) }
    }
    typealias Output = UInt64
    typealias Record = Message

    func run(on node: Node) async throws {
        let last = RoundCounter(node.disk.records.last?.round ?? 0)
        // The first message may be lost, because the link is not established yet.
        async let _: Void = {
            while !Task.isCancelled {
                node.broadcast(Message(last.value + 1))
                try? await node.clock.sleep(for: .milliseconds(20))
            }
        }()
        for await (message, _) in node.messages where message.round > last.value {
            last.value = message.round
            node.disk.append(message)
            try await node.disk.sync()
            node.output(message.round)
            if message.round > 10 { return }
        }
    }
}

@Suite("An async program on real links")
struct RealProgramTests {
    @Test("Two nodes exchange messages over TLS, and their records reach the disk", .timeLimit(.minutes(1)))
    func pass() async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let identities = [Identity(), Identity()]
        let programs = [RealProgram<RelayProgram>(), RealProgram<RelayProgram>()]
        let highest = RoundCounter(0)
        await withTaskGroup(of: Void.self) { group in
            for index in 0...1 {
                while index == 1, programs[0].address == nil { try? await Task.sleep(for: .milliseconds(1)) }
                guard let listen = try? Address("127.0.0.1:0") else { return }
                let other = Contact(key: identities[1 - index].publicKey, address: programs[0].address)
                let links = TCPTransport.Configuration(identity: identities[index], listen: listen, peers: [other])
                group.addTask {
                    do {
                        try await programs[index].run(over: links, in: "\(folder.path)/\(index)") { round in
                            highest.raise(to: round)
                        }
                    } catch {
                        Issue.record("\(error)")
                    }
                }
            }
            // The first program to pass round 10 returns by itself.
            await group.next()
            for program in programs { program.stop() }
        }
        #expect(highest.value > 10)
        let kept = try LogDriver<Records<RelayProgram.Record>>(opening: "\(folder.path)/0")
        #expect(kept.stable?.elements.isEmpty == false)
    }
}
