import Foundation
import MeshCore
import ProcessSimulation
import VirtualHosts

/// What one run of `mesh run` has done.
struct RunResult: Sendable {
    /// The lines with which Go, Gradle, Bazel, Turborepo and Nx report the result of an earlier run.
    private static let cacheMarks: [(start: String, end: String)] = [
        ("ok  \t", "\t(cached)"), ("> Task", ":test UP-TO-DATE"), ("> Task", ":test FROM-CACHE"),
        ("//", "(cached) PASSED"), ("", "cache hit, replaying"), ("", "existing outputs match the cache"),
    ]

    /// What repeats the run, with the counters that it has turned out to need.
    var variation: Variation
    var isRepeatable: Bool = true
    var status: Int32 = 0
    /// Why the run has failed or ended, unless the program's status says it.
    var reason: String?
    /// Whether its threads wait for what will not happen.
    var isStuck: Bool = false
    /// The threads and their stacks, if they were asked for.
    var explanation: [String] = []
    var explainsOwnCode: Bool = false
    /// Of a run that prints at once, only the end.
    var output: [(stream: HostEvent.Stream, bytes: [UInt8])] = []
    var calls: [String] = []
    var preemptions: [(preemption: Preemption, thread: ThreadReport)] = []
    /// The longest wait that has timed out during a preemption, with that preemption and its thread.
    var longestTimeout: (timeout: Timeout, cause: Preemption, thread: ThreadReport)?
    var profile: Profile
    var changes: FileChanges = FileChanges()
    var tests: TestResults = TestResults()
    /// The files that it has read; see ``HostEvent/reads(path:isOld:)``.
    var inputs: [(path: String, isOld: Bool)] = []
    var lookups: [String] = []
    /// The last file that it could not change.
    var unchangeable: String?
    /// The assertions that some run must satisfy, and whether this one has.
    private(set) var marks: [String: Bool] = [:]
    private(set) var brokenAssertion: String?
    private var assertionText: [UInt8] = []

    private let program: String

    init(program: String, _ variation: Variation) {
        (self.program, self.variation) = (program, variation)
        profile = Profile(processorCount: variation.processorCount)
    }

    var text: String { String(decoding: output.flatMap(\.bytes), as: UTF8.self) }

    /// A line of the output that shows that a test runner has not run its tests.
    private var cachedLine: String? {
        let lines: [String] = text.split(separator: "\n").map(String.init)
        // A build that has nothing to do is usual before a test, so it counts only if it is the whole command.
        if program == "make", lines.count == 1, lines[0].contains(/' is up to date.$|Nothing to be done for/) {
            return lines[0]
        }
        return lines.first { line in
            Self.cacheMarks.contains { line.hasPrefix($0.start) && line.contains($0.end) }
        }
    }

    /// Why a run that has ended well may not have tested the present program.
    var doubt: String? {
        if let cachedLine {
            return "a test runner has only repeated an earlier result; switch its cache off:\n  \(cachedLine)"
        }
        return staleBuild
    }

    var staleBuild: String? {
        guard text.contains("Clock skew detected"), !changes.isEmpty else { return nil }
        return "make takes your files for newer than its own, and may have skipped a step; use a later --date"
    }

    /// Whether the shell could not execute the command.
    var hasNotStarted: Bool { [126, 127].contains(status) && text.contains(/^mesh: (line )?\d+: (exec: )?/) }

    var isUnknown: Bool { reason != nil && status == ExitStatus.unknown.rawValue }

    /// The lines that say why it has ended, and what may keep it from repeating.
    var remarks: [String] {
        let late: String = "a long computation was counted only from its middle, so the next run may differ"
        let readOnly: String? = unchangeable.map {
            "\($0) cannot be made private, and so was read-only; see --in-place"
        }
        return [reason, isRepeatable ? nil : late, status == 0 ? nil : readOnly].compactMap { $0.map { "mesh: \($0)" } }
    }

    func failsLike(_ other: RunResult) -> Bool {
        status == other.status && isStuck == other.isStuck
            && (other.tests.failed.isEmpty || !tests.failed.isDisjoint(with: other.tests.failed))
            && (brokenAssertion == nil) == (other.brokenAssertion == nil)
    }

    /// Takes the stacks of a run that is stuck; Java knows the owners of locks that the kernel does not see.
    mutating func takeStacks(_ lines: [String]) {
        explanation = lines
        guard lines.contains(where: { $0.contains("Java has found a deadlock") }) else { return }
        (status, reason) = (ExitStatus.failure.rawValue, "some threads wait for each other forever")
    }

    func printOutput(from start: Int = 0) {
        for (stream, bytes) in output[start...] {
            Terminal.write(Data(bytes), to: stream == .error ? .standardError : .standardOutput)
        }
    }

    /// Takes what an SDK of Antithesis has written.
    mutating func takeAssertions(_ bytes: [UInt8]) {
        let lines: [ArraySlice<UInt8>] = (assertionText + bytes).split(separator: 10, omittingEmptySubsequences: false)
        assertionText = Array(lines.last ?? [])
        for line in lines.dropLast() {
            guard let assertion = Assertion(Array(line)) else {
                guard line.firstRange(of: "antithesis_assert".utf8) != nil else { continue }
                brokenAssertion = brokenAssertion ?? "an assertion cannot be read"
                continue
            }
            if let isSatisfied = assertion.isMarkSatisfied {
                marks[assertion.message] = isSatisfied || marks[assertion.message] == true
            }
            guard assertion.isViolated, brokenAssertion == nil else { continue }
            brokenAssertion = "the assertion \"\(assertion.message)\" fails\(assertion.details)"
        }
    }
}
