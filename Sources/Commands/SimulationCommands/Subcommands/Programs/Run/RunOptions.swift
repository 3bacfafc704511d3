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
    let files: String?
    let junit: String?
    let attaches: Bool
    let printsCalls: Bool
    let verifies: Bool
    let isolates: Bool
    /// Knows what the options have fixed.
    private(set) var planner: VariationPlanner = VariationPlanner()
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
        files = arguments.value("--files").map { URL(fileURLWithPath: $0).standardizedFileURL.path }
        (attaches, printsCalls) = (arguments.has("--attach"), arguments.has("--calls"))
        verifies = arguments.has("--verify")
        let isAskedFor: Bool = arguments.has("--isolate") || files != nil
        isolates = isAskedFor || seeds.count > 1 && !arguments.has("--in-place")
        limits = ["--until", "--spin-limit"].flatMap { name in arguments.value(name).map { [name, $0] } ?? [] }
        guard !attaches || until != nil && seeds.count == 1 else {
            throw UsageError("--attach needs --until and one seed")
        }
        if isAskedFor, arguments.has("--in-place") { throw UsageError("--in-place excludes --isolate and --files") }
        if let files, Files.isFolder(files) != true { throw UsageError("there is no folder \(files)") }
        planner.processorCount = try arguments.value("--cpus").map { try OptionValueParser.count($0, of: "--cpus") }
        guard planner.processorCount ?? 1 <= Self.processorLimit else {
            throw UsageError("--cpus is at most \(Self.processorLimit)")
        }
        planner.date = try arguments.value("--date").map(Self.date)
        if seeds.count > 1 { planner.earliestDate = CalendarDate.tomorrow.nanoseconds }
        planner.delayLimit = try nanoseconds("--max-delay") ?? planner.delayLimit
        planner.preemptions = arguments.has("--preempt") ? try arguments.all("--preempt").map(Self.preemption) : nil
        guard Set((planner.preemptions ?? []).compactMap(\.address)).count <= Preemption.addressLimit else {
            throw UsageError("preemptions can be at no more than \(Preemption.addressLimit) addresses")
        }
    }

    /// The options that select a variation.
    func words(for variation: Variation) -> [String] {
        let plain: Variation = Variation()
        return (variation.processorCount == plain.processorCount ? [] : ["--cpus", "\(variation.processorCount)"])
            + (variation.date == plain.date ? [] : ["--date", CalendarDate(nanoseconds: variation.date).text])
            + variation.preemptions.flatMap { ["--preempt", $0.text] } + limits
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
