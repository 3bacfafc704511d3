import CommandTestKit
import Dispatch
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Simulator
import Synchronization
import Testing

@Suite("Nodes as processes")
struct KilledLeaderTests {
    /// How long the leader is killed repeatedly: 8 s, or MESH_KILL_SECONDS.
    private static let seconds =
        ProcessInfo.processInfo.environment["MESH_KILL_SECONDS"].flatMap { Int($0) } ?? 8

    // It blocks its thread: a sleeping task may not wake up until hundreds of other tests have finished.
    @Test("The leader is killed under load repeatedly, and nothing that was acknowledged is lost or out of order")
    func killing() throws {
        let nodes = try NodeProcesses(["a", "b", "c"], options: ["--patience", "3s", "--election-timeout", "300ms"])
        let load = Load(nodes, clients: 6, keys: 6)
        var killCount = 0
        let end = ContinuousClock.now + .seconds(Self.seconds)
        while ContinuousClock.now < end {
            usleep(1_200_000)
            guard let leader = nodes.names.first(where: { nodes.leads($0) == true }) else { continue }
            nodes.kill(leader)
            killCount += 1
            usleep(400_000)
            try nodes.start(leader)
        }
        load.finish()
        // At the end, every node has everything that was acknowledged.
        for name in nodes.names { load.readAll(at: name) }
        let history = load.history
        let result = Linearizability.check(history, model: .register, budget: 50_000_000)
        #expect(result.verdict == .holds, "\(Self.explain(result.verdict, history))")
        let writes = history.count { operation in
            if case .read = operation.action { false } else { operation.returned != nil }
        }
        #expect(killCount >= Self.seconds / 4)
        #expect(writes > 20 * Self.seconds, "\(writes) writes were acknowledged")
        print(
            "killed the leader \(killCount) times in \(Self.seconds) s: \(writes) writes acknowledged, "
                + "\(history.count) operations, \(result.verdict)")
    }

    private static func explain(_ verdict: Linearizability.Verdict, _ history: [Linearizability.Operation]) -> String {
        guard case .broken(let example) = verdict else { return "\(verdict)" }
        let order = example.prefix.suffix(10).map { "\(history[$0])" }.joined(separator: "; ")
        return "\(example.key): after \(order) nothing explains \(history[example.offender])"
    }
}

/// Clients that read, write and compare-and-swap in the replicated store, and record the history.
private final class Load: Sendable {
    private let nodes: NodeProcesses
    private let keys: Int
    private let operations = Mutex<[Linearizability.Operation]>([])
    private let isOver = Atomic(false)
    private let running = DispatchGroup()

    init(_ nodes: NodeProcesses, clients: Int, keys: Int) {
        self.nodes = nodes
        self.keys = keys
        for client in 0..<clients {
            // Dedicated threads, because the clients block on answers.
            DispatchQueue(label: "client \(client)").async(group: running) { [self] in work(UInt64(client)) }
        }
    }

    var history: [Linearizability.Operation] { operations.withLock { $0 } }

    func finish() {
        isOver.store(true, ordering: .releasing)
        running.wait()
    }

    private static var now: Int64 { SystemClock.now.elapsed.nanoseconds }

    private func work(_ client: UInt64) {
        var count: UInt64 = 0
        var seen: [UInt64: Bytes] = [:]
        let name = nodes.names[Int(client) % nodes.names.count]
        while !isOver.load(ordering: .acquiring) {
            guard var connection = try? ControlClient(folder: nodes.path(name), timeout: .seconds(5)) else {
                usleep(20_000)
                continue
            }
            while !isOver.load(ordering: .acquiring) {
                count += 1
                let number = UInt64.random(in: 0..<UInt64(keys))
                let value = Bytes("\(client).\(count)")
                let action: Action
                switch Int.random(in: 0..<4) {
                case 0, 1: action = .read
                case 2: action = seen[number].map { .swap(from: $0, to: value) } ?? .write(value)
                case _: action = .write(value)
                }
                guard let told = perform(action, "k\(number)", client, &connection) else { break }
                seen[number] = told
            }
        }
    }

    private enum Action {
        case read
        case write(Bytes)
        case swap(from: Bytes, to: Bytes)
    }

    /// Performs an operation and records its outcome.
    ///
    /// - Returns: What the key is known to hold, or nothing; `nil` when the connection is gone.
    private func perform(
        _ action: Action, _ key: String, _ client: UInt64, _ connection: inout ControlClient
    ) -> Bytes?? {
        let path = ControlClient.path("store", Bytes(key))
        let called = Self.now
        let answer: ControlClient.Response?
        switch action {
        case .read: answer = try? connection.request("GET", path)
        case .write(let value): answer = try? connection.request("PUT", path, value.storage)
        case .swap(let old, let new):
            answer = try? connection.request("PUT", path + "?expected=" + ControlClient.encoded(old), new.storage)
        }
        let status = answer?.status ?? 504
        // 503 means that the operation had no effect.
        guard status != 503 else { return .some(nil) }
        let seen: Bytes?
        let outcome: Linearizability.Action
        switch action {
        case .read:
            guard status == 200 || status == 404 else { return answer == nil ? nil : .some(nil) }
            seen = status == 200 ? Bytes(answer?.body ?? []) : nil
            outcome = .read(seen.map { .text($0) })
        case .write(let value):
            seen = value
            outcome = .write(.text(value))
        case .swap(let old, let new):
            seen = status == 200 ? new : nil
            let result: Linearizability.SwapOutcome = status == 200 ? .succeeded : (status == 409 ? .failed : .unknown)
            outcome = .swap(expected: .text(old), new: .text(new), result)
        }
        let returned = status == 200 || status == 404 || status == 409 ? Self.now : nil
        operations.withLock {
            $0.append(.init(client: client, key: Bytes(key), outcome, called: called, returned: returned))
        }
        return answer == nil ? nil : .some(returned == nil ? nil : seen)
    }

    /// Reads every key at one node, which has a while to come back.
    func readAll(at name: String) {
        for _ in 0..<200 {
            guard var connection = try? ControlClient(folder: nodes.path(name), timeout: .seconds(5)) else {
                usleep(50_000)
                continue
            }
            let before = history.count
            for number in 0..<keys {
                guard perform(.read, "k\(number)", 99, &connection) != nil else { break }
            }
            if history.count == before + keys { return }
        }
        Issue.record("\(name) does not answer any more")
    }
}
