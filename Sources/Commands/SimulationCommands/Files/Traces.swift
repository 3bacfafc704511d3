import MeshCore
import Scenarios
import Simulator

/// Loads traces for the subcommands that read them.
enum Traces {
    /// Whether a path names a scenario; any other file is taken to be a trace.
    static func isScenario(_ path: String) -> Bool { path.lowercased().hasSuffix(".mesh") }

    /// Reads a trace file, or runs a scenario to get its trace.
    static func trace(of path: String, seed: UInt64?, until: Instant?, hasSystemCalls: Bool = true) throws -> [UInt8] {
        guard isScenario(path) else {
            guard seed == nil else { throw UsageError("\(path) is a trace with a fixed seed", hint: "omit --seed") }
            return TextFile.content(of: try Files.textFile(path).lines)
        }
        let file = try Files.read(path)
        var run = file.scenario.run(seed: seed ?? file.scenario.seeds[0], trace: .jsonLines, until: until)
        if !hasSystemCalls { run.omitSystemCalls() }
        _ = run.advance()
        return run.takeTrace()
    }

    /// The graph of a trace's events within a period.
    static func graph(of trace: [UInt8], _ path: String, from: Instant?, to: Instant?) throws -> Exports.TraceGraph {
        let whole = Exports.TraceGraph(try records(of: trace, path))
        let graph = whole.window(from: from ?? .zero, to: to ?? Instant(nanoseconds: Int64.max))
        guard !graph.events.isEmpty else {
            throw UsageError("\(path): no events in this period", hint: "choose another --from or --to")
        }
        return graph
    }

    /// Parses a trace.
    ///
    /// - Throws: `ScenarioError` with the file, the line and the parse error.
    static func records(of trace: [UInt8], _ path: String) throws -> [Exports.Record] {
        do {
            return try Exports.records(of: trace)
        } catch {
            throw ScenarioError(text: error.render(source: trace, file: path))
        }
    }
}
