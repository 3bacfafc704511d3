import MeshCore
import ModelChecking
import Scenarios
import Testing

extension Subject {
    static func parse(_ text: String) throws -> Scenario { try Scenario.parse(Array(text.utf8), knowing: vocabulary) }

    static func search(_ text: String, _ configure: (inout ExploreOptions) -> Void = { _ in }) throws -> ExploreResult {
        var options = ExploreOptions()
        // Other tests share the process, its threads and its memory.
        (options.jobs, options.memoryBytes) = (1, .max)
        configure(&options)
        return try ModelChecker.explore(Self.self, parse(text), options)
    }

    static func replay(_ text: String) throws -> Report {
        let scenario = try parse(text)
        var run = BasicRun<Self>(scenario, seed: scenario.seeds[0])
        while !run.advance() {}
        return run.report
    }

    /// The reason why a scenario cannot be explored.
    static func refusal(_ text: String, _ configure: (inout ExploreOptions) -> Void = { _ in }) -> String {
        #expect(throws: ExploreRefusal.self) { try search(text, configure) }?.description ?? ""
    }
}

extension ExploreOptions {
    /// The semantics of a TLA+ specification whose messages are a set that only grows.
    mutating func removeBounds() { (timeouts, duplicates) = (.unlimited, .unlimited) }
}

extension ExploreResult {
    var steps: [String]? { counterexample?.scenario.steps?.map { $0.text } }
}

func nodes(_ numbers: ClosedRange<UInt64>) -> [NodeID] { numbers.map { NodeID($0) } }
