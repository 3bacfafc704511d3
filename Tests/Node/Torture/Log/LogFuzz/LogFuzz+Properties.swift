import MeshCore

extension LogFuzz {
    /// Reads a log directory in every supported way, and describes the first violated property; `nil` if all hold.
    ///
    /// Whatever the files contain, recovery must succeed or reject the log in bounded time, without trapping. A scan
    /// must account for every byte. A repaired log must be intact and contain what recovery found. A recovered log must
    /// accept new records.
    public static func violation(of folder: MemoryDirectory) -> String? {
        for file in (try? folder.files()) ?? [] {
            if let failure = checkScan(file, in: folder) { return failure }
        }
        let recovered = try? WriteAheadLog<MeshNode.Stable>.recover(from: folder, settings: settings)
        let discarded = try? WriteAheadLog<Storage.DiscardingState<MeshNode.Stable>>.recover(
            from: folder, settings: settings)
        guard recovered?.report == discarded?.report else { return "two recoveries of the same log differ" }
        guard let plan = try? WriteAheadLog<MeshNode.Stable>.repairPlan(for: folder, settings: settings) else {
            return "the in-memory directory cannot be read"
        }
        if (plan.unrepairableDamage == nil) != (plan.report != nil) {
            return "a plan needs either a refusal or a report"
        }
        if let recovered {
            guard plan.report == recovered.report else { return "the repair plan disagrees with recovery" }
            if let failure = checkAppend(recovered, folder) { return failure }
        }
        return plan.unrepairableDamage == nil ? checkRepair(plan, folder) : nil
    }

    /// Scans a file and checks that the regions found cover it without gaps or overlaps.
    private static func checkScan(_ file: Storage.File, in folder: MemoryDirectory) -> String? {
        guard var scanner = try? Storage.FileScanner(file, in: folder, settings: settings) else { return nil }
        var end = scanner.sectorBytes
        var count: Int64 = 0
        while let finding = (try? scanner.next()) ?? nil {
            count += 1
            if count > scanner.byteCount / 8 + 4 { return "a scan does not terminate" }
            let span: (start: Int64, end: Int64)
            switch finding {
            case .header, .badHeader: continue
            case .frame(let header, _, at: let offset): span = (offset, offset + Int64(header.byteCount))
            case .broken(at: let offset, byteCount: let length), .free(at: let offset, byteCount: let length):
                span = (offset, offset + length)
            }
            // Batches are separated by less than a sector of zero padding.
            if span.start < end || span.start - end >= scanner.sectorBytes || span.end <= span.start {
                return "a scan of \(file) leaves a gap or overlaps at \(span.start)"
            }
            end = span.end
        }
        return end > max(scanner.byteCount, scanner.sectorBytes) ? "a scan of \(file) runs past its end" : nil
    }

    /// Checks that a recovered log accepts another record and includes it in the next recovery.
    private static func checkAppend(
        _ recovered: WriteAheadLog<MeshNode.Stable>.Recovered, _ folder: MemoryDirectory
    ) -> String? {
        var folder = folder
        var log = recovered.log
        do {
            while let operation = log.nextOperation(in: .log) {
                try folder.perform(operation)
                _ = log.completed(.log)
            }
            log.append(.raft(.hardState(term: Raft.Term(1 << 40), votedFor: nil)), Ticket(1))
            for lane in Storage.Lane.allCases {
                while let operation = log.nextOperation(in: lane) {
                    try folder.perform(operation)
                    _ = log.completed(lane)
                }
            }
            let again = try WriteAheadLog<MeshNode.Stable>.recover(from: folder, settings: settings)
            guard again.report.lastSequence == recovered.report.lastSequence + 1, again.report.tornTail == nil else {
                return "a record appended after recovery is not recovered cleanly"
            }
            return nil
        } catch {
            return "a recovered log cannot be recovered again: \(error)"
        }
    }

    /// Checks that a repaired log is intact and has lost no records.
    ///
    /// Moving one file aside can make another redundant, so repair may take several passes, but it must terminate.
    private static func checkRepair(_ plan: Storage.RepairPlan, _ folder: MemoryDirectory) -> String? {
        var folder = folder
        var next = plan
        do {
            for _ in 0...folder.entries.count {
                try folder.apply(next)
                next = try WriteAheadLog<MeshNode.Stable>.repairPlan(for: folder, settings: settings)
                guard next.unrepairableDamage == nil else { return "the repaired log is rejected: \(plan.steps)" }
                guard next.report?.lastSequence == plan.report?.lastSequence else {
                    return "a repair lost records: \(plan.steps)"
                }
                if next.steps.isEmpty { return nil }
            }
            return "a repair does not terminate: \(plan.steps), then \(next.steps)"
        } catch {
            return "the repaired log cannot be read: \(error)"
        }
    }
}
