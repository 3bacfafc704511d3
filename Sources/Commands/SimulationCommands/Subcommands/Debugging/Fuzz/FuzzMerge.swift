/// `mesh fuzz merge`: combines the records of a campaign's shards.
enum FuzzMerge {
    static func run(_ arguments: Arguments) throws -> ExitStatus {
        for option in ["--seeds", "--time", "--jobs", "--profile", "--shard", "--shrink-budget", "--shrink-time"] {
            guard arguments.value(option) == nil else { throw UsageError("\"mesh fuzz merge\" takes no \(option)") }
        }
        for option in ["--resume", "--effective", "--update-marks", "--boundaries", "--run-time"]
        where arguments.has(option) {
            throw UsageError("\"mesh fuzz merge\" takes no \(option)")
        }
        let isJSON = arguments.has("--json")
        let maxUnknown = try arguments.maxUnknown()
        let merged = try CampaignMerge.merge(
            Array(arguments.operands.dropFirst()), into: arguments.value("--out"),
            anyBuild: arguments.has("--any-build"))
        var outcome = merged.outcome
        outcome.maxUnknown = maxUnknown
        let marks = arguments.value("--marks")
        let known = try marks.map { try CoverageMarkFile(path: $0) }
        if let known, let marks, known.profile != outcome.record.plan.profile {
            throw UsageError("\(marks) has the marks of profile \(known.profile), which this campaign did not run")
        }
        outcome.checkMarks(known, of: marks)
        for note in merged.notes { Terminal.error(note) }
        if !isJSON { printFailures(outcome) }
        FuzzPrinter.summary(outcome, isJSON: isJSON)
        if let path = arguments.value("--junit") {
            try Files.replace(path, with: Array(JUnitReport.text(outcome).utf8))
        }
        return outcome.status
    }

    private static func printFailures(_ outcome: CampaignOutcome) {
        for finding in outcome.findings where finding.failure.bundle != nil {
            let failure = finding.failure
            let from = failure.file.map { "\($0), " } ?? ""
            Terminal.print(
                "\(Terminal.red("FAILED")) \(Terminal.bold(failure.property))  "
                    + "(\(from)seed \(failure.seed), \(failure.runs) runs)")
            Terminal.print("  \(failure.text)")
            if let shrunk = failure.bundle?.shrunk {
                Terminal.print("  smallest scenario: \(shrunk.lines) timeline lines, \(shrunk.nodes) nodes")
            }
            if let diskModel = failure.bundle?.diskModel { Terminal.print("  \(diskModel)") }
            Terminal.print("  reproduce with: \(Terminal.bold(outcome.command(of: failure)))")
            Terminal.print("  set aside with: --known \(failure.signature)")
        }
        let record = outcome.record
        Terminal.print("merged: \(record.parts.count) of \(record.plan.shards) shards")
        for text in record.missing { Terminal.print("  \(Terminal.yellow("missing")): \(text)") }
    }
}
