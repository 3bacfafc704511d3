import Dispatch
import Glibc
import MeshCore
import MeshRuntime
import Synchronization
import Testing

/// Passes a growing number to the next node, and keeps what it passed.
private struct Relay: StateMachine {
    struct Message: NetworkMessage, WireCodable {
        var round: UInt64

        init(round: UInt64) { self.round = round }
        init(from reader: inout WireReader) throws(WireError) { round = try reader.number() }
        func encode(into writer: inout WireWriter) { writer.number(round) }
        func digest(into digest: inout Digest) { digest.mix(round) }
        var description: String { "round \(round)" }
    }

    enum Timer: Traceable, Hashable {
        case again
        func digest(into digest: inout Digest) {}
        var description: String { "again" }
    }

    struct Stable: StableState {
        var last = Message(round: 0)
        var records: [Message] { last.round == 0 ? [] : [last] }
        mutating func apply(_ record: consuming Message) { last = record }
    }

    typealias Command = Message
    typealias Output = Message

    let next: NodeID
    var last: UInt64 = 0

    mutating func restore(_ stable: Stable) { last = stable.last.round }

    mutating func step(_ input: consuming Input<Relay>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .command(let message), .receive(let message, from: _):
            guard message.round > last else { return }
            last = message.round
            outbox.persist(message, Ticket(message.round))
            outbox.output(message)
            outbox.setTimer(.again, at: now)
        // The first message may be lost, because the link is not up yet.
        case .timer(.again):
            outbox.send(Message(round: last + 1), to: next)
            outbox.setTimer(.again, at: now + .milliseconds(20))
        case .persisted, .restarted: break
        }
    }
}

@Suite("A custom machine on real links")
struct MachineNodeTests {
    @Test("Two nodes pass messages over TLS, and keep what they wrote", .timeLimit(.minutes(1)))
    func relay() throws {
        let folder = try TemporaryFolder()
        let identities = [Identity(), Identity()]
        let rounds = Mutex<[UInt64]>([0, 0])
        let nodes = [MachineNode<Relay>(), MachineNode<Relay>()]
        let group = DispatchGroup()
        for place in 0...1 {
            while place == 1, nodes[0].address == nil { usleep(1_000) }
            var configuration = TCPTransport.Configuration(
                identity: identities[place], listen: try Address("127.0.0.1:0"))
            let other = identities[1 - place].publicKey
            configuration.peers = [Contact(key: other, address: nodes[0].address)]
            let machine = Relay(next: other.id)
            let path = "\(folder.path)/\(place)"
            DispatchQueue(label: "node \(place)").async(group: group) { [configuration] in
                do {
                    try nodes[place].run(machine, store: LogDriver(opening: path), over: configuration) { output in
                        rounds.withLock { $0[place] = output.round }
                        if output.round >= 10 { for node in nodes { node.stop() } }
                    }
                } catch {
                    Issue.record("\(error)")
                }
            }
        }
        nodes[0].command(Relay.Message(round: 1))
        group.wait()
        #expect(rounds.withLock { $0.max() ?? 0 } >= 10)
        let kept = try LogDriver<Relay.Stable>(opening: "\(folder.path)/0")
        #expect(kept.stable?.last.round ?? 0 >= 9)
    }
}
