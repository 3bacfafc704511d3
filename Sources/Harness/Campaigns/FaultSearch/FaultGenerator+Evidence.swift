import MeshCore
package import Scenarios

extension FaultGenerator {
    /// Returns the written lines that had no effect in a run, and the stated faults and offers that had none.
    ///
    /// A campaign does not pass while one of them is without effect in all its runs.
    package func ineffectiveLines(in report: Report) -> [UntestedLine] {
        let idle: [Int] = report.ineffectiveLines.map { $0.index }
        let effective: [Source] = origins.filter { !idle.contains($0.line) }.map { $0.source }
        var lines: [UntestedLine] = report.ineffectiveLines.filter { $0.location.line != 0 }
        var index: Int = 0
        func require(_ choices: [Source], _ text: String, at location: Scenario.Location) {
            index -= 1
            guard !choices.contains(where: effective.contains) else { return }
            let isPossible: Bool = choices.contains(where: allowed.contains)
            lines.append(
                UntestedLine(
                    location: location, text: text,
                    reason: isPossible
                        ? "no decided run had such a fault that hit anything"
                        : "this scenario has nothing for it to hit",
                    advice: isPossible
                        ? "run more seeds, or check its pattern and its nodes" : "remove it, or add nodes or clients",
                    index: index))
        }
        for tolerance in model.tolerances {
            guard let location = tolerance.location else { continue }
            for kind in tolerance.kinds {
                require(kind.members.map { .fault($0, tolerance) }, "survives \(kind.rawValue)", at: location)
            }
        }
        for action in model.offers { require([.offer(action)], "offer \(action)", at: .none) }
        return lines
    }
}
