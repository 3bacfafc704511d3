import ExternalPrograms
import Foundation
import MeshCore
import VirtualHosts

/// The command of `mesh run`, which may run with several seeds.
struct SimulatedCommand: Sendable {
    /// What a run does besides running the program.
    struct Duties: Sendable {
        var printsAtOnce: Bool = false
        var takesSamples: Bool = false
        var explainsDeadlock: Bool = false
        /// The preemption at which to end, with the stack of its thread.
        var explained: Preemption?
    }

    let options: RunOptions
    var words: [String] { options.words }
    /// The pieces of output that a run which prints at once keeps for its report.
    private static let keptOutput: Int = 4_096
    private let input: SharedInput = SharedInput()

    init(_ options: RunOptions) { self.options = options }

    /// With these, the SDKs of Antithesis write, Python prints its stacks on request, and Go caches no test result.
    private static let environment: [String] = {
        // A shell sets these by the way in which it has started mesh.
        var own: [String: String] = ProcessInfo.processInfo.environment.filter { !["_", "SHLVL"].contains($0.key) }
        own["GOFLAGS"] = (["-count=1"] + goFlags(own)).joined(separator: " ")
        own["ANTITHESIS_SDK_LOCAL_OUTPUT"] = HostSettings.assertionsPath
        own["PYTHONFAULTHANDLER"] = own["PYTHONFAULTHANDLER"] ?? "1"
        return own.map { "\($0)=\($1)" }.sorted()
    }()

    /// The user's flags for Go, whose variable hides those of `go env -w`.
    private static func goFlags(_ variables: [String: String]) -> [String] {
        if let flags = variables["GOFLAGS"], !flags.isEmpty { return [flags] }
        let folder: String = variables["XDG_CONFIG_HOME"] ?? "\(variables["HOME"] ?? "")/.config"
        let lines: [Substring]? = try? Files.lines(variables["GOENV"] ?? "\(folder)/go/env")
        return (lines ?? []).filter { $0.hasPrefix("GOFLAGS=") }.map {
            String($0.trimmingPrefix("GOFLAGS="))
        }
    }

    /// Why this machine cannot run the command as the options ask.
    var obstacle: String? {
        if let reason = VirtualHost.unavailableReason { return reason }
        let host: HostConnection = HostConnection(settings(seed: 0, Variation(date: 0), Duties()))
        for case .failed(let reason) in host.exchange(HostRequest(time: 0, actions: [])).events {
            return "\(reason); --in-place runs the command on your real files"
        }
        return nil
    }

    private func settings(seed: UInt64, _ variation: Variation, _ duties: Duties) -> HostSettings {
        var settings: HostSettings = HostSettings(
            address: HostAddress.node(1), seed: seed, hosts: [HostAddress.node(1)], hasDisk: false,
            folder: FileManager.default.currentDirectoryPath, environment: Self.environment)
        (settings.isInteractive, settings.reportsStalls) = (true, options.until == nil)
        settings.spinLimit = options.spinLimit ?? settings.spinLimit
        (settings.processorCount, settings.preemptions) = (variation.processorCount, variation.preemptions)
        (settings.takesSamples, settings.haltingPreemption) = (duties.takesSamples, duties.explained)
        settings.privateFolders = options.isInPlace ? [] : PrivateFiles.folders
        return settings
    }

    /// - Parameter progress: Gets the virtual time, or `nil` before any output; returns whether to go on.
    func run(
        seed: UInt64, _ variation: Variation, _ duties: Duties, progress: (_ time: Int?) -> Bool = { _ in true }
    ) -> RunResult {
        var run: RunningCommand = RunningCommand(
            settings(seed: seed, variation, duties), words, variation,
            usesCache: duties.printsAtOnce && !variation.isSettled)
        run.host.ignoresComputing = options.ignoresComputing
        run.request.conditions.reportsCalls = options.printsCalls || options.verifies
        run.request.conditions.reportsInputs = options.seeds.count > 1 && !options.isInPlace
        while true {
            let printed: Int = run.result.output.count
            let isOver: Bool = run.step(input, options, duties)
            if duties.printsAtOnce, run.result.output.count > printed {
                _ = progress(nil)
                run.result.printOutput(from: printed)
                if printed > 2 * Self.keptOutput { run.result.output.removeFirst(Self.keptOutput) }
            }
            if isOver || !progress(run.request.time) { break }
        }
        (run.result.profile.duration, run.result.isRepeatable) = (run.request.time, run.host.isRepeatable)
        run.result.variation.counters = run.host.counters
        run.result.variation.isSettled = variation.isSettled || run.host.hasComputed || !run.host.counters.isEmpty
        run.result.changes = run.host.connection.changes.excluding(PrivateFiles.caches)
        if options.keepsGoing || run.result.status != 0 && options.seeds.count > 1 {
            let output: [UInt8] = run.result.output.filter { $0.stream == .output }.flatMap(\.bytes)
            run.result.tests = TestResults(output: output, changes: run.result.changes)
        }
        if options.attaches, !run.hasExited {
            _ = run.host.connection.exchange(HostRequest(time: 0, actions: [.detach]))
            withExtendedLifetime(run.host) {
                ProcessWatch.waitForDebugger(run.host.connection.processes.map { ("n1", $0.id, $0.command) })
            }
        } else if duties.explainsDeadlock, let thread = run.endlessThread {
            run.result.explanation = ThreadStacks(of: run).describe(thread).lines.map { "    \($0)" }
        } else if run.result.isStuck, duties.explainsDeadlock || run.result.isUnknown {
            // The stacks may prove a deadlock.
            run.result.takeStacks(ThreadStacks(of: run).describeAll())
        } else if let (preemption, thread) = run.result.preemptions.last, preemption == duties.explained {
            (run.result.explanation, run.result.explainsOwnCode) = ThreadStacks(of: run).describe(thread)
        }
        if let broken = run.result.brokenAssertion, run.result.reason == nil {
            (run.result.status, run.result.reason) = (max(run.result.status, ExitStatus.failure.rawValue), broken)
        }
        return run.result
    }

    /// Runs a seed again, and describes the first call that differs.
    func difference(from first: RunResult, seed: UInt64) -> String? {
        // A run that got a counter too late is not the one that its command repeats.
        let first: RunResult = first.isRepeatable ? first : run(seed: seed, first.variation, Duties())
        let second: RunResult = run(seed: seed, first.variation, Duties())
        let index: Int = zip(first.calls, second.calls).prefix { $0 == $1 }.count
        guard index < max(first.calls.count, second.calls.count) else { return nil }
        let calls: [String] = [first, second].map { $0.calls.dropFirst(index).first ?? "(none)" }
        return "seed \(seed) is not deterministic\n  call \(index + 1) is the first that differs\n"
            + "    first   \(calls[0])\n    second  \(calls[1])"
            + (VirtualHost.randomnessHint.map { "\n  \($0)" } ?? "")
    }

    /// The command line that repeats a run.
    func line(seed: UInt64, _ variation: Variation) -> String {
        let files: [String] = options.isInPlace ? ["--in-place"] : []
        let all: [String] = ["--seed", "\(seed)"] + options.words(for: variation) + files + ["--"] + words
        return "mesh run " + all.map(\.shellWord).joined(separator: " ")
    }
}
