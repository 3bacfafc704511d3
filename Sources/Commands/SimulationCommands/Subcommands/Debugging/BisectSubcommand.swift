import Foundation
import Scenarios

/// `mesh bisect`: finds the first commit at which a seed breaks a property.
enum BisectSubcommand {
    static let definition = Subcommand(
        name: "bisect",
        group: .debugging,
        summary: "find the commit that broke a seed of a scenario",
        operands: "FILE",
        options: [
            Option(name: "--seed", value: "N", summary: "the seed that fails"),
            Option(name: "--good", value: "COMMIT", summary: "a commit at which the seed passes"),
            Option(
                name: "--build", value: "COMMAND",
                summary: "the build command, run in the repository's root (default: swift build --product NAME)"),
        ],
        details: """
            Builds commits between COMMIT and HEAD in a temporary worktree, and replays the current version of the
            scenario with each. It runs .build/debug/NAME, where NAME is the name of this program. Commits that do
            not build or cannot run the scenario are skipped. The first build takes minutes.
            """,
        exitStatuses: [
            .success: "the commit was found",
            .usage: "invalid arguments or files, or the seed does not fail now and pass at COMMIT",
            .unknown: "only skipped commits are left",
            .interrupted: "interrupted by Ctrl-C",
        ],
        examples: [("mesh bisect scenarios/crashes.mesh --seed 7 --good v1.2", "between a tag and HEAD")],
        run: { try run($0) })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.count == 1, let path = arguments.operands.first else {
            throw UsageError("\"mesh bisect\" takes one scenario file")
        }
        guard let seed = try arguments.value("--seed").map({ try OptionValueParser.seed($0) }),
            let good = arguments.value("--good")
        else { throw UsageError("\"mesh bisect\" needs a seed and a commit", hint: "write --seed 7 --good COMMIT") }
        let file = try Files.read(path)
        var now = file.scenario.run(seed: seed)
        _ = now.advance()
        guard now.report.verdict == .broken else {
            throw UsageError("\(path) does not break with seed \(seed)", hint: "name a seed that fails now")
        }
        let known = try Self.output(["git", "rev-parse", "--verify", "--quiet", "\(good)^{commit}"], in: ".")
        guard let commit = known else {
            throw UsageError("there is no commit \"\(good)\" here", hint: "run this in the protocol's repository")
        }
        // Ctrl-C stops the build, and the worktree must still be removed.
        let stop = StopFlag()
        stop.raiseOnSignals()
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("bisect-\(UUID().uuidString)").path
        guard try call(["git", "worktree", "add", "--detach", "--quiet", folder, commit], in: ".") == 0 else {
            throw UsageError("git cannot check out \(good)")
        }
        defer {
            _ = try? call(["git", "worktree", "remove", "--force", folder], in: ".")
            Platform.removeFile(folder + ".mesh")
        }
        try Files.write(try Files.bytes(path), to: folder + ".mesh")
        let name = CommandLineTool.current.name
        let build = arguments.value("--build") ?? "swift build --product \(name)"
        let script = """
            { \(build); } >&2 || exit 125
            .build/debug/\(name) replay "$0" --seed \(seed) >&2
            status=$?
            # Lines that this one seed does not test make the verdict unknown, although its run held.
            [ $status -ne 3 ] || ! .build/debug/\(name) replay "$0" --seed \(seed) --json |
                grep -q '"seed":\(seed),"verdict":"held"' || status=0
            [ $status -le 1 ] || status=125
            exit $status
            """
        let step = ["sh", "-c", script, folder + ".mesh"]
        switch try call(step, in: folder, stop: stop) {
        case _ where stop.isRaised: return interrupted()
        case 0: break
        case 1: throw UsageError("seed \(seed) breaks at \(good) as well", hint: "name an older commit")
        case _: throw UsageError("\(good) does not build, or cannot run \(path)", hint: "name a later commit")
        }
        let head = try output(["git", "rev-parse", "HEAD"], in: ".") ?? "HEAD"
        _ = try call(["git", "bisect", "start", head, commit], in: folder)
        let status = try call(["git", "bisect", "run"] + step, in: folder, stop: stop)
        // Git 2.39 does not terminate its last line.
        Terminal.error("")
        guard !stop.isRaised else { return interrupted() }
        guard status == 0,
            let found = try output(["git", "show", "-s", "--format=%h %s", "refs/bisect/bad"], in: folder)
        else {
            Terminal.error("no commit found: the remaining ones do not build, or cannot run \(path)")
            return .unknown
        }
        Terminal.print("seed \(seed) breaks since \(found)")
        return .success
    }

    private static func interrupted() -> ExitStatus {
        Terminal.error("interrupted before the commit was found")
        return .interrupted
    }

    /// Runs a program with its output redirected to standard error, and returns its exit status.
    ///
    /// - Parameter stop: Kills the program and its children when it is raised.
    private static func call(_ words: [String], in folder: String, stop: StopFlag? = nil) throws -> Int32 {
        try start(words, in: folder, output: FileHandle.standardError, stop: stop)
    }

    /// The first line that a program prints; `nil` if it fails.
    private static func output(_ words: [String], in folder: String) throws -> String? {
        let pipe = Pipe()
        guard try start(words, in: folder, output: pipe) == 0 else { return nil }
        let text = String(decoding: pipe.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        return text.split(separator: "\n").first.map(String.init)
    }

    private static func start(_ words: [String], in folder: String, output: Any, stop: StopFlag? = nil) throws -> Int32
    {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = words
        process.currentDirectoryURL = URL(fileURLWithPath: folder)
        process.standardOutput = output
        do { try process.run() } catch { throw UsageError("cannot start \(words[0]): \(Files.reason(error))") }
        while let stop, process.isRunning {
            // The program leads its own process group, which the terminal's signals do not reach.
            if stop.isRaised { _ = kill(-process.processIdentifier, SIGKILL) }
            Thread.sleep(forTimeInterval: Interruption.pollInterval)
        }
        process.waitUntilExit()
        return process.terminationStatus
    }
}
