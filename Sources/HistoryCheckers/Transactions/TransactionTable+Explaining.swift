/// Puts findings into words.
extension TransactionTable {
    /// The most edges of a cycle, and the most cycles of a finding, that the details spell out.
    private static var limits: (edges: Int, cycles: Int) { (24, 6) }

    func explain(_ finding: TransactionFinding) -> History.Anomaly {
        var anomaly = History.Anomaly(name: finding.name, summary: finding.summary)
        var labels = Numbering()
        for transaction in finding.transactions { labels.add(Value(small: Int64(transaction))) }
        var lines: [String] = []
        var shown = labels.count
        for (index, cycle) in finding.cycles.prefix(Self.limits.cycles).enumerated() {
            func label(_ transaction: Int32) -> String { "T\(labels.add(Value(small: Int64(transaction))) + 1)" }
            let edges = cycle.map { edge in
                History.Dependency(
                    from: Int(edge.from), to: Int(edge.to), kind: Self.name(of: edge.kind),
                    explanation: explain(edge, from: label(edge.from), to: label(edge.to)))
            }
            if index == 0 { anomaly.cycle = edges }
            let visible = Array(zip(cycle, edges).prefix(Self.limits.edges))
            let path = visible.map { edge, dependency in "\(label(edge.from)) -\(dependency.kind)-> " }.joined()
            let ending = (cycle.count > visible.count ? "... " : "") + label(cycle[0].from)
            lines.append(condition(of: cycle) + path + ending)
            for (_, dependency) in visible { lines.append("  \(dependency.kind): \(dependency.explanation)") }
            shown = min(labels.count, shown + visible.count + 1)
            if cycle.count > visible.count {
                lines.append("  and \(cycle.count - visible.count) more dependencies")
                break
            }
        }
        anomaly.operations = labels.entries.map { Int($0.first.integer ?? 0) }
        anomaly.details = (0..<shown).map { "T\($0 + 1): " + history.describe(anomaly.operations[$0]) }
        if finding.cycles.count > 1 {
            let count = finding.cycles.count
            anomaly.details.append(
                "no read shows the order of some writes, but every order has one of \(count) cycles"
                    + (count > Self.limits.cycles ? ", such as:" : ":"))
        }
        anomaly.details += lines
        let weakest = finding.level.name
        anomaly.details.append(
            "rules out \(weakest)\(finding.level == .strictSerializable ? "" : " and every stronger model")"
                + (finding.count > 1 ? "; found \(finding.count) times" : ""))
        return anomaly
    }

    private static func name(of kind: DependencyGraph.Kind) -> String {
        switch kind {
        case .ww, .monotonic: "ww"
        case .wr: "wr"
        case .rw: "rw"
        case .process: "process"
        case .realTime, .link: "realtime"
        }
    }

    /// The version orders that a cycle assumes, such as `if key 1 had 3 before 4: `.
    private func condition(of cycle: [CycleEdge]) -> String {
        var conditions: [String] = []
        for edge in cycle.prefix(Self.limits.edges) where edge.isAssumed {
            let earlier = self[edge.kind == .rw ? self[edge.fromStep].source : edge.fromStep]
            let words = "\(name(ofKey: earlier.key)) had \(text(earlier.value)) before \(text(self[edge.toStep].value))"
            if !conditions.contains(words) { conditions.append(words) }
        }
        return conditions.isEmpty ? "" : "if " + conditions.joined(separator: " and ") + ": "
    }

    private func explain(_ edge: CycleEdge, from: String, to: String) -> String {
        switch edge.kind {
        case .process:
            return "process \(history.values.label(history.records[Int(edge.from)].process)) ran \(from) before \(to)"
        case .realTime, .link:
            let (earlier, later) = (history.records[Int(edge.from)], history.records[Int(edge.to)])
            let end = history.line(of: earlier.completion ?? earlier.invocation)
            let start = history.line(of: later.invocation)
            return "\(from) completed (line \(end)) before \(to) was invoked (line \(start))"
        case .wr:
            return "\(to) \(describe(read: edge.toStep)), which shows \(describe(write: edge.fromStep, by: from))"
        case .rw:
            return "\(from) \(describe(read: edge.fromStep)), and so missed \(describe(write: edge.toStep, by: to))"
        case .ww, .monotonic:
            let later = self[edge.toStep]
            let reason =
                edge.isAssumed
                ? ""
                : !areLists
                    ? ", which \(to) had read" : later.position == Self.unread ? ", which was read without it" : ""
            return "\(describe(write: edge.toStep, by: to)) to \(name(ofKey: later.key)) followed "
                + describe(write: edge.fromStep, by: from) + reason
        }
    }

    private func describe(write: Int32, by label: String) -> String {
        "\(label)'s \(areLists ? "append" : "write") of \(text(self[write].value))"
    }
}
