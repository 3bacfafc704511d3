import MeshCore
import MeshRuntime
import Scenarios
import SimulationCommands

// `mesh wal verify` and `mesh wal repair`: check whether a node could start from a log, and repair it.

extension WalSubcommand {
    /// Reads a whole log as a starting node would, and prints the result.
    static func verify<Stable: StableState>(
        _ folder: FileDirectory, _ options: Options, as content: Stable.Type
    ) throws -> ExitStatus {
        if !options.isChannel, !options.isService { warnIfInUse(folder) }
        do throws(Storage.Failure) {
            let report = try WriteAheadLog<Storage.DiscardingState<Stable>>.recover(
                from: folder, settings: options.settings
            )
            .report
            if options.expectsRecords, report.lastSequence == 0 { return reportLoss(in: folder.path, options) }
            let isDamaged = report.skippedCount > 0 || report.leftovers.contains { $0.reason == .brokenImage }
            let verdict = isDamaged ? ("damaged", ExitStatus.failure) : ("whole", ExitStatus.success)
            print(verdict, folder.path, report, nil, options)
            return verdict.1
        } catch {
            let verdict = isDamage(error) ? ("damaged", ExitStatus.failure) : ("unreadable", ExitStatus.usage)
            print(verdict, folder.path, nil, error, options)
            return verdict.1
        }
    }

    /// Whether the log itself is damaged, rather than merely unreadable for this executable.
    private static func isDamage(_ failure: Storage.Failure) -> Bool {
        switch failure {
        case .damaged(_, at: _, .version), .full, .device, .missing: false
        case .damaged: true
        }
    }

    private static func print(
        _ verdict: (text: String, status: ExitStatus), _ path: String, _ report: Storage.RecoveryReport?,
        _ failure: Storage.Failure?, _ options: Options
    ) {
        if options.isJSON { return Terminal.print("\(json(verdict.text, path, report, failure))") }
        let label = verdict.status == .success ? Terminal.green(verdict.text) : Terminal.red(verdict.text)
        guard let report else {
            var effect =
                options.isChannel ? "a node cannot use this channel as it is" : "a node would refuse to start from it"
            if options.isService { effect = "a node cannot use all of it" }
            Terminal.print("\(label)  \(Terminal.bold(path))  \(effect)")
            if let failure {
                Terminal.print("  \(failure)")
                Terminal.print("  \(advice(of: failure, path, options))")
            }
            return
        }
        Terminal.print("\(label)  \(Terminal.bold(path))  \(summary(of: report))")
        for line in lines(of: report) { Terminal.print("  \(line)") }
    }

    /// The result of recovery in one line.
    static func summary(of report: Storage.RecoveryReport) -> String {
        var parts: [String] = []
        if report.snapshotSequence > 0 {
            parts.append("a snapshot of records 1 to \(report.snapshotSequence)")
        }
        parts.append(
            "\(Units.counted(Int(report.logRecords), "record", "records")) of "
                + Units.counted(Int(report.segments), "segment", "segments")
        )
        return "recovery reads \(parts.joined(separator: " and ")); the last is record \(report.lastSequence)"
    }

    /// Describes the changes that recovery would make to the files, and the regions that it would skip.
    static func lines(of report: Storage.RecoveryReport) -> [String] {
        var lines: [String] = []
        if let cut = report.tornTail {
            lines.append(
                "cuts \(cut.file) at offset \(cut.offset): a torn write that no node acknowledged (rot in the "
                    + "last batch looks the same)")
        }
        for leftover in report.leftovers { lines.append("removes \(leftover.file): \(leftover.reason)") }
        for region in report.skipped {
            lines.append(
                "skips a broken region in \(region.file) at offset \(region.offset), which recovery does not need")
        }
        let rest = report.skippedCount - UInt64(report.skipped.count)
        if rest > 0 { lines.append("skips \(rest) more broken regions") }
        return lines
    }

    /// Advice on what to do with a log that recovery rejects.
    static func advice(of failure: Storage.Failure, _ path: String, _ options: Options) -> String {
        guard case .damaged(_, _, let damage) = failure else {
            return "check the disk and the permissions of this user"
        }
        switch damage {
        case .header: return "\"mesh wal repair --dry-run \(path)\" shows whether it can rebuild the header"
        case .version, .record(.newer): return "read it with the mesh that wrote it, or a newer one"
        case _ where options.isChannel: return channelAdvice
        case _ where options.holdsVotes: return BFTFolder.loss
        case _ where options.isService:
            return "start the node: it drops the records after the damage, and the other replicas supply them again"
        case .record: return "if another program wrote this log, use \"--content any\" to check only its frames"
        case .rot, .gap, .image, .truncated:
            return "this disk has lost durable records: replace the node with a new member; only if the whole cluster "
                + "is lost, restore a backup"
        }
    }

    private static func json(
        _ verdict: String, _ path: String, _ report: Storage.RecoveryReport?, _ failure: Storage.Failure?
    ) -> JSON {
        var json: JSON = ["folder": .text(path), "verdict": .text(verdict)]
        if let report {
            json += [
                "image_sequence": .number(report.snapshotSequence), "image_records": .number(report.snapshotRecords),
                "segments": .number(report.segments), "log_records": .number(report.logRecords),
                "last_record": .number(report.lastSequence),
            ]
            json.add("cut", report.tornTail.map { Self.json($0) })
            let leftovers = report.leftovers.map { leftover -> JSON in
                ["file": .text(leftover.file.description), "reason": .text(leftover.reason.description)]
            }
            json += [
                "leftovers": .list(leftovers), "passed_over": .number(report.skippedCount),
                "passed_over_places": .list(report.skipped.map { Self.json($0) }),
            ]
        }
        json.add("failure", failure.map { .text($0.description) })
        return json
    }

    private static func json(_ region: Storage.RecoveryReport.Location) -> JSON {
        ["file": .text(region.file.description), "offset": .number(UInt64(region.offset))]
    }
}

// MARK: - Repair

extension WalSubcommand {
    static func repair<Stable: StableState>(
        _ path: String, _ options: Options, as content: Stable.Type
    ) throws -> ExitStatus {
        var folder = try folder(path)
        if options.isDryRun {
            warnIfInUse(folder)
        } else {
            do { folder = try FileDirectory.locking(path) } catch { throw UsageError(error.description) }
        }
        let plan: Storage.RepairPlan
        do {
            plan = try WriteAheadLog<Storage.DiscardingState<Stable>>.repairPlan(
                for: folder, settings: options.settings)
        } catch {
            throw UsageError("\(path): \(error)", hint: advice(of: error, path, options))
        }
        if options.expectsRecords, plan.report?.lastSequence == 0 { return reportLoss(in: path, options) }
        var aside: String?
        if !options.isDryRun, plan.unrepairableDamage == nil {
            do { aside = try folder.apply(plan) } catch { throw UsageError(error.description) }
        }
        show(plan, aside, try files(of: folder), path, options)
        return plan.unrepairableDamage == nil ? .success : .failure
    }

    private static func show(
        _ plan: Storage.RepairPlan, _ aside: String?, _ files: [Storage.File], _ path: String, _ options: Options
    ) {
        if options.isJSON { return Terminal.print("\(json(plan, aside, path))") }
        let would = options.isDryRun ? "would " : ""
        for step in plan.steps { Terminal.print("\(would)\(text(of: step, aside))") }
        let kept = files.count - Set(plan.steps.map(\.file)).intersection(files).count
        if let refusal = plan.unrepairableDamage {
            Terminal.print("\(Terminal.red("not repaired"))  \(Terminal.bold(path))  no changes made")
            Terminal.print("  \(refusal)")
            Terminal.print("  \(advice(of: refusal, path, options))")
        } else if let report = plan.report {
            let label = plan.steps.isEmpty ? "nothing to do" : options.isDryRun ? "can be repaired" : "repaired"
            Terminal.print("\(Terminal.green(label))  \(Terminal.bold(path))  \(summary(of: report))")
            Terminal.print("  unchanged: \(Units.counted(kept, "file", "files"))")
            if let aside { Terminal.print("  moved and cut parts are in \(path)/\(aside)") }
            if report.skippedCount > 0 {
                Terminal.print("  broken regions left, which recovery does not need: \(report.skippedCount)")
            }
        }
    }

    private static func text(of step: Storage.RepairPlan.Step, _ aside: String?) -> String {
        let destination = aside.map { "to \($0)" } ?? "aside"
        switch step {
        case .moveAside(let file, let reason): return "move \(file) \(destination): \(reason)"
        case .cut(let file, at: let offset, byteCount: let count):
            return
                "cut \(file) at offset \(offset), \(Units.grouped(UInt64(count))) bytes: a torn write that no node "
                + "acknowledged"
        case .writeHeader(let file, let header):
            return "rewrite the header of \(file): its first record is \(header.sequence), intact, and preceded "
                + "by zeros only"
        }
    }

    private static func json(_ plan: Storage.RepairPlan, _ aside: String?, _ path: String) -> JSON {
        let verdict =
            plan.unrepairableDamage != nil ? "not repaired" : plan.steps.isEmpty ? "nothing to do" : "repaired"
        var json: JSON = [
            "folder": .text(path), "verdict": .text(verdict), "steps": .list(plan.steps.map { Self.json($0) }),
        ]
        json.add("aside", aside.map { .text("\(path)/\($0)") })
        json.add("last_record", plan.report.map { .number($0.lastSequence) })
        json.add("failure", plan.unrepairableDamage.map { .text($0.description) })
        return json
    }

    private static func json(_ step: Storage.RepairPlan.Step) -> JSON {
        let file = JSON.text(step.file.description)
        return switch step {
        case .moveAside(_, let reason): ["file": file, "do": "move aside", "reason": .text(reason.description)]
        case .cut(_, at: let offset, byteCount: let count):
            ["file": file, "do": "cut", "offset": .number(UInt64(offset)), "bytes": .number(UInt64(count))]
        case .writeHeader(_, let header):
            ["file": file, "do": "write header", "sequence": .number(header.sequence)]
        }
    }
}
