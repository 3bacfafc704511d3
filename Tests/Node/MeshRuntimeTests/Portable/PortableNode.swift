import MeshCore
import MeshCryptography
import MeshRuntime
import MeshTestKit

/// Runs a `ChannelHostMachine` as a browser does: signatures, verdicts and commits finish later, and in any order.
final class PortableNode {
    private typealias Driver = NodeDriver<ChannelHostMachine, RecordBuffer<ChannelHostMachine.Stable>>

    let identity: Identity
    private var driver: Driver
    private var random: RandomStream
    private var answers: [ChannelHostMachine.Command] = []
    private var commits: [(records: [[UInt8]], count: UInt64)] = []
    private var disk: [[UInt8]] = []
    private var lastAppendID: UInt64 = 0
    /// The contents of the frames to send.
    var outgoing: [(content: [UInt8], peer: NodeID)] = []
    /// The outputs other than requests to sign and verify.
    private(set) var outputs: [ChannelHostMachine.Output] = []
    /// The key with which the node signs; another one than its identity forges.
    var signer: Identity?
    var now: ClockReading

    init(seed: UInt64, at now: ClockReading) {
        let identity = Identity()
        (self.identity, signer, self.now, random) = (identity, identity, now, RandomStream(seed: seed))
        let host = ChannelHostMachine(key: PeerKey(identity.publicKey), random: Random(seed: seed))
        driver = Driver(host, recordStore: RecordBuffer())
        driver.take(.restarted, at: now)
    }

    var key: PublicKey { identity.publicKey }

    var host: ChannelHostMachine { driver.machine }

    /// The number of appends that were reported as durable.
    var heldCount: Int { outputs.count { if case .channel(_, .held) = $0 { true } else { false } } }

    func entries(in name: Bytes) -> [Bytes] { host[name]?.content(of: "s")?.log.entries.map(\.value) ?? [] }

    func command(_ command: ChannelHostMachine.Command) { driver.take(.command(command), at: now) }

    func link(to keys: [PublicKey]) { command(.peers(keys.map { PeerKey($0) })) }

    func append(_ value: Bytes, to name: Bytes) {
        lastAppendID += 1
        command(.channel(name, .append(id: lastAppendID, [Channel.EditRequest("s", .append(value))], others: 0)))
    }

    func receive(_ content: [UInt8], from peer: NodeID) {
        if let packet = ChannelPacket(content: content) { driver.take(.receive(packet, from: peer), at: now) }
    }

    /// Loses all that is not durable, including the list of peers.
    func crash() throws {
        var stable = ChannelHostMachine.Stable()
        for record in disk { stable.apply(try Frame.decode(record, as: ChannelHostMachine.Stable.Record.self)) }
        var host = ChannelHostMachine(key: PeerKey(key), random: Random(seed: random.bits()))
        host.restore(stable)
        (answers, commits, outgoing) = ([], [], [])
        driver = Driver(host, recordStore: RecordBuffer())
        driver.take(.restarted, at: now)
    }

    /// Finishes the oldest commit and a random part of the operations, and starts the next ones.
    func advance() {
        host.checkInvariants()
        if !commits.isEmpty {
            let commit = commits.removeFirst()
            disk += commit.records
            driver.finishCommit(recordCount: commit.count, at: now)
        }
        for _ in 0..<(answers.count + 1) / 2 { command(answers.remove(at: Int(random.bits() % UInt64(answers.count)))) }
        if let commit = driver.beginCommit(at: now) {
            commits.append((commit.records.map { Frame.encode($0) }, commit.recordCount))
        }
        while let effect = driver.nextOutgoingEffect() {
            switch effect {
            case .send(let packet, to: let peer): outgoing.append((packet.content, peer))
            case .output(.sign(let id, let message)):
                answers.append(.answer(id: id, signer.map { Bytes($0.sign(message.storage)) }))
            case .output(.verify(let id, let key, let signature, let message)):
                let isValid = PublicKey(key.storage)?.verifies(signature.storage, of: message.storage) == true
                answers.append(.answer(id: id, isValid ? Bytes() : nil))
            case .output(let output): outputs.append(output)
            }
        }
    }
}
