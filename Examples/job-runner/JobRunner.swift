import MeshCore
import MeshRuntime
import Synchronization

/// Runs jobs on the leader of three nodes; when the leader stops, its successor continues with the next job.
///
/// Leadership is only a hint: two nodes may briefly both believe that they are the leader. Jobs run at most once
/// because a node must first claim the job with a compare-and-swap in the replicated store.
enum JobRunner {
    static func main() async throws {
        let network = InProcessNetwork()
        let ids = (1...3).map { NodeID($0) }
        let nodes = ids.map { id in
            // To run on several machines, use Mesh(configuration, over: TCPTransport.Configuration(...)).
            Mesh(Mesh.Configuration(id: id, peers: ids)) { () throws(MeshError) in try InProcessTransport(network, id) }
        }
        for node in nodes { try await node.start() }
        let log = JobLog()
        await withTaskGroup(of: Void.self) { group in
            for node in nodes { group.addTask { await runJobs(on: node, log) } }
            await log.wait(for: 10)
            if let leader = log.lastRunner, let node = nodes.first(where: { $0.id == leader }) {
                print("\(leader) stops after \(log.count) jobs")
                await node.stop()
            }
            await log.wait(for: 20)
            group.cancelAll()
        }
        for node in nodes { await node.stop() }
        print(log.summary)
    }

    /// Repeatedly claims and runs the next job while this node is the leader.
    static func runJobs(on node: Mesh, _ log: JobLog) async {
        while !Task.isCancelled {
            do throws(MeshError) {
                if try await node.leader == node.id {
                    let last = try await node.read("last job")
                    let next = Bytes("\((last.flatMap { Int("\($0)") } ?? 0) + 1)")
                    // Only the node that wins the claim runs the job. If it crashes first, the job is skipped.
                    let claim = try await node.propose(
                        .compareAndSwap(key: "last job", expected: last, value: next))
                    if claim == .done { log.run(next, on: node.id) }
                }
            } catch {
                if error == .notRunning { return }
            }
            try? await Task.sleep(for: .milliseconds(20))
        }
    }
}

/// Records which node ran each job.
final class JobLog: Sendable {
    private let runs = Mutex<[(job: Bytes, node: NodeID)]>([])

    var count: Int { runs.withLock { $0.count } }
    var lastRunner: NodeID? { runs.withLock { $0.last?.node } }

    /// Runs a job; a real application would do its work here, such as sending an email.
    func run(_ job: Bytes, on node: NodeID) { runs.withLock { $0.append((job, node)) } }

    func wait(for count: Int) async {
        while self.count < count && !Task.isCancelled { try? await Task.sleep(for: .milliseconds(10)) }
    }

    var summary: String {
        let runs = runs.withLock { $0 }
        let nodes = Set(runs.map(\.node)).sorted().map { node in
            "\(node) ran \(runs.count { $0.node == node })"
        }
        let isEachOnce = Set(runs.map(\.job)).count == runs.count
        return "\(nodes.joined(separator: ", ")); \(isEachOnce ? "no job ran twice" : "A JOB RAN TWICE")"
    }
}
