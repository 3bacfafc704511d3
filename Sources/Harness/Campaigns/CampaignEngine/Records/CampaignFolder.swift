import CommandArguments
import CommandSupport
import Foundation
import MeshCore
import Scenarios

/// The output folder of a campaign (`--out`), which one process at a time may use.
package struct CampaignFolder {
    package let path: String
    /// Holds the lock until the process ends.
    private let lock: FileHandle

    /// Creates the folder if necessary, and locks it.
    ///
    /// - Throws: `UsageError` if it cannot be created or another process holds the lock.
    package init(locking path: String) throws {
        try Files.makeFolder(path, hint: Self.hint)
        let file = "\(path)/campaign.lock"
        do { lock = try Platform.openFile(file, for: .locking) } catch {
            throw UsageError("\(file): cannot be written: \(error)", hint: Self.hint)
        }
        if !Platform.lock(lock) {
            let owner = (try? lock.readToEnd()).flatMap { $0 }.map { String(decoding: $0, as: UTF8.self) } ?? ""
            throw UsageError(
                "\(path): another \"mesh fuzz\" is writing here\(owner.isEmpty ? "" : " (\(owner))")",
                hint: "give each process its own folder: --out \(path)-2; \"mesh fuzz merge\" combines them")
        }
        self.path = path
        let name = "process \(ProcessInfo.processInfo.processIdentifier) on \(ProcessInfo.processInfo.hostName)"
        try? lock.truncate(atOffset: 0)
        try? lock.write(contentsOf: Data(name.utf8))
    }

    private static let hint = "choose a writable folder for --out; no seed has run yet"

    /// Replaces the record atomically.
    ///
    /// - Throws: `UsageError` if it cannot be written; the old record is then unchanged.
    func save(_ record: CampaignRecord) throws {
        try Files.replace("\(path)/\(CampaignRecord.fileName)", with: record.json.recordFile)
    }

    /// Reads a record file.
    ///
    /// - Throws: `UsageError` if it is missing, damaged or of another version.
    package static func read(_ path: String) throws -> CampaignRecord {
        let text = try Files.textFile(path)
        let hint = "run that shard again, or omit the record: the merge lists missing runs"
        guard let json = JSON(recordFile: text), (try? json.field("format")) == CampaignRecord.format,
            let version: Int = try? json.field("version")
        else {
            throw UsageError("\(path): this is not the record of a campaign, or it is damaged", hint: hint)
        }
        guard version <= CampaignRecord.version else {
            throw UsageError(
                "\(path): this record was written by a newer mesh: it has version \(version)",
                hint: "merge it with the newer version")
        }
        guard version == CampaignRecord.version else {
            throw UsageError(
                "\(path): this record has version \(version), and this mesh \(Version.text) reads "
                    + "\(CampaignRecord.version)",
                hint: "merge it with the version of mesh that wrote it, or run that shard again")
        }
        let record: CampaignRecord
        do { record = try CampaignRecord(json: json) } catch {
            throw UsageError("\(path): the record is damaged: \(error)", hint: hint)
        }
        if let reason = record.inconsistency {
            throw UsageError("\(path): the record is damaged: \(reason)", hint: hint)
        }
        return record
    }
}

extension CampaignRecord {
    /// Describes an inconsistency in the record; `nil` if the record is valid.
    fileprivate var inconsistency: String? {
        guard plan.shards >= 1, plan.shards <= 1 << 32 else { return "\(plan.shards) shards" }
        guard plan.runs ?? 0 <= 1 << 48 else { return "\(plan.runs ?? 0) runs" }
        var known: [UInt64] = []
        for part in parts {
            guard part.shard >= 1, part.shard <= plan.shards else { return "shard \(part.shard) does not exist" }
            guard !known.contains(part.shard) else { return "shard \(part.shard) occurs twice" }
            known.append(part.shard)
            if let runs = runs(ofShard: part.shard), let last = part.indices.last, last >= runs {
                return "shard \(part.shard) has no run \(last)"
            }
        }
        let count = parts.reduce(0) { $0 &+ $1.indices.count }
        guard count == campaign.runs else { return "\(count) run indices for \(campaign.runs) runs" }
        guard states.set != nil else { return "the list of states has the wrong length" }
        for (name, tally) in [("campaign", campaign), ("regressions", regressions)] {
            let most: UInt64 = 1 << 48
            let listed = tally.failures.reduce(tally.unlisted) { $0 &+ $1.runs }
            let numbers =
                [tally.runs, tally.branches, tally.unknown, tally.broken, tally.verified] + tally.failures.map(\.runs)
            guard !numbers.contains(where: { $0 > most }), tally.unknown + tally.broken <= tally.runs + tally.branches,
                listed == tally.broken, tally.events < 1 << 56, tally.simulatedNanoseconds.magnitude < 1 << 56,
                !tally.marks.contains(where: {
                    $0.count > most || $0.runs > $0.asked || $0.asked > tally.runs + tally.branches
                }),
                tally.caveats.knownRuns.allSatisfy({ $0.runs <= tally.runs && $0.branches <= tally.branches }),
                tally.caveats.counts.allSatisfy({ $0.unknown <= $0.runs && $0.runs <= most }),
                (tally.caveats.notes + tally.caveats.timedOutRuns).allSatisfy({ $0.runs <= most }),
                !tally.caveats.unknownReasons.contains(where: { $0.runs > tally.unknown }),
                tally.caveats.unknownReasons.reduce(0, { $0 &+ $1.runs }) <= tally.unknown, tally.tally != nil
            else { return "the numbers of \"\(name)\" are inconsistent" }
        }
        return nil
    }
}
