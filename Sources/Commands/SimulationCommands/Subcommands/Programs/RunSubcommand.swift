import Foundation
import MeshCore
import Scenarios
import VirtualHosts

/// `mesh run`: runs one command under virtual time.
enum RunSubcommand {
    static let definition: Subcommand = Subcommand(
        name: "run",
        group: .customProtocols,
        summary: "run any Linux program under virtual time, with seeded randomness and order of threads",
        operands: "-- COMMAND...",
        options: [
            Option(name: "--seed", value: "N|A..B", summary: "the seed, or seeds to try until one fails (default: 1)"),
            Option(name: "--until", value: "T", summary: "stop at this virtual time, such as 5s"),
            Option(name: "--attach", value: nil, summary: "with --until: keep the stopped processes for a debugger"),
            Option(name: "--calls", value: nil, summary: "print each simulated system call to standard error"),
            Option(name: "--verify", value: nil, summary: "run twice, and show the first call that differs"),
            Option(
                name: "--spin-limit", value: "T",
                summary: "the real time for which a thread may run without a system call (default: 10s)"),
        ],
        details: """
            The program and its children run one thread at a time, on a host without a network. They use the real
            files, and the same seed and files give the same output. With one seed, the output and the exit status
            are the program's. With several, they are those of the first seed that fails.
            This is not a sandbox. It needs Linux on x86-64; see docs/guides/unmodified-programs.md.
            """,
        exitStatuses: [
            .success: "the program succeeded with every seed",
            .failure: "all threads wait forever; a program that fails passes on its own status",
            .usage: "invalid arguments, or this machine cannot simulate processes",
            .unknown: "a thread spins, or the program still ran at the time of --until",
            .notDeterministic: "--verify found a difference",
            .interrupted: "interrupted by Ctrl-C",
        ],
        examples: [
            ("mesh run -- sh -c 'sleep 3600; date'", "an hour in a few milliseconds"),
            ("mesh run --seed 1..100 -- python3 test_queue.py", "find a seed with which a flaky test fails"),
            ("mesh run --seed 17 --until 2s --attach -- ./server", "stop after two seconds, for gdb"),
        ],
        operandKind: .wordAndFiles([]),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard !arguments.operands.isEmpty else {
            throw UsageError("\"mesh run\" needs a command", hint: "write \"mesh run --seed 1 -- COMMAND\"")
        }
        if arguments.operands[0].hasSuffix(".mesh") {
            throw UsageError("\"mesh run\" takes a program", hint: "run a scenario with \"mesh replay\"")
        }
        let seeds = try OptionValueParser.seeds(arguments.value("--seed") ?? "1")
        var command = try SimulatedCommand(arguments)
        guard !arguments.has("--attach") || command.until != nil && seeds.count == 1 else {
            throw UsageError("--attach needs --until and one seed")
        }
        if let reason = VirtualHost.unavailableReason { throw UsageError(reason) }
        var line = StatusLine()
        for index in 0..<seeds.count {
            let seed = seeds[index]
            let result = command.run(seed: seed, isLive: seeds.count == 1) { time in
                line.show { _ in "seed \(seed), \(Units.rounded(.nanoseconds(Int64(time))))" }
            } beforeOutput: {
                line.clear()
            }
            line.clear()
            if arguments.has("--verify"), let difference = command.difference(from: result, seed: seed) {
                Terminal.error("mesh: seed \(seed) is not deterministic\n\(difference)")
                return .notDeterministic
            }
            guard result.status != 0 else { continue }
            result.printOutput()
            if let reason = result.reason { Terminal.error("mesh: \(reason)") }
            if seeds.count > 1 {
                let words = arguments.operands.map(\.shellWord).joined(separator: " ")
                Terminal.error("seed \(seed) fails with status \(result.status): mesh run --seed \(seed) -- \(words)")
            }
            exit(result.status)
        }
        if seeds.count > 1 { Terminal.print("all \(Units.grouped(seeds.count)) seeds passed") }
        return .success
    }
}
