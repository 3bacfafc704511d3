import ExternalPrograms
import Foundation
import MeshCore
import ProcessSimulation
import Scenarios
import VirtualHosts

/// The options of `mesh run`.
struct RunOptions: Sendable {
    /// The most that fit in the word with which a host answers `sched_getaffinity`.
    private static let processorLimit: Int = 64
    private static let second: Int = 1_000_000_000

    let words: [String]
    let seeds: Scenario.Seeds
    let until: Int?
    let spinLimit: Int?
    let jobs: Int
    /// The absolute paths that `--collect` names.
    let collectedPaths: [String]
    let junit: String?
    let attaches: Bool
    let printsCalls: Bool
    let verifies: Bool
    let isInPlace: Bool
    let keepsGoing: Bool
    let ignoresComputing: Bool
    /// Knows what the options have fixed.
    private(set) var planner: VariationPlanner
    /// The options that a repetition needs too.
    private let limits: [String]

    init(_ arguments: Arguments) throws {
        func nanoseconds(_ option: String) throws -> Int? {
            try arguments.value(option).map { Int(try OptionValueParser.interval($0).nanoseconds) }
        }
        words = arguments.operands
        seeds = try OptionValueParser.seeds(arguments.value("--seed") ?? "1")
        (until, spinLimit) = try (nanoseconds("--until"), nanoseconds("--spin-limit").map { max($0 / Self.second, 1) })
        (jobs, junit) = (try arguments.jobs(), arguments.value("--junit"))
        collectedPaths = arguments.all("--collect").map(Self.realPath)
        (attaches, printsCalls) = (arguments.has("--attach"), arguments.has("--calls"))
        verifies = arguments.has("--verify")
        isInPlace = arguments.has("--in-place") || PrivateFiles.isInPlace && !arguments.has("--isolate")
        (keepsGoing, ignoresComputing) = (arguments.has("--keep-going"), arguments.value("--count") == "off")
        planner = VariationPlanner(today: try Self.date(arguments.value("--date") ?? CalendarDate.todayText))
        limits = ["--until", "--spin-limit"].flatMap { name in arguments.value(name).map { [name, $0] } ?? [] }
        guard !attaches || until != nil && seeds.count == 1 else {
            throw UsageError("--attach needs --until and one seed")
        }
        for option in ["--isolate", "--collect", "--verify"] where isInPlace && arguments.has(option) {
            throw UsageError("\(option) needs private files, which --in-place and MESH_IN_PLACE exclude")
        }
        if keepsGoing, seeds.count == 1 { throw UsageError("--keep-going needs a range, such as --seed 1..100") }
        planner.processorCount = try arguments.value("--cpus").map { try OptionValueParser.count($0, of: "--cpus") }
        guard planner.processorCount ?? 1 <= Self.processorLimit else {
            throw UsageError("--cpus is at most \(Self.processorLimit)")
        }
        planner.date = try arguments.value("--date").map(Self.date)
        planner.counters = try arguments.value("--count").map(Self.counters)
        planner.delayLimit = try nanoseconds("--max-delay") ?? planner.delayLimit
        planner.preemptions = arguments.has("--preempt") ? try arguments.all("--preempt").map(Self.preemption) : nil
        guard Set((planner.preemptions ?? []).compactMap(\.address)).count <= Preemption.addressLimit else {
            throw UsageError("preemptions can be at no more than \(Preemption.addressLimit) addresses")
        }
    }

    /// The options that select a variation.
    func words(for variation: Variation) -> [String] {
        let counters: String = variation.counters.map(\.text).joined(separator: ",")
        return (variation.processorCount == 1 ? [] : ["--cpus", "\(variation.processorCount)"])
            + ["--date", CalendarDate(nanoseconds: variation.date).text]
            + variation.preemptions.flatMap { ["--preempt", $0.text] }
            + (variation.isSettled ? ["--count", ignoresComputing ? "off" : counters.isEmpty ? "none" : counters] : [])
            + limits
    }

    /// Follows the links in the part of a path that exists.
    private static func realPath(_ path: String) -> String {
        let url: URL = URL(fileURLWithPath: path).standardizedFileURL
        guard !Files.exists(url.path) else { return url.resolvingSymlinksInPath().path }
        return URL(fileURLWithPath: realPath(url.deletingLastPathComponent().path)).appending(
            path: url.lastPathComponent
        ).path
    }

    private static func counters(_ text: String) throws -> [Counter] {
        try (["none", "off"].contains(text) ? [] : text.split(separator: ",")).map { part in
            guard let counter = Counter(String(part)) else {
                throw UsageError(
                    "\"\(part)\" is not a counter", hint: "copy --count from a command that Mesh has printed")
            }
            return counter
        }
    }

    private static func date(_ text: String) throws -> Int {
        guard let date = CalendarDate(text) else {
            throw UsageError("\"\(text)\" is not a date", hint: CalendarDate.syntaxHint)
        }
        return date.nanoseconds
    }

    private static func preemption(_ text: String) throws -> Preemption {
        guard let preemption = Preemption(text) else {
            throw UsageError("\"\(text)\" is not a point of preemption", hint: Preemption.syntaxHint)
        }
        return preemption
    }
}
