import CommandArguments
import CommandSupport
import Foundation
import MeshCore
import Scenarios

/// Combines the records of a campaign's shards.
package enum CampaignMerge {
    /// A record and its folder.
    private struct Source {
        var folder: String
        var record: CampaignRecord
    }

    /// Merges the records that the operands name, and writes the result to `out` if it is given.
    ///
    /// - Returns: The result, and notes on the records that were left out.
    package static func merge(
        _ operands: [String], into out: String?, anyBuild: Bool
    ) throws -> (outcome: CampaignOutcome, notes: [String]) {
        let all = try records(operands, without: out).map { path in
            Source(folder: PathName(path).folder, record: try CampaignFolder.read(path))
        }
        try check(all, anyBuild: anyBuild)
        let (sources, notes) = try distinct(all)
        var record = try sum(sources)
        let folder = try out.map { try CampaignFolder(locking: $0) }
        try collectBundles(&record, sources, into: out)
        try folder?.save(record)
        var outcome = CampaignOutcome(
            record: record, folders: out, wall: .milliseconds(Int64(record.milliseconds)), reports: [:],
            wasStopped: false, isMerged: true)
        for finding in outcome.findings {
            guard let folder = outcome.folder(of: finding.failure) else { continue }
            outcome.reports[finding.key] = (try? Files.textFile(folder + "/report.txt")).map {
                String(decoding: $0.bytes, as: UTF8.self)
            }
        }
        return (outcome, notes)
    }

    /// The record files that the operands name: a file itself, or a folder's own record or else all records below it.
    private static func records(_ operands: [String], without out: String?) throws -> [String] {
        guard !operands.isEmpty else {
            throw UsageError("\"mesh fuzz merge\" needs folders from \"mesh fuzz --out\"")
        }
        let skipped = out.map { URL(fileURLWithPath: $0).standardizedFileURL.path }
        var paths: [String] = []
        for operand in operands {
            let folder = operand.count > 1 && operand.hasSuffix("/") ? String(operand.dropLast()) : operand
            let recordPath = "\(folder)/\(CampaignRecord.fileName)"
            if FileManager.default.fileExists(atPath: recordPath) {
                paths.append(recordPath)
                continue
            }
            let hint = "omit it: the merge lists missing shards"
            let found: [String]
            do {
                switch Files.isFolder(folder) {
                case true?: found = try Files.below(folder, "/" + CampaignRecord.fileName)
                case false?: found = [folder]
                case nil: found = []
                }
            } catch let error as UsageError {
                throw UsageError(error.message, hint: hint)
            }
            guard !found.isEmpty else {
                throw UsageError("\(operand): no \(CampaignRecord.fileName) in this folder or below it", hint: hint)
            }
            paths += found
        }
        var known: [String] = []
        return paths.filter { path in
            let resolved = URL(fileURLWithPath: path).standardizedFileURL.path
            guard !known.contains(resolved), PathName(resolved).folder != skipped else { return false }
            known.append(resolved)
            return true
        }
    }

    /// Checks that the records are parts of one campaign.
    private static func check(_ sources: [Source], anyBuild: Bool) throws {
        guard let first = sources.first else {
            throw UsageError("nothing to merge: the only record is the result itself")
        }
        for source in sources.dropFirst() {
            if let difference = first.record.plan.difference(from: source.record.plan) {
                throw UsageError(
                    "\(first.folder) and \(source.folder) belong to different campaigns: \(difference)",
                    hint: "merge records with the same seeds and files")
            }
            guard anyBuild || first.record.build == source.record.build else {
                throw UsageError(
                    "\(first.folder) and \(source.folder) come from different builds of mesh",
                    hint: "run one of them again, or merge anyway with --any-build")
            }
        }
    }

    /// Drops records whose runs are all included in another record.
    ///
    /// A shard that was rerun can leave a partial record and a complete one; only the complete one counts.
    ///
    /// - Throws: `UsageError` if two records overlap and neither includes the other.
    private static func distinct(_ all: [Source]) throws -> (sources: [Source], notes: [String]) {
        func count(_ source: Source) -> UInt64 { source.record.parts.reduce(0) { $0 + $1.indices.count } }
        var kept: [Source] = []
        var notes: [String] = []
        next: for source in all.sorted(by: { count($0) > count($1) }) {
            for other in kept {
                let common = source.record.common(other.record)
                let isInside = common == count(source)
                if common == 0, !(isInside && source.record.hasShards(of: other.record)) { continue }
                guard isInside else {
                    throw UsageError(
                        "\(source.folder) and \(other.folder) overlap: "
                            + "\(common) runs are in both, and each has others",
                        hint: "omit one of them, and run that shard again with --resume to fill the gap")
                }
                let isSame = common == count(other)
                if isSame, source.record.campaign.digest != other.record.campaign.digest {
                    throw UsageError(
                        "\(source.folder) and \(other.folder) have the same runs with different results",
                        hint: "a run was not deterministic, or a record was edited")
                }
                notes.append(
                    "\(source.folder): omitted, because \(other.folder) has all of its \(common) runs")
                continue next
            }
            kept.append(source)
        }
        return (kept.sorted { ($0.record.parts.first?.shard ?? 0) < ($1.record.parts.first?.shard ?? 0) }, notes)
    }

    private static func sum(_ sources: [Source]) throws -> CampaignRecord {
        var record = sources[0].record
        var campaign = FuzzTally()
        var states = StateSet()
        record.parts = []
        record.stability = nil
        record.milliseconds = 0
        record.nondeterministicRuns = []
        record.problems = []
        record.untested = nil
        record.properties = []
        var regressions = record.regressions
        for source in sources {
            if let tally = source.record.campaign.tally { campaign.add(tally) }
            if let more = source.record.states.set { states.formUnion(more) }
            record.milliseconds += source.record.milliseconds
            record.nondeterministicRuns += source.record.nondeterministicRuns.filter {
                !record.nondeterministicRuns.contains($0)
            }
            record.untested = UntestedFile.merged(record.untested ?? [], source.record.untested ?? [])
            record.properties = PropertyTests.merged(record.properties, source.record.properties)
            record.neverDecided.removeAll { !source.record.neverDecided.contains($0) }
            record.problems += source.record.problems.map { "\(source.folder): \($0)" }
            for part in source.record.parts { record.add(part) }
            let other = source.record.regressions
            guard other.runs != regressions.runs || other.digest == regressions.digest else {
                throw UsageError(
                    "\(sources[0].folder) and \(source.folder) got different results for the regression corpus",
                    hint: "a run was not deterministic, or a record was edited")
            }
            if other.runs > regressions.runs { regressions = other }
        }
        record.regressions = regressions
        record.parts.sort { $0.shard < $1.shard }
        record.states = CampaignRecord.States(states)
        record.campaign = TallyRecord(campaign, file: { _ in nil }, bundle: { _ in nil })
        for source in sources { record.campaign.caveats.add(source.record.campaign.caveats) }
        record.unfinished = sources.flatMap(\.record.unfinished)
        return record
    }

    /// Fills in the scenario file and the bundle of each failure, and copies the bundles to `out` if it is given.
    private static func collectBundles(_ record: inout CampaignRecord, _ sources: [Source], into out: String?) throws {
        for isRegression in [true, false] {
            let phase: WritableKeyPath<CampaignRecord, TallyRecord> = isRegression ? \.regressions : \.campaign
            for index in record[keyPath: phase].failures.indices {
                let failure = record[keyPath: phase].failures[index]
                var best: (source: Source, bundle: TallyRecord.BundleRecord, rank: Int)?
                for source in sources {
                    for known in source.record[keyPath: phase].failures where known.id == failure.id {
                        // Prefer a finished bundle, then the bundle of the earliest run.
                        if known.index == failure.index { record[keyPath: phase].failures[index].file = known.file }
                        guard let bundle = known.bundle else { continue }
                        let rank = (bundle.isFinished ? 2 : 0) + (known.index == failure.index ? 1 : 0)
                        if rank > best?.rank ?? -1 { best = (source, bundle, rank) }
                    }
                }
                guard let best else { continue }
                var bundle = best.bundle
                if let name = bundle.folder {
                    let old = "\(best.source.folder)/\(name)"
                    if let out {
                        try copy(old, to: "\(out)/\(name)")
                    } else {
                        bundle.folder = old
                    }
                }
                record[keyPath: phase].failures[index].bundle = bundle
            }
        }
    }

    /// Copies a failure bundle and updates the path in its report.
    private static func copy(_ old: String, to new: String) throws {
        let files = FileManager.default
        do {
            try files.createDirectory(atPath: new, withIntermediateDirectories: true)
            for name in try files.contentsOfDirectory(atPath: old).sorted() where !name.hasSuffix(".new") {
                // The folder with the files that processes have read.
                if name == "files" {
                    guard !files.fileExists(atPath: "\(new)/files") else { continue }
                    try files.copyItem(atPath: "\(old)/files", toPath: "\(new)/files")
                    continue
                }
                var bytes = try Files.bytes("\(old)/\(name)")
                if name == "report.txt" {
                    let lines = TextFile.Lines(bytes).map { String(decoding: $0, as: UTF8.self) }
                    bytes = Array(
                        lines.map { line in
                            guard line.hasPrefix("Reproduce: "), let file = line.split(separator: "/").last else {
                                return line
                            }
                            // A quoted path ends with a quote.
                            let command = "mesh replay " + "\(new)/\(file.prefix { $0 != "'" })".shellWord
                            return "Reproduce: " + ToolName.current.applied(to: command)
                        }.joined(separator: "\n").utf8)
                }
                try Files.replace("\(new)/\(name)", with: bytes)
            }
        } catch let error as UsageError { throw error } catch {
            throw UsageError("\(old): cannot be copied to \(new): \(Files.reason(error))")
        }
    }
}

extension CampaignRecord {
    /// The number of runs that two records have in common.
    fileprivate func common(_ other: CampaignRecord) -> UInt64 {
        parts.reduce(0) { count, part in
            let theirs = other.parts.first { $0.shard == part.shard }
            return count + (theirs.map { part.indices.intersection($0.indices).count } ?? 0)
        }
    }

    /// Whether the other record has every shard of this one.
    fileprivate func hasShards(of other: CampaignRecord) -> Bool {
        parts.allSatisfy { part in other.parts.contains { $0.shard == part.shard } }
    }

    /// Adds the runs of another part; the two must not overlap.
    fileprivate mutating func add(_ part: Part) {
        guard let index = parts.firstIndex(where: { $0.shard == part.shard }) else { return parts.append(part) }
        parts[index].indices = parts[index].indices.union(part.indices)
        parts[index].isComplete = parts[index].isComplete || part.isComplete
    }
}
