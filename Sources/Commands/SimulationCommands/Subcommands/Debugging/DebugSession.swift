import Foundation
import MeshCore
import Scenarios
import Simulator

/// A session of `mesh debug`: the current run and the saved branches.
struct DebugSession {
    private(set) var debugger: any ErasedDebugger
    private var branches: [(name: String, debugger: any ErasedDebugger)] = []
    private var current = "main"

    init(_ debugger: any ErasedDebugger) { self.debugger = debugger }

    /// The maximum number of trace lines shown after a command.
    private static let shownLines = 40

    private static let help = """
        step [N]          run N events (default: 1) and show them
        to T              run until a virtual time, such as 2s
        until EVENT       run until an event, such as: leader elected, n2 crashed, commit >= 20
        end               run to the end, and show the result of each expectation
        back [N]          go back N events (default: 1)
        nodes             list all nodes
        node N            show the state of a node, such as: node n2
        log N [COUNT]     show the last entries of a node's log (default: 20)
        messages          list the messages in flight
        do ACTION         perform an action now, such as: crash leader, partition n1 | n2 n3 for 2s
        fork NAME         save this moment as a named branch, and continue
        switch NAME       switch to another branch; the current one is kept
        futures           list the saved branches
        export FILE [here]   write the scenario that leads here; with "here" it ends at this moment
        quit              end the session
        """

    /// Executes one command.
    ///
    /// - Returns: Whether the session is over.
    /// - Throws: `UsageError` when the command fails.
    mutating func execute(_ line: String) throws -> Bool {
        let words = line.split(separator: " ", maxSplits: 1, omittingEmptySubsequences: true).map { String($0) }
        guard let command = words.first, !command.hasPrefix("#") else { return false }
        let rest = words.count > 1 ? words[1].trimmingCharacters(in: .whitespaces) : ""
        switch command {
        case "quit", "exit": return true
        case "help": Terminal.print(Self.help)
        case "step", "to", "until", "end", "back": try move(command, rest)
        case "nodes": show(debugger.overview)
        case "node": try showNode(rest)
        case "log": try showLog(rest)
        case "messages":
            let messages = debugger.messages
            show(messages.isEmpty ? ["no messages in flight"] : messages)
        case "do":
            try withUsageErrors { try debugger.perform(rest) }
            showTrace()
        case "fork", "switch", "futures": try changeBranch(command, rest)
        case "export": try export(rest)
        default:
            let known = Self.help.split(separator: "\n").compactMap { $0.split(separator: " ").first.map(String.init) }
            throw UsageError(
                "unknown command \"\(command)\"",
                hint: Suggestion.text(for: command, among: known) ?? "\"help\" lists the commands")
        }
        return false
    }

    private func show(_ lines: [String]) { for line in lines { Terminal.print(line) } }

    private func showTrace() {
        let lines = String(decoding: debugger.trace, as: UTF8.self).split(separator: "\n")
        if lines.count > Self.shownLines { Terminal.print("(\(lines.count - Self.shownLines) earlier lines)") }
        for line in lines.suffix(Self.shownLines) { Terminal.print(String(line)) }
    }

    private func withUsageErrors<Result>(_ body: () throws -> Result) throws -> Result {
        do {
            return try body()
        } catch let error as DebuggerError {
            switch error {
            case .isRecorded:
                throw UsageError(
                    "a recording cannot branch", hint: "step through it with \"step\" and \"back\"")
            case .isOver: throw UsageError("the run is over", hint: "go back first, with \"back\"")
            case .pastChanged:
                throw UsageError(
                    "this action changed the past: this is a bug in mesh", hint: "please report it")
            case .text(let failure, let source):
                throw UsageError(failure.errors.map { $0.render(source: source, file: "timeline") }.joined())
            }
        }
    }
}

// MARK: - Commands

extension DebugSession {
    private mutating func move(_ command: String, _ rest: String) throws {
        let position = debugger.position
        guard command == "back" || !position.isOver else {
            throw UsageError("the run is over", hint: "\"back\" goes back; \"nodes\" shows the final state")
        }
        switch command {
        case "step": _ = debugger.step(try count(rest))
        case "back": debugger.back(try count(rest))
        case "to":
            let time = try OptionValueParser.instant(rest)
            guard time >= position.now else {
                throw UsageError("the run is already at \(position.now)", hint: "\"back N\" goes back N events")
            }
            _ = debugger.go(to: time, events: .max)
        case "until":
            let isReached = try withUsageErrors { try debugger.go(until: rest) }
            if !isReached { Terminal.print("the event did not happen") }
        default: debugger.finish()
        }
        if command == "step" || command == "until" { showTrace() }
        let reached = debugger.position
        if reached.isOver {
            TextPrinter.seed(reached.report)
            TextPrinter.unlistedViolation(reached.report)
        } else {
            Terminal.print(debugger.overview[0])
        }
    }

    private func count(_ text: String) throws -> UInt64 {
        text.isEmpty ? 1 : UInt64(try OptionValueParser.count(text, of: "the number of events"))
    }

    private func node(_ name: String) throws -> NodeID {
        guard let number = UInt64(name.hasPrefix("n") ? String(name.dropFirst()) : name),
            let node = debugger.position.nodes.first(where: { $0.rawValue == number })
        else {
            throw UsageError(
                "there is no node \"\(name)\"", hint: "the nodes are n1 to n\(debugger.position.nodes.count)")
        }
        return node
    }

    private func showNode(_ rest: String) throws { show(debugger.details(of: try node(rest)) ?? []) }

    private func showLog(_ rest: String) throws {
        let words = rest.split(separator: " ").map { String($0) }
        let node = try node(words.first ?? "")
        let count = words.count > 1 ? try OptionValueParser.count(words[1], of: "the number of entries") : 20
        guard let lines = debugger.log(of: node, last: count) else {
            // This is not an error, so that a piped session continues.
            return show(["\(node) has no Raft log; \"node \(node)\" shows its state"])
        }
        show(lines.isEmpty ? ["the log of \(node) is empty"] : lines)
    }

    private mutating func changeBranch(_ command: String, _ name: String) throws {
        if command == "futures" {
            Terminal.print("* \(current): \(debugger.position.now)")
            for branch in branches { Terminal.print("  \(branch.name): \(branch.debugger.position.now)") }
            return
        }
        guard !name.isEmpty else { throw UsageError("\"\(command)\" needs a name", hint: "such as: \(command) calm") }
        let index = branches.firstIndex { $0.name == name }
        if command == "fork" {
            guard index == nil, name != current else { throw UsageError("the name \"\(name)\" is taken") }
            branches.append((name, debugger))
            Terminal.print("saved \(name) at \(debugger.position.now)")
            return
        }
        guard let index else {
            let names = branches.map { $0.name }
            throw UsageError(
                "there is no branch \"\(name)\"",
                hint: Suggestion.text(for: name, among: names) ?? "\"futures\" lists them")
        }
        let kept = (current, debugger)
        (current, debugger) = branches.remove(at: index)
        branches.append(kept)
        Terminal.print(debugger.overview[0])
    }

    private func export(_ rest: String) throws {
        let words = rest.split(separator: " ").map { String($0) }
        guard let path = words.first, words.count == 1 || words[1] == "here" else {
            throw UsageError("\"export\" needs a file", hint: "such as: export found.mesh here")
        }
        let scenario = debugger.exported(endsHere: words.count > 1)
        try Files.write(Array(scenario.description.utf8), to: path)
        Terminal.print("written to \(path): mesh replay \(path)")
    }
}
