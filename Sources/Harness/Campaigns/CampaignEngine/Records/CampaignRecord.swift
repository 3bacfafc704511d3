package import HistoryCheckers
import Foundation
import MeshCore
package import Scenarios
import Simulator

/// The runs and findings of a campaign or of some of its shards, stored as `campaign.json`.
///
/// The records of disjoint parts of one plan merge into the record of the whole campaign. The JSON keys are a released
/// format.
package struct CampaignRecord: Sendable {
    package static let format = "mesh-campaign"
    package static let version = 2
    package static let fileName = "campaign.json"

    /// The definition of a campaign's runs, which is the same for all its shards.
    package struct Plan: Equatable, Sendable {
        /// The profile of the generated scenarios; `nil` for a campaign over files.
        package var profile: String?
        /// The scenario files in order, each with a fingerprint.
        package var files: [String]
        /// The files of the regression corpus, each with a fingerprint.
        package var regressions: [String]
        /// How branches are explored, as named by `--explore`.
        package var exploration: String
        package var firstSeed: UInt64
        /// The total number of runs over all shards; `nil` for a campaign with a time limit.
        package var runs: UInt64?
        package var shards: UInt64
        /// The known failures of the options and the files; optional in the stored format.
        var known: [String] = []

        /// Where the scenarios come from: the path of each file, or else the profile.
        var sources: [String] {
            if let profile { return ["profile \(profile)"] }
            return files.map { file in file.lastIndex(of: " ").map { String(file[..<$0]) } ?? file }
        }
    }

    package struct Part: Equatable, Sendable {
        /// The shard number, counted from 1.
        package var shard: UInt64
        /// The finished runs, indexed from 0 within the shard.
        package var indices: RunIndexSet
        /// Whether the shard finished its runs or reached its time limit.
        package var isComplete: Bool
    }

    /// A run that gave a different result when it was repeated.
    package struct NondeterministicRun: Equatable, Sendable {
        package var seed: UInt64
        package var file: String?
        package var text: String
    }

    /// The state classes that the runs visited.
    package struct States: Equatable, Sendable {
        package var count: UInt64
        /// Whether the set reached its size limit, so that the count is a lower bound.
        package var isFull: Bool
        /// The signatures in ascending order, as 8-byte big-endian integers in Base64.
        var signatures: String
    }

    /// The state from which a process decides that a campaign is stable; coverage marks and failures are stored as
    /// digests.
    package struct StabilityState: Equatable, Sendable {
        var seen: Int
        var last: Int
        package var bringers: [Int]
        var bringerCount: Int
        var marks: [String]
        var failures: [String]
    }

    package var format = CampaignRecord.format
    package var version = CampaignRecord.version
    /// The fingerprint of the build of `mesh`.
    package var build: String
    package var plan: Plan
    package var parts: [Part]
    /// The total wall time of all shards.
    package var milliseconds: UInt64
    package var campaign: TallyRecord
    /// The results of the regression corpus; every shard runs all of it, and a merge counts it once.
    package var regressions: TallyRecord
    package var states: States
    /// `nil` in a merged record.
    package var stability: StabilityState?
    package var nondeterministicRuns: [NondeterministicRun]
    /// Files that could not be read or written.
    package var problems: [String]
    /// The untested lines of each scenario file that was run; optional in the stored format.
    package var untested: [UntestedFile]?
    /// The ``Plan/sources`` of which no run held or broke; optional in the stored format.
    ///
    /// Branches do not count, because they may drop the expectations that could not be checked.
    package var neverDecided: [String] = []
    /// The `always` lines of the generated scenarios; optional in the stored format.
    package var properties: [PropertyTests] = []
    /// Descriptions of the work that the time limit ended; optional in the stored format.
    package var unfinished: [String] = []

    /// Whether every shard is present and complete.
    package var isComplete: Bool { missing.isEmpty }

    /// Descriptions of the missing runs.
    package var missing: [String] {
        var result: [String] = []
        for shard in 1...max(plan.shards, 1) {
            let name = plan.shards == 1 ? "the campaign" : "shard \(shard)/\(plan.shards)"
            guard let part = parts.first(where: { $0.shard == shard }) else {
                if runs(ofShard: shard) != 0 { result.append("\(name) is missing") }
                continue
            }
            if let runs = runs(ofShard: shard) {
                let rest = RunIndexSet(below: runs).subtracting(part.indices)
                if let first = rest.first {
                    result.append("\(name) lacks \(rest.count) of \(runs) runs, from seed \(seed(first, shard)) on")
                }
            } else if !part.isComplete {
                result.append("\(name) stopped before its time limit, after \(part.indices.count) runs")
            }
        }
        return result
    }

    /// The number of planned runs of a shard; `nil` for a campaign with a time limit.
    package func runs(ofShard shard: UInt64) -> UInt64? {
        plan.runs.map { $0 > shard - 1 ? ($0 - shard) / plan.shards + 1 : 0 }
    }

    private func seed(_ index: UInt64, _ shard: UInt64) -> UInt64 {
        plan.firstSeed &+ (index * plan.shards + shard - 1) / UInt64(max(plan.files.count, 1))
    }
}

/// The stored form of a `FuzzTally`.
package struct TallyRecord: Sendable {
    package struct Mark: Equatable, Sendable {
        package var text: String
        package var count: UInt64
        package var runs: UInt64
        package var asked: UInt64
        var appeared: UInt64
        package var first: UInt64?
    }

    package struct Failure: Sendable {
        package var property: String
        package var shape: String
        package var signature: String
        package var text: String
        /// The first run with this failure: its index in the campaign, from 0, and its seed, file and digest.
        package var index: UInt64
        package var seed: UInt64
        package var file: String?
        package var digest: String
        package var runs: UInt64
        /// The failure bundle, if there is one.
        package var bundle: BundleRecord?
    }

    /// The stored description of a failure bundle.
    package struct BundleRecord: Equatable, Sendable {
        package struct Shrunk: Equatable, Sendable {
            package var lines: UInt64
            package var nodes: UInt64
            package var runs: UInt64
            var isMinimal: Bool
            package var text: String
        }

        package var seed: UInt64
        /// The path relative to the record; `nil` if no folder was written.
        package var folder: String?
        /// Whether all files are present, rather than only the scenario.
        var isFinished: Bool
        package var shrunk: Shrunk?
        /// Whether the failure needs the strict disk model, in words.
        package var diskModel: String?
    }

    package var runs: UInt64
    /// The number of branches explored from the runs; the other counts include them.
    package var branches: UInt64
    package var unknown: UInt64
    package var broken: UInt64
    /// The number of broken runs whose signature is not listed because the list is full.
    package var unlisted: UInt64
    package var verified: UInt64
    package var events: UInt64
    package var simulatedNanoseconds: Int64
    package var digest: String
    package var marks: [Mark]
    package var failures: [Failure]
    package var caveats: RunCaveats = RunCaveats()
    /// Optional in the stored format.
    package var operations: OperationTotals = OperationTotals()
    package var evidenceCounts: EvidenceAccount = EvidenceAccount().counts
}

extension TallyRecord {
    package init(_ tally: FuzzTally, file: (UInt64) -> String?, bundle: (FailureSignature) -> BundleRecord?) {
        runs = tally.runs
        branches = tally.branches
        unknown = tally.unknown
        broken = tally.broken
        unlisted = tally.unlisted
        verified = tally.verified
        events = tally.events
        operations = tally.operations
        evidenceCounts = tally.evidenceCounts
        simulatedNanoseconds = tally.simulated.nanoseconds
        digest = tally.digest.description
        marks = tally.marks.map {
            Mark(
                text: $0.text, count: $0.count, runs: $0.runs, asked: $0.asked, appeared: $0.appeared, first: $0.first)
        }
        failures = tally.failures.map { failure in
            Failure(
                property: "\(failure.signature.property)", shape: "\(failure.signature.shape)",
                signature: failure.signature.name, text: failure.text, index: failure.runIndex, seed: failure.seed,
                file: file(failure.runIndex), digest: hexadecimal(failure.digest), runs: failure.count,
                bundle: bundle(failure.signature))
        }
    }

    /// The number of unknown runs without branches; a record without counts gives an upper bound.
    package var unknownRuns: UInt64 {
        let counts = caveats.counts.filter { $0.line == nil }
        return counts.isEmpty ? min(unknown, runs) : min(unknown, counts.reduce(0) { $0 &+ $1.unknown })
    }

    /// The decoded tally; `nil` if a digest is malformed.
    var tally: FuzzTally? {
        guard digest.utf8.count == 32, let high = UInt64(digest.prefix(16), radix: 16),
            let low = UInt64(digest.suffix(16), radix: 16)
        else { return nil }
        var tally = FuzzTally()
        tally.runs = runs
        tally.branches = branches
        tally.unknown = unknown
        tally.broken = broken
        tally.unlisted = unlisted
        tally.verified = verified
        tally.events = events
        tally.operations = operations
        tally.evidenceCounts = evidenceCounts
        tally.simulated = Interval(nanoseconds: simulatedNanoseconds)
        tally.digest = CampaignDigest(high: high, low: low)
        for mark in marks {
            tally.add(
                FuzzTally.Mark(
                    text: mark.text, count: mark.count, runs: mark.runs, asked: mark.asked, appeared: mark.appeared,
                    first: mark.first))
        }
        for failure in failures {
            guard let digest = UInt64(failure.digest, radix: 16) else { return nil }
            tally.add(
                FuzzTally.Failure(
                    signature: failure.id, runIndex: failure.index, seed: failure.seed, text: failure.text,
                    digest: digest, count: failure.runs))
        }
        return tally
    }
}

extension TallyRecord.Failure {
    package var id: FailureSignature {
        FailureSignature(property: Bytes(Array(property.utf8)), shape: Bytes(Array(shape.utf8)))
    }
}

extension CampaignRecord.States {
    package init(_ states: StateSet) {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(states.count * 8)
        for state in states.sorted {
            for index in 0..<UInt64(8) { bytes.append(UInt8(truncatingIfNeeded: state >> (56 - 8 * index))) }
        }
        count = UInt64(states.count)
        isFull = states.isFull
        signatures = Data(bytes).base64EncodedString()
    }

    /// The decoded set; `nil` if the encoding is malformed or the count is wrong.
    package var set: StateSet? {
        guard let data = Data(base64Encoded: signatures), data.count % 8 == 0, data.count / 8 <= StateSet.limit else {
            return nil
        }
        var set = StateSet()
        var word: UInt64 = 0
        for (index, byte) in data.enumerated() {
            word = word << 8 | UInt64(byte)
            if index % 8 == 7 { set.insert(word) }
        }
        return UInt64(set.count) == count ? set : nil
    }
}

extension CampaignRecord.StabilityState {
    init(_ memory: StabilityDetector.Checkpoint) {
        seen = memory.runs
        last = memory.lastDiscovery
        bringers = memory.novelRunCounts
        bringerCount = memory.novelRunCount
        marks = memory.marks.map(hexadecimal)
        failures = memory.failures.map(hexadecimal)
    }

    var memory: StabilityDetector.Checkpoint {
        StabilityDetector.Checkpoint(
            runs: seen, lastDiscovery: last, novelRunCounts: bringers, novelRunCount: bringerCount,
            marks: marks.compactMap { UInt64($0, radix: 16) }, failures: failures.compactMap { UInt64($0, radix: 16) })
    }
}
