import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("Generated scenarios")
struct ScenarioGeneratorTests {
    @Test(
        "Every seed of every profile gives a scenario that reads back as it was written",
        arguments: FuzzProfile.allCases)
    func parses(profile: FuzzProfile) throws {
        for seed in 0..<150 as Range<UInt64> {
            let generated = try Scenario.fuzzed(seed: seed, profile: profile)
            let read = try Scenario.parse(generated.text)
            #expect(read.text == generated.text)
            #expect(generated.seeds == Scenario.Seeds([Scenario.SeedRange(seed, seed)]))
            #expect(generated.sampled(seed: seed).text == generated.text, "something is left to draw: seed \(seed)")
        }
    }

    @Test("The same seed generates the same scenario, and other seeds generate other ones")
    func keyed() throws {
        #expect(
            try Scenario.fuzzed(seed: 7, profile: .all).text == (try Scenario.fuzzed(seed: 7, profile: .all).text))
        var texts: [[UInt8]] = []
        for seed in 0..<50 as Range<UInt64> {
            var generated = try Scenario.fuzzed(seed: seed, profile: .raft)
            generated.about = ""
            generated.seeds = Scenario.Seeds([Scenario.SeedRange(1, 1)])
            if !texts.contains(generated.text) { texts.append(generated.text) }
        }
        // Two seeds may choose the same template at the same pace.
        #expect(texts.count >= 40)
    }

    @Test(
        "Generated scenarios vary: mostly three nodes, options on and off, faults of every kind"
    )
    func swarm() throws {
        var three = 0
        var live = 0
        var found: [String: Int] = [:]
        let words = [
            "pre-vote off", "check-quorum off", "no-op off", "batch 1\n", "snapshot-after", "lease-drift",
            "sessions on",
            "reads index", "losing unsynced", "isolate", "cut ", "partition", "clog", "pause", "chaos stalls",
            "heal everything",
            "quiesce-after", "of raft.appendReply", "before sync", "latency plus",
            "whenever leader elected", "torn-writes on", "duplicate ", "reorder ",
        ]
        for seed in 0..<1_500 as Range<UInt64> {
            let generated = try Scenario.fuzzed(seed: seed, profile: .raft)
            if generated.cluster.nodeCount == 3 { three += 1 }
            let text = generated.description
            if text.contains("raft-settles") { live += 1 }
            for word in words where (text + "\n").contains(word) { found[word, default: 0] += 1 }
        }
        #expect(three > 750 && three < 1_350)
        #expect(live > 300, "a quarter of the scenarios check liveness")
        for word in words {
            let count = found[word, default: 0]
            #expect(count > 5, "\(word) is in \(count) of 1,500 scenarios")
            #expect(count < 1_450, "\(word) is in \(count) of 1,500 scenarios")
        }
    }

    @Test("No clock is moved by a round time: it would show an instant again at which clients had asked")
    func skews() throws {
        var count = 0
        for seed in 0..<400 as Range<UInt64> {
            for event in try Scenario.fuzzed(seed: seed, profile: .gossip).description.split(separator: "\n")
            where event.contains(" skew ") {
                count += 1
                #expect(event.contains("203.417ms") || event.contains("203417"), "\(event)")
            }
        }
        #expect(count > 5)
    }

    @Test("A generated scenario expects only what its protocols guarantee")
    func properties() throws {
        for seed in 0..<100 as Range<UInt64> {
            let gossip = try Scenario.fuzzed(seed: seed, profile: .gossip)
            let isState = gossip.cluster.protocols == Scenario.Protocols(gossip: true)
            #expect(isState || gossip.cluster.protocols.broadcast || gossip.cluster.protocols.plumtree)
            let safety: Bytes = isState ? "gossip-safety" : "broadcast-safety"
            #expect(gossip.expectations.contains { $0.claim == .always(safety) })
            let storage = try Scenario.fuzzed(seed: seed, profile: .storage)
            #expect(storage.expectations.contains { $0.claim == .always("raft-safety") })
        }
    }

    @Test("Every profile has scenarios that must recover, some of them while a minority stays faulty")
    func leftBehind() throws {
        for profile in FuzzProfile.allCases {
            var recovering = 0
            var leaving = 0
            for seed in 0..<800 as Range<UInt64> {
                let lines = try Scenario.fuzzed(seed: seed, profile: profile).description.split(separator: "\n")
                guard let end = lines.firstIndex(where: { $0.hasSuffix("heal everything") }) else { continue }
                recovering += 1
                if lines[(end + 1)...].contains(where: { $0.contains("random") }) { leaving += 1 }
            }
            #expect(recovering > 80, "\(profile)")
            #expect(leaving > 15 && leaving < recovering, "\(profile): \(leaving) of \(recovering)")
        }
    }

    @Test("Numbers by magnitude stay in their range, and small ones are as frequent as large ones")
    func magnitudes() {
        let numbers = (0..<1_000 as Range<UInt64>).map { SeededChooser(seed: $0).magnitude(1, 1_024, "number") }
        #expect(numbers.allSatisfy { (1...1_024).contains($0) })
        #expect((400...600).contains(numbers.count { $0 <= 32 }))
        #expect(SeededChooser(seed: 1).magnitude(7, 7, "number") == 7)
    }

    @Test("Settings that the generator does not know by name are sampled, and every protocol accepts its own")
    func settings() throws {
        var found = 0
        for seed in 0..<900 as Range<UInt64> {
            let generated = try Scenario.fuzzed(seed: seed, profile: .all)
            #expect(
                generated.cluster.validationErrors.isEmpty,
                "seed \(seed): \(generated.cluster.validationErrors.map(\.text))")
            let text = generated.description
            for word in ["forward-limit ", "apply-batch ", "gossip-fanout ", "comparisons ", "push-interval "]
            where text.contains(word) {
                found += 1
            }
        }
        #expect(found > 5)
    }
}

@Suite("The tally of a campaign")
struct FuzzTallyTests {
    private func report(_ body: String, seed: UInt64) throws -> Report {
        try run(body, seed: seed)
    }

    private let broken = """
        cluster
          nodes 3
          run raft
        duration 3s
        timeline
          at 1s  crash n1, n2
        expect
          at end: one leader
          sometimes leader elected
          sometimes snapshot taken
        """

    @Test("Failures of one shape are one failure, which keeps its first run; marks are counted over all runs")
    func groups() throws {
        var tally = FuzzTally()
        #expect(tally.add(try report(broken, seed: 1), runIndex: 0, isVerified: true))
        #expect(!tally.add(try report(broken, seed: 2), runIndex: 1))
        let other = broken.replacing("one leader", with: "leader is n3")
        #expect(tally.add(try report(other, seed: 3), runIndex: 2))
        #expect(tally.runs == 3)
        #expect(tally.broken == 3)
        #expect(tally.verified == 1)
        #expect(tally.failures.map(\.count) == [2, 1])
        #expect(tally.failures.map(\.runIndex) == [0, 2])
        #expect(tally.failures[0].seed == 1)
        #expect(tally.failures[0].signature.property == "expectation")
        #expect(tally.reachedMarks == 1)
        #expect(tally.marks.map(\.first) == [0, nil])
        #expect(tally.marks[0].count >= 3)
    }

    /// Runs of three shapes, one of which holds.
    private func reports() throws -> [Report] {
        let other = broken.replacing("one leader", with: "leader is n3")
        let healthy = broken.replacing("crash n1, n2", with: "pause n1 for 10ms")
        return try [
            report(healthy, seed: 1), report(broken, seed: 2), report(other, seed: 3), report(broken, seed: 4),
            report(healthy, seed: 5), report(other, seed: 6),
        ]
    }

    private func tally(_ reports: [Report], _ indices: [Int]) -> FuzzTally {
        var tally = FuzzTally()
        for index in indices { tally.add(reports[index], runIndex: UInt64(index), isVerified: index == 0) }
        return tally
    }

    private func expectEqual(_ left: FuzzTally, _ right: FuzzTally) {
        #expect(left.digest == right.digest)
        #expect(left.runs == right.runs)
        #expect(left.broken == right.broken)
        #expect(left.unknown == right.unknown)
        #expect(left.verified == right.verified)
        #expect(left.events == right.events)
        #expect(left.simulated == right.simulated)
        #expect(left.marks == right.marks)
        #expect(left.failures == right.failures)
        #expect(left.unlisted == right.unlisted)
        #expect(left.lastDiscovery == right.lastDiscovery)
    }

    @Test("The tallies of disjoint parts add up to that of the whole, in any order and however they are cut")
    func parts() throws {
        let reports = try reports()
        let whole = tally(reports, Array(0..<6))
        #expect(whole.failures.map(\.runIndex) == [1, 2])
        expectEqual(tally(reports, [5, 3, 1, 0, 4, 2]), whole)
        for cut in 0..<64 {
            var parts = [FuzzTally(), FuzzTally()]
            for part in 0..<2 { parts[part] = tally(reports, (0..<6).filter { cut >> $0 & 1 == part }) }
            var sum = parts[cut % 2]
            sum.add(parts[1 - cut % 2])
            expectEqual(sum, whole)
        }
    }

    @Test("The digest depends on every run, on its index, its seed and its verdict")
    func digest() throws {
        let reports = try reports()
        let whole = tally(reports, Array(0..<6)).digest
        for index in 0..<6 {
            #expect(tally(reports, (0..<6).filter { $0 != index }).digest != whole)
            #expect(tally(reports, Array(0..<6) + [index]).digest != whole, "a run counted twice")
        }
        var swapped = reports
        swapped.swapAt(1, 3)
        #expect(tally(swapped, Array(0..<6)).digest != whole)
        swapped = reports
        swapped[4].verdictOfTestedLines = .unknown
        #expect(tally(swapped, Array(0..<6)).digest != whole)
        swapped = reports
        swapped[4].seed = 50
        #expect(tally(swapped, Array(0..<6)).digest != whole)
        #expect(whole.description.utf8.count == 32)
    }

    @Test("More ways to fail than the limit are counted, not kept, and the first ones are those that stay")
    func limit() {
        func failure(_ number: Int) -> FuzzTally.Failure {
            let shape = Bytes(Array("way \(String(repeating: "x", count: number % 40)) \(number)".utf8))
            return FuzzTally.Failure(
                signature: FailureSignature(property: "raft-safety", shape: shape), runIndex: UInt64(number),
                seed: UInt64(number), text: "", digest: 0, count: 1)
        }
        let count = FuzzTally.signatureLimit + 500
        var forward = FuzzTally()
        var backward = FuzzTally()
        for number in 0..<count {
            #expect(forward.add(failure(number)) == (number < FuzzTally.signatureLimit))
            backward.add(failure(count - 1 - number))
        }
        expectEqual(forward, backward)
        #expect(forward.failures.count == FuzzTally.signatureLimit)
        #expect(forward.failures.map(\.runIndex) == (0..<UInt64(FuzzTally.signatureLimit)).map { $0 })
        #expect(forward.unlisted == 500)
    }

    @Test("The name of a signature is a property and eight digits, the same forevery run of its shape")
    func names() throws {
        let first = try #require(FailureSignature(try report(broken, seed: 1)))
        let second = try #require(FailureSignature(try report(broken, seed: 9)))
        #expect(first == second)
        #expect(first.name == second.name)
        #expect(first.name.hasPrefix("expectation-"))
        #expect(first.name.utf8.count == "expectation-".utf8.count + 8)
        #expect(!"\(first.shape)".contains { $0.isNumber })
    }
}
