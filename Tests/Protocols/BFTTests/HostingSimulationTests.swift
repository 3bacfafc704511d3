import MeshBFT
import MeshCore
import MeshCryptography
import MeshServices
import Simulator
import Testing

@Suite("A hosted service under random input and failures")
struct HostingSimulationTests {
    private typealias Host = HostedService<BFT.Node>

    @Test("The queue and the host keep their invariants, and every request gets one reply", arguments: 1...6)
    func invariants(seed: Int) {
        let (random, fresh) = (Random(seed: UInt64(seed)), Group(nodes: 1, voters: 1)[1])
        var queue = ServiceQueue<BFT.Command, UInt64, String>(limitsEachPeer: seed.isMultiple(of: 2))
        var host = Host(fresh, queuesRequests: true)
        var outbox = Host.Effects()
        var (asked, completed, failed) = ([UInt64](), [UInt64](), [UInt64]())
        for step in 0..<600 as Range<UInt64> {
            let now = Instant.zero + .milliseconds(Int64(step) * 200)
            switch queue.admit(at: now) {
            case .starting: host = Host(fresh, queuesRequests: true)
            case .running: break
            case .failed, .closed: continue
            }
            switch random.bits(Random.Purpose(0x0784), step) % 100 {
            case 0: failed += queue.stop(because: "full", retries: true, at: now)
            case 1..<10: failed += queue.expireRequests(at: now)
            case 10..<20: _ = queue.update(members: [contact(2 + step % 2)])
            case 20..<35: queue.receive([UInt8](repeating: 0, count: Int(step)), from: NodeID(2 + step % 3))
            case 35..<50:
                let id = queue.makeRequestID()
                asked.append(id)
                queue.expect(id, until: now + .seconds(5), id)
                queue.append(.submit(id: id, .request(KeyValueStore.Request(id: 0, .get(key: "k"), in: nil))))
            case 50..<65:
                guard let batch = queue.takeBatch() else { break }
                if let members = batch.members { host.step(.command(.members(members)), at: now, into: &outbox) }
                for command in batch.commands { host.step(.command(.application(command)), at: now, into: &outbox) }
            case _:
                guard let request = host.takeRequest() else { break }
                let answer = SimulatedCryptography(identity: fresh.own.key).answer(request, entropy: step)
                host.step(.command(.answer(answer)), at: now, into: &outbox)
            }
            while !outbox.isEmpty {
                switch outbox.take() {
                case .output(.application(_, completes: let id?)):
                    if let reply = queue.complete(id) { completed.append(reply) }
                case .setTimer(let timer, at: let time) where time < now + .milliseconds(50):
                    host.step(.timer(timer), at: max(now, time), into: &outbox)
                case _: break
                }
            }
            queue.checkInvariants()
            host.checkInvariants()
        }
        failed += queue.stop(because: nil, retries: false, at: .zero)
        #expect(!completed.isEmpty && (completed + failed).sorted() == asked)
    }
}
