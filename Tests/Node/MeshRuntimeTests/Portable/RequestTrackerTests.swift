import MeshCore
import MeshRuntime
import MeshTestKit
import Testing

@Suite("The tracking of requests, under virtual time")
struct RequestTrackerTests {
    private static func put(_ value: Bytes) -> RequestTracker.Operation { .propose(.put(key: "k", value: value)) }

    private static func request(in group: TrackedGroup) {
        let (node, kind) = (group.random.number(below: 3), group.random.number(below: 200))
        switch kind {
        // More writes than one session holds.
        case 0: for _ in 0..<80 { group.request(on: node, put) }
        case ..<90: group.request(on: node, put)
        case ..<130: group.request(on: node) { .proposeCommand($0) }
        case ..<180: group.request(on: node) { _ in .read("k") }
        case ..<190: group.request(on: node) { .set("k", $0, timeToLive: nil) }
        case ..<195: group.request(on: node) { .send($0, to: TrackedGroup.ids[(node + 1) % 3], awaitsReceipt: true) }
        case _: group.request(on: node) { _ in .syncGossip(nil, among: [TrackedGroup.ids[(node + 1) % 3]]) }
        }
    }

    private static func injectFault(in group: TrackedGroup) {
        let node = group.random.pick([group.leader ?? 0, group.random.number(below: 3)])
        switch group.random.number(below: 7) {
        case 0: group.restart(node, keepsTracker: false)
        case 1: group.restart(node, keepsTracker: true)
        case 2, 3: group.isolated = (node, isHeard: group.random.pick([false, true]))
        case 4: group.lossPercent = group.random.pick([0, 10, 30])
        case _: group.isolated = nil
        }
    }

    /// Expects one completion of each request, and effects in the log that agree with it.
    private func check(_ group: TrackedGroup) throws {
        var acknowledged: [(tick: Int, index: Raft.LogIndex)] = []
        var reads: [(start: Int, value: Bytes?)] = []
        for (number, call) in group.calls.enumerated() {
            try #require(call.ends.count == 1, "\(call)")
            let (end, indices) = (call.ends[0], group.effects[Bytes("value \(number)")] ?? [])
            #expect(indices.count <= 1, "\(call) took effect at \(indices)")
            switch (end.result, call.operation) {
            case (.success(.result(let result)), _):
                #expect(result == .done)
                acknowledged.append((end.tick, try #require(indices.first, "\(call)")))
            case (.success(.index(let index)), _): #expect(indices == [index], "\(call)")
            case (.success(.value(let value)), _): reads.append((call.start, value))
            case (.failure(.outcomeUnknown), .read): Issue.record("a read has no effect: \(call)")
            case (.success, _), (.failure(.outcomeUnknown), _): break
            case (.failure, _): #expect(indices.isEmpty, "\(call) took effect")
            }
        }
        for read in reads {
            let newest = acknowledged.filter { $0.tick <= read.start }.map(\.index).max() ?? .zero
            #expect(read.value.flatMap { group.effects[$0]?.first } ?? .zero >= newest, "a stale read: \(read)")
        }
    }

    @Test(
        "Despite faults, each request completes once, no write is applied twice, and each acknowledged one is applied",
        arguments: 1...12 as ClosedRange<UInt64>)
    func faults(seed: UInt64) throws {
        // With fewer sessions than nodes, they keep expiring.
        let group = TrackedGroup(seed: seed, sessionLimit: seed % 3 == 0 ? 2 : Sessions.defaultLimit)
        for _ in 0..<30 {
            Self.injectFault(in: group)
            for _ in 0..<15 {
                Self.request(in: group)
                group.run(ticks: group.random.number(below: 5))
            }
        }
        (group.isolated, group.lossPercent) = (nil, 0)
        group.run(ticks: 700)
        for node in 0..<3 {
            let call = group.request(on: node, Self.put)
            group.run(ticks: 30)
            #expect(group.calls[call].ends.first?.result == .success(.result(.done)))
        }
        try check(group)
        #expect(group.effects.count > 50 && group.processes[0].driver.machine.raft?.status.term != Raft.Term(1))
    }

    @Test("A command that a snapshot has covered is not proposed again", arguments: [false, true])
    func compactedCommand(changesLeader: Bool) throws {
        let group = TrackedGroup(seed: 1)
        group.run(ticks: 50)
        let leader = try #require(group.leader)
        // Enough commands for a snapshot, which are on their way to the followers after one tick.
        for _ in 0..<30 { group.request(on: leader) { .proposeCommand($0) } }
        group.run(ticks: 1)
        if changesLeader { group.isolated = (leader, isHeard: false) }
        for _ in 0..<60 { group.request(on: (leader + 1) % 3, Self.put) }
        group.run(ticks: 100)
        group.isolated = nil
        group.run(ticks: 100)
        try check(group)
        let index = try #require(group.effects["value 0"]?.first)
        #expect(
            group.calls[0].ends[0].result == (changesLeader ? .failure(.outcomeUnknown) : .success(.index(index))))
    }

    @Test("Without a leader, requests fail at their deadline as having had no effect")
    func noLeader() {
        let group = TrackedGroup(seed: 1)
        group.lossPercent = 100
        group.request(on: 0, Self.put)
        group.request(on: 0) { .proposeCommand($0) }
        group.request(on: 0) { _ in .read("k") }
        group.run(ticks: 210)
        for call in group.calls {
            #expect(call.ends.map(\.result) == [.failure(.rejected(.noLeader))] && call.ends[0].tick >= 200)
        }
    }

    @Test(
        "Only a request that cannot take effect twice is repeated without a response",
        arguments: [
            (RetryRule.read(after: .seconds(1)), [0, 2, 4, 6, 8], false),
            (.deduplicatedWrite(after: .seconds(1)), [0, 2, 5], true), (.write, [0], true),
        ])
    func rules(rule: RetryRule, expected: [Int64], mayHaveEffect: Bool) {
        var tracker = RetryTracker<Int>(seed: 0)
        let id = tracker.add(7, rule, until: .zero + .seconds(10))
        var sent: [Int64] = []
        for second: Int64 in 0..<10 where tracker.check(at: .zero + .seconds(second)).due == [id] {
            tracker.update(id) { $0.noteSent(at: .zero + .seconds(second)) }
            sent.append(second)
        }
        #expect(sent == expected)
        #expect(tracker.check(at: .zero + .seconds(10)).expired.map(\.mayHaveEffect) == [mayHaveEffect])
        // A late response does not reach the next request in the same slot.
        #expect(tracker.add(8, rule, until: .zero) != id && tracker[id] == nil)
    }

    @Test("A large value appears whole or not at all, whichever proposal fails", arguments: 0...4)
    func chunks(failing: Int) throws {
        let value = Bytes([UInt8](repeating: 7, count: 2 * KeyValueStore.valueByteLimit + 1))
        let now = ClockReading(wall: .zero, elapsed: .zero)
        var write = try #require(
            ChunkedStoreWrite(.put(key: "k", value: value), number: 1, at: now, timeout: .seconds(1)))
        var (store, count) = (KeyValueStore(), 0)
        var step = write.step(after: nil, at: .zero)
        while case .propose(let operation) = step {
            let answer = store.apply(KeyValueStore.Request(id: 1, operation).command)
            let result = try #require(answer).result
            step = write.step(after: count == failing ? .failed(isDefinite: false) : .applied(result), at: .zero)
            count += 1
        }
        // The unknown outcome of a chunk is a definite failure of the write.
        #expect(step == (failing < 3 ? .abort(.rejected(.busy)) : .finish))
        _ = store.apply(KeyValueStore.Request(id: 2, write.cleanUp).command)
        let isWhole = store.value(of: "k") == value
        #expect(isWhole == (failing >= 3) && store.pieceCount == (isWhole ? 3 : 0))
    }
}
