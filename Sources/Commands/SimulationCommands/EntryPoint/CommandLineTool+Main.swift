@_exported public import CampaignEngine
@_exported public import CommandArguments
@_exported public import CommandSupport
import Dispatch
import ExternalPrograms
import Foundation
@_exported public import MeshCore
@_exported public import Scenarios
@_exported public import Simulator
import VirtualHosts

// Dispatches to a subcommand, and turns its result or error into an exit status.
extension CommandLineTool {
    /// Runs the subcommand given on the command line, and exits the process with its status.
    package func main() -> Never {
        HostServer.runIfRequested()
        let arguments: [String] = Array(CommandLine.arguments.dropFirst())
        // This precedes all code of a subject, which may crash. A campaign reports a file that it cannot write.
        if arguments.first == "fuzz" { try? JUnitReport.invalidate(arguments) }
        install()
        Task { @MainActor in await Self.main(arguments) }
        dispatchMain()
    }

    private static func main(_ arguments: [String]) async -> Never {
        #if os(Linux)
        // On Linux, Swift reads the arguments from /proc.
        if arguments.isEmpty, !FileManager.default.fileExists(atPath: "/proc/self") {
            Terminal.error("mesh: the arguments cannot be read without /proc: mount -t proc proc /proc")
            exit(ExitStatus.usage.rawValue)
        }
        #endif
        #if MUTANTS
        // For scripts/campaigns/leaks: a build with mutants can inject nondeterminism from the host into a run.
        if let name = ProcessInfo.processInfo.environment["MESH_LEAK"] {
            guard let leak = InjectedNondeterminism(rawValue: name) else {
                Terminal.error("mesh: there is no leak \"\(name)\"")
                exit(ExitStatus.usage.rawValue)
            }
            unsafe InjectedNondeterminism.enabled = leak
        }
        // Enables a mutant, which also affects a real node.
        if let name = ProcessInfo.processInfo.environment["MESH_BUG"] {
            guard let mutant = current.mutants.first(where: { "\($0)" == name }) else {
                Terminal.error("mesh: there is no mutant \"\(name)\"")
                exit(ExitStatus.usage.rawValue)
            }
            unsafe Mutant.enabled = mutant
        }
        #endif
        do {
            try checkEncoding()
            exit(try await run(arguments).rawValue)
        } catch let error as ScenarioError {
            Terminal.write(error.text, to: .standardError)
        } catch let error as UsageError {
            Terminal.error("mesh: \(error.message)")
            if let hint = error.hint { Terminal.error(hint) }
        } catch {
            Terminal.error("mesh: \(error)")
        }
        exit(ExitStatus.usage.rawValue)
    }

    /// Throws unless every argument is UTF-8, because decoding would alter the others, and make different ones equal.
    private static func checkEncoding() throws {
        for index in (0..<Int(CommandLine.argc)).dropFirst() {
            guard let word = unsafe CommandLine.unsafeArgv[index], unsafe String(validatingCString: word) == nil else {
                continue
            }
            throw UsageError(
                "argument \(index) is not valid UTF-8; the command had no effect",
                hint: "pass a binary value on standard input, and a binary key percent-encoded over HTTP")
        }
    }

    private static func run(_ arguments: [String]) async throws -> ExitStatus {
        guard let first = arguments.first else {
            Terminal.print(Help.introduction)
            return .usage
        }
        let rest = Array(arguments.dropFirst())
        switch first {
        case "--help", "-h", "help":
            if let name = rest.first, name != "--all" { return try Help.show(name) }
            Terminal.print(rest.isEmpty ? Help.introduction : Help.overview)
            return .success
        case NodeSupport.childArgument:
            try await current.nodes.runChild(rest.first ?? ".")
            return .success
        case "--version":
            Terminal.print(
                current.customSubjects.isEmpty ? "mesh \(Version.build)" : "\(current.name), with mesh \(Version.build)"
            )
            return .success
        case "serve":
            // Maelstrom's tutorial runs this after a test.
            throw UsageError("results need no server", hint: "open store/latest/index.html, which \"mesh test\" writes")
        case _: break
        }
        guard let subcommand = Subcommand.all.first(where: { $0.name == first }) else {
            throw UsageError(
                "unknown command \"\(first)\"",
                hint: Suggestion.text(for: first, among: Subcommand.all.map { $0.name })
                    ?? "\"mesh help --all\" lists the commands.")
        }
        if rest.prefix(while: { $0 != "--" }).contains(where: { $0 == "--help" || $0 == "-h" }) {
            return try Help.show(subcommand.name)
        }
        // Nodes and their clients handle signals themselves.
        if ![.cluster, .data, .editorAndShell].contains(subcommand.group) { Interruption.exitOnSignals() }
        // An abandoned run may still have programs.
        defer { ProcessGroups.killAll() }
        let status = try await subcommand.run(Arguments(rest, subcommand: subcommand))
        ExternalPool.endAll()
        if ExternalCallLog.report() { return .notDeterministic }
        if status == .success, Interruption.hasOccurred {
            Terminal.error("interrupted")
            return .interrupted
        }
        return status == .failure && ContractViolation.hasOccurred ? .contractViolation : status
    }
}

extension Version {
    /// The release version and a fingerprint of the executable, which distinguishes any two builds.
    package static let build: String = "\(text), build \(CommandLineTool.current.nodes.buildFingerprint())"
}
