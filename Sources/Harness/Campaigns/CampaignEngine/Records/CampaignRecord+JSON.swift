import FaultSearch
package import HistoryCheckers
package import MeshCore
package import Scenarios

// The keys are a released format, so some differ from the names of the properties.

extension CampaignRecord: RecordValue {
    package init(json: JSON) throws(RecordError) {
        format = try json.field("format")
        version = try json.field("version")
        build = try json.field("build")
        plan = try json.field("plan")
        parts = try json.field("parts")
        milliseconds = try json.field("milliseconds")
        campaign = try json.field("campaign")
        regressions = try json.field("regressions")
        states = try json.field("states")
        stability = try json.optionalField("news")
        nondeterministicRuns = try json.field("leaks")
        problems = try json.field("problems")
        untested = try json.optionalField("untested")
        // Without the field, the totals still show whether any run was decided.
        let isAnyDecided = campaign.unknown < campaign.runs &+ campaign.branches
        neverDecided = try json.optionalField("never_decided") ?? (isAnyDecided ? [] : plan.sources)
        properties = try json.optionalField("properties") ?? []
        unfinished = try json.optionalField("unfinished") ?? []
    }

    package var json: JSON {
        .fields([
            "format": format, "version": version, "build": build, "plan": plan, "parts": parts,
            "milliseconds": milliseconds, "campaign": campaign, "regressions": regressions, "states": states,
            "news": stability, "leaks": nondeterministicRuns, "problems": problems, "untested": untested,
            "never_decided": neverDecided.isEmpty ? nil : neverDecided,
            "properties": properties.isEmpty ? nil : properties, "unfinished": unfinished.isEmpty ? nil : unfinished,
        ])
    }
}

extension CampaignRecord.Plan: RecordValue {
    package init(json: JSON) throws(RecordError) {
        profile = try json.optionalField("profile")
        files = try json.field("files")
        regressions = try json.field("regressions")
        exploration = try json.field("exploration")
        firstSeed = try json.field("first_seed")
        runs = try json.optionalField("runs")
        shards = try json.field("shards")
        known = try json.optionalField("known") ?? []
    }

    package var json: JSON {
        .fields([
            "profile": profile, "files": files, "regressions": regressions, "exploration": exploration,
            "first_seed": firstSeed, "runs": runs, "shards": shards, "known": known.isEmpty ? nil : known,
        ])
    }
}

extension CampaignRecord.Part: RecordValue {
    package init(json: JSON) throws(RecordError) {
        shard = try json.field("shard")
        indices = try json.field("places")
        isComplete = try json.field("is_complete")
    }

    package var json: JSON { .fields(["shard": shard, "places": indices, "is_complete": isComplete]) }
}

extension CampaignRecord.NondeterministicRun: RecordValue {
    package init(json: JSON) throws(RecordError) {
        seed = try json.field("seed")
        file = try json.optionalField("file")
        text = try json.field("text")
    }

    package var json: JSON { .fields(["seed": seed, "file": file, "text": text]) }
}

extension CampaignRecord.States: RecordValue {
    package init(json: JSON) throws(RecordError) {
        count = try json.field("count")
        isFull = try json.field("is_full")
        signatures = try json.field("signatures")
    }

    package var json: JSON { .fields(["count": count, "is_full": isFull, "signatures": signatures]) }
}

extension CampaignRecord.StabilityState: RecordValue {
    package init(json: JSON) throws(RecordError) {
        seen = try json.field("seen")
        last = try json.field("last")
        bringers = try json.field("bringers")
        bringerCount = try json.field("bringer_count")
        marks = try json.field("marks")
        failures = try json.field("failures")
    }

    package var json: JSON {
        .fields([
            "seen": seen, "last": last, "bringers": bringers, "bringer_count": bringerCount, "marks": marks,
            "failures": failures,
        ])
    }
}

extension TallyRecord: RecordValue {
    package init(json: JSON) throws(RecordError) {
        runs = try json.field("runs")
        branches = try json.field("futures")
        unknown = try json.field("undecided")
        broken = try json.field("broken")
        unlisted = try json.field("unlisted")
        verified = try json.field("verified")
        events = try json.field("events")
        simulatedNanoseconds = try json.field("simulated_nanoseconds")
        digest = try json.field("digest")
        marks = try json.field("marks")
        failures = try json.field("failures")
        caveats.unknownReasons = try json.optionalField("unknown_reasons") ?? []
        caveats.stalledRuns = try json.optionalField("not_recovered") ?? []
        caveats.timedOutRuns = try json.optionalField("timed_out") ?? []
        caveats.notes = try json.optionalField("notes") ?? []
        caveats.knownRuns = try json.optionalField("known") ?? []
        for (name, isHit) in [("hit_points", true), ("missed_points", false)] {
            let points: [String] = try json.optionalField(name) ?? []
            for point in points { caveats.points.add(Bytes(point), isHit: isHit) }
        }
        caveats.counts = try json.optionalField("run_counts") ?? []
        operations = try json.optionalField("operations") ?? OperationTotals()
        evidenceCounts = try json.optionalField("tested") ?? EvidenceAccount().counts
    }

    package var json: JSON {
        .fields([
            "runs": runs, "futures": branches, "undecided": unknown, "broken": broken, "unlisted": unlisted,
            "verified": verified, "events": events, "simulated_nanoseconds": simulatedNanoseconds, "digest": digest,
            "marks": marks, "failures": failures, "operations": operations, "tested": evidenceCounts,
            "unknown_reasons": caveats.unknownReasons.isEmpty ? nil : caveats.unknownReasons,
            "not_recovered": caveats.stalledRuns.isEmpty ? nil : caveats.stalledRuns,
            "timed_out": caveats.timedOutRuns.isEmpty ? nil : caveats.timedOutRuns,
            "notes": caveats.notes.isEmpty ? nil : caveats.notes,
            "known": caveats.knownRuns.isEmpty ? nil : caveats.knownRuns,
            "hit_points": caveats.hitPoints.isEmpty ? nil : caveats.hitPoints,
            "missed_points": caveats.missedPoints.isEmpty ? nil : caveats.missedPoints,
            "run_counts": caveats.counts.isEmpty ? nil : caveats.counts,
        ])
    }
}

extension RunCount: RecordValue {
    package init(json: JSON) throws(RecordError) {
        self.init(
            source: try json.field("source"), line: try json.optionalField("line"), runs: try json.field("runs"),
            unknown: try json.field("unknown"), reason: try json.optionalField("reason"))
    }

    package var json: JSON {
        .fields(["source": source, "line": line, "runs": runs, "unknown": unknown, "reason": reason])
    }
}

extension OperationTotals: RecordValue {
    package init(json: JSON) throws(RecordError) {
        self.init()
        succeeded = try json.field("succeeded")
        failed = try json.field("failed")
        unanswered = try json.field("unanswered")
        unobserved = try json.field("without_replies")
        misrouted = try json.field("replies_from_other_nodes")
    }

    package var json: JSON {
        .fields([
            "succeeded": succeeded, "failed": failed, "unanswered": unanswered, "without_replies": unobserved,
            "replies_from_other_nodes": misrouted,
        ])
    }
}

/// Only the numbers of closed rows are stored.
extension EvidenceAccount: RecordValue {
    package init(json: JSON) throws(RecordError) {
        self.init()
        for topic in Topic.allCases {
            let closed: UInt64 = try json.optionalField("\(topic)") ?? 0
            count(topic, closed: Int(clamping: closed))
        }
    }

    package var json: JSON { .object(Topic.allCases.map { ("\($0)", .int(closedCount(of: $0))) }) }
}

extension UnknownRuns: RecordValue {
    package init(json: JSON) throws(RecordError) {
        reason = try json.field("reason")
        index = try json.field("place")
        seed = try json.field("seed")
        file = try json.optionalField("file")
        runs = try json.field("runs")
        others = try json.optionalField("others") ?? []
    }

    package var json: JSON {
        .fields(["reason": reason, "place": index, "seed": seed, "file": file, "runs": runs, "others": others])
    }
}

extension UnknownRuns.Other: RecordValue {
    init(json: JSON) throws(RecordError) {
        index = try json.field("place")
        seed = try json.field("seed")
        file = try json.optionalField("file")
    }

    var json: JSON { .fields(["place": index, "seed": seed, "file": file]) }
}

extension PropertyTests: RecordValue {
    package init(json: JSON) throws(RecordError) {
        self.init(
            text: try json.field("text"), runs: try json.field("runs"), untested: try json.optionalField("untested"),
            isOptional: try json.optionalField("optional") ?? false)
    }

    package var json: JSON {
        .fields(["text": text, "runs": runs, "untested": untested, "optional": isOptional ? true : nil])
    }
}

extension TallyRecord.Mark: RecordValue {
    package init(json: JSON) throws(RecordError) {
        text = try json.field("text")
        count = try json.field("count")
        runs = try json.field("runs")
        asked = try json.field("asked")
        appeared = try json.field("appeared")
        first = try json.optionalField("first")
    }

    package var json: JSON {
        .fields(["text": text, "count": count, "runs": runs, "asked": asked, "appeared": appeared, "first": first])
    }
}

extension TallyRecord.Failure: RecordValue {
    package init(json: JSON) throws(RecordError) {
        property = try json.field("promise")
        shape = try json.field("shape")
        signature = try json.field("signature")
        text = try json.field("text")
        index = try json.field("place")
        seed = try json.field("seed")
        file = try json.optionalField("file")
        digest = try json.field("digest")
        runs = try json.field("runs")
        bundle = try json.optionalField("capsule")
    }

    package var json: JSON {
        .fields([
            "promise": property, "shape": shape, "signature": signature, "text": text, "place": index, "seed": seed,
            "file": file, "digest": digest, "runs": runs, "capsule": bundle,
        ])
    }
}

extension TallyRecord.BundleRecord: RecordValue {
    package init(json: JSON) throws(RecordError) {
        seed = try json.field("seed")
        folder = try json.optionalField("folder")
        isFinished = try json.field("is_finished")
        shrunk = try json.optionalField("shrunk")
        diskModel = try json.optionalField("disk_model")
    }

    package var json: JSON {
        .fields(["seed": seed, "folder": folder, "is_finished": isFinished, "shrunk": shrunk, "disk_model": diskModel])
    }
}

extension TallyRecord.BundleRecord.Shrunk: RecordValue {
    package init(json: JSON) throws(RecordError) {
        lines = try json.field("lines")
        nodes = try json.field("nodes")
        runs = try json.field("runs")
        isMinimal = try json.field("is_minimal")
        text = try json.field("text")
    }

    package var json: JSON {
        .fields(["lines": lines, "nodes": nodes, "runs": runs, "is_minimal": isMinimal, "text": text])
    }
}

extension UntestedFile: RecordValue {
    package init(json: JSON) throws(RecordError) {
        file = try json.field("file")
        lines = try json.field("lines")
        runs = try json.optionalField("runs") ?? 0
        plannedRuns = try json.optionalField("planned_runs") ?? 1
    }

    package var json: JSON { .fields(["file": file, "lines": lines, "runs": runs, "planned_runs": plannedRuns]) }
}

extension UntestedFile.Line: RecordValue {
    package init(json: JSON) throws(RecordError) {
        line = try json.field("line")
        text = try json.field("text")
        reason = try json.field("reason")
        advice = try json.field("advice")
        isExpectation = try json.field("is_expectation")
        isMissed = try json.optionalField("is_missed") ?? false
    }

    package var json: JSON {
        .fields([
            "line": line, "text": text, "reason": reason, "advice": advice, "is_expectation": isExpectation,
            "is_missed": isMissed,
        ])
    }
}
