import Foundation
import MeshCore
import VirtualHosts

/// The command of `mesh run`, which may run with several seeds.
struct SimulatedCommand: Sendable {
    /// What a run does besides running the program.
    struct Duties: Sendable {
        var printsAtOnce: Bool = false
        var takesSamples: Bool = false
        var collectsFiles: Bool = false
        /// Whether to end at a loop that needs time slices, instead of going on in a way that does not repeat.
        var endsAtLoop: Bool = false
        var endsAtComputation: Bool = false
        var explainsDeadlock: Bool = false
        /// The preemption at which to end, with the stack of its thread.
        var explained: Preemption?
    }

    let options: RunOptions
    var words: [String] { options.words }
    /// The folders whose changes are private to each run, and the files that it finds there in place of the real ones.
    var privateFolders: [String] = []
    var initialFiles: String?
    private let input: SharedInput = SharedInput()

    init(_ options: RunOptions) { (self.options, initialFiles) = (options, options.files) }

    /// With these, the SDKs of Antithesis write, Python prints its stacks on request, and Go caches no test result.
    private static let environment: [String] = {
        let added: [String: String] = [
            "ANTITHESIS_SDK_LOCAL_OUTPUT": HostSettings.assertionsFile, "PYTHONFAULTHANDLER": "1",
        ]
        // A shell sets these by the way in which it has started mesh.
        var own: [String: String] = ProcessInfo.processInfo.environment.filter { !["_", "SHLVL"].contains($0.key) }
        own["GOFLAGS"] = (["-count=1"] + goFlags(own)).joined(separator: " ")
        return own.merging(added) { first, _ in first }.map { "\($0)=\($1)" }.sorted()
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

    /// The caches of compilers, whose changes nobody collects.
    private static var cacheFolders: [String] {
        let variables: [String: String] = ProcessInfo.processInfo.environment
        return [variables["XDG_CACHE_HOME"] ?? "\(variables["HOME"] ?? "")/.cache", variables["GOCACHE"] ?? ""]
    }

    /// Makes the changes of each run private, and returns why that is impossible.
    mutating func isolate() -> String? {
        let (variables, folder) = (ProcessInfo.processInfo.environment, FileManager.default.currentDirectoryPath)
        let named: [String] = ["HOME", "TMPDIR", "CARGO_TARGET_DIR"].compactMap { variables[$0] }
        let others: [String] = named + Self.cacheFolders + ["/tmp", "/var/tmp", "/dev/shm"]
        let wanted: [String] = Overlays.folders(around: folder, others: others)
        func failure(of folders: [String]) -> String? {
            privateFolders = folders
            let host: HostConnection = HostConnection(settings(seed: 0, Variation(), Duties()))
            for case .failed(let reason) in host.exchange(HostRequest(time: 0, actions: [])).events { return reason }
            return nil
        }
        if failure(of: wanted) != nil { privateFolders = wanted.filter { failure(of: [$0]) == nil } }
        let isCovered: Bool = privateFolders.contains { (folder + "/").hasPrefix($0 + "/") }
        guard !isCovered, FileManager.default.isWritableFile(atPath: folder) else { return nil }
        privateFolders = []
        return "no overlay can cover \(folder), as happens if it has a mount in it"
    }

    private func settings(seed: UInt64, _ variation: Variation, _ duties: Duties) -> HostSettings {
        var settings: HostSettings = HostSettings(
            address: HostAddress.node(1), seed: seed, hosts: [HostAddress.node(1)], hasDisk: false,
            folder: FileManager.default.currentDirectoryPath, environment: Self.environment)
        (settings.isInteractive, settings.reportsStalls) = (true, options.until == nil)
        settings.spinLimit = options.spinLimit ?? settings.spinLimit
        (settings.processorCount, settings.preemptions) = (variation.processorCount, variation.preemptions)
        (settings.takesSamples, settings.haltingPreemption) = (duties.takesSamples, duties.explained)
        (settings.privateFolders, settings.initialFiles) = (privateFolders, initialFiles)
        return settings
    }

    /// - Parameter progress: Gets the virtual time, or `nil` before any output; returns whether to go on.
    func run(
        seed: UInt64, _ variation: Variation, _ duties: Duties, progress: (_ time: Int?) -> Bool = { _ in true }
    ) -> RunResult {
        var run: RunningCommand = RunningCommand(settings(seed: seed, variation, duties), words, date: variation.date)
        run.request.conditions.reportsCalls = options.printsCalls || options.verifies
        while true {
            let isOver: Bool = run.step(input, options, duties)
            if duties.printsAtOnce, !run.result.output.isEmpty {
                _ = progress(nil)
                run.result.printOutput()
                run.result.output = []
            }
            if isOver || !progress(run.request.time) { break }
        }
        run.result.profile.duration = run.request.time
        if privateFolders.isEmpty { run.result.writtenFiles = run.fileUses.keys.sorted() }
        if duties.collectsFiles {
            run.result.changes = run.host.changes(
                in: privateFolders, uses: run.fileUses, ignored: Self.cacheFolders)
        }
        if options.attaches, !run.hasExited {
            _ = run.host.exchange(HostRequest(time: 0, actions: [.detach]))
            withExtendedLifetime(run.host) {
                ProcessWatch.waitForDebugger(run.host.processes.map { ("n1", $0.id, $0.command) })
            }
        } else if duties.explainsDeadlock, run.result.isStuck {
            run.result.takeStacks(ThreadStacks(of: run).describeAll())
        } else if let (preemption, thread) = run.result.preemptions.last, preemption == duties.explained {
            run.result.explanation = ThreadStacks(of: run).describe(thread)
        }
        if let broken = run.result.brokenAssertion, run.result.reason == nil {
            (run.result.status, run.result.reason) = (max(run.result.status, ExitStatus.failure.rawValue), broken)
        }
        return run.result
    }

    /// Runs a seed again, and describes the first call that differs.
    func difference(from first: RunResult, seed: UInt64, _ variation: Variation) -> String? {
        let second: RunResult = run(seed: seed, variation, Duties())
        let index: Int = zip(first.calls, second.calls).prefix { $0 == $1 }.count
        guard index < max(first.calls.count, second.calls.count) else { return nil }
        let calls: [String] = [first, second].map { $0.calls.dropFirst(index).first ?? "(none)" }
        return "seed \(seed) is not deterministic\n  call \(index + 1) is the first that differs\n"
            + "    first   \(calls[0])\n    second  \(calls[1])"
            + (VirtualHost.randomnessHint.map { "\n  \($0)" } ?? "")
    }

    /// The command line that repeats a run.
    func line(seed: UInt64, _ variation: Variation) -> String {
        let files: [String] = initialFiles.map { ["--files", $0] } ?? (privateFolders.isEmpty ? [] : ["--isolate"])
        let all: [String] = ["--seed", "\(seed)"] + options.words(for: variation) + files + ["--"] + words
        return "mesh run " + all.map(\.shellWord).joined(separator: " ")
    }
}
