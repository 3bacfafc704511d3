extension History {
    /// The result of a check.
    public struct Report: Equatable, Sendable, CustomStringConvertible {
        /// What was checked, such as `linearizable` or `set-full`.
        public var property: String
        /// The evidence against the property.
        ///
        /// A checker reports a few examples of each kind of anomaly.
        public var anomalies: [Anomaly] = []
        /// Why the absence of anomalies decides nothing, such as an exhausted budget; `nil` if it does.
        public var unknownReason: String?
        /// What the verdict `held` does not cover, one sentence each.
        public var notChecked: [String] = []
        /// Further results, one sentence each, such as the verdict of each of several consistency models.
        public var notes: [String] = []
        /// The isolation levels that a history of transactions rules out, weakest first, including those not asked for.
        public var ruledOut: [String] = []
        /// Figures about the history, such as the number of lost elements.
        public var counts: [Count] = []
        /// What the history has tested.
        package var evidence: EvidenceAccount = EvidenceAccount()

        /// `broken` if there is an anomaly, otherwise `unknown` if there is a reason for it, otherwise `held`.
        public var verdict: Verdict { !anomalies.isEmpty ? .broken : unknownReason == nil ? .held : .unknown }

        /// The verdict and the evidence, in lines.
        public var description: String {
            var lines = ["\(property): \(verdict.name)"]
            if verdict == .unknown, let unknownReason { lines[0] += ": " + unknownReason }
            if !counts.isEmpty { lines.append("  " + counts.map { "\($0.name): \($0.value)" }.joined(separator: ", ")) }
            for anomaly in anomalies {
                lines.append("  \(anomaly.name): \(anomaly.summary)")
                for detail in anomaly.details { lines.append("    " + detail) }
            }
            for note in notes { lines.append("  " + note) }
            if verdict != .broken { for limit in notChecked { lines.append("  not checked: " + limit) } }
            return lines.joined(separator: "\n")
        }

        /// Adds an anomaly with the operations that show it, unless there are enough examples of its kind.
        mutating func add(
            _ name: String, _ summary: @autoclosure () -> String, _ operations: [Int], in history: History
        ) {
            guard anomalies.count(where: { $0.name == name }) < 3 else { return }
            anomalies.append(
                Anomaly(
                    name: name, summary: summary(), details: operations.map(history.describe), operations: operations))
        }

        mutating func count(_ name: String, _ value: Int) { counts.append(Count(name: name, value: value)) }
    }

    /// Whether a history has a property.
    public enum Verdict: Sendable {
        /// No anomaly was found; see ``History/Report/notChecked``.
        case held
        /// See ``History/Report/anomalies``.
        case broken
        /// See ``History/Report/unknownReason``.
        case unknown

        /// The verdict as a word.
        public var name: String { self == .held ? "held" : self == .broken ? "broken" : "unknown" }
    }

    /// Evidence that a history lacks a property.
    public struct Anomaly: Equatable, Sendable {
        /// The kind, such as `G1c` or `lost`.
        public var name: String
        /// What happened, in one line.
        public var summary: String
        /// Further lines of explanation.
        public var details: [String] = []
        /// The indices of the operations involved.
        public var operations: [Int] = []
        /// The edges in order, if the anomaly is a cycle of dependencies.
        public var cycle: [Dependency] = []
    }

    /// An edge of a cycle: one operation must precede another.
    public struct Dependency: Equatable, Sendable {
        /// The index of the earlier operation.
        public var from: Int
        /// The index of the later operation.
        public var to: Int
        /// The kind, such as `ww`, `wr`, `rw`, `process` or `realtime`.
        public var kind: String
        /// Why the order is forced.
        public var explanation: String
    }

    /// A named figure of a report.
    public struct Count: Equatable, Sendable {
        /// What was counted.
        public var name: String
        /// The number.
        public var value: Int
    }

    /// A history cannot be read, or has an operation that the model does not know.
    public struct FormatError: Error, Equatable, CustomStringConvertible {
        /// The line, from 1.
        public var line: Int
        /// The column in characters, from 1.
        public var column: Int
        /// What is wrong.
        public var message: String

        package init(line: Int, column: Int, message: String) {
            (self.line, self.column, self.message) = (line, column, message)
        }

        /// The position and the message.
        public var description: String { "\(line):\(column): \(message)" }
    }

    /// How far a long computation has come.
    public struct Progress: Sendable {
        /// What is being done, such as `reading`.
        public var phase: String
        /// The work done in this phase.
        public var done: UInt64
        /// The most work that this phase can take.
        public var total: UInt64
    }

    /// A bound on the work of a check.
    public struct Budget {
        /// The most steps that a search may take before the verdict is `unknown`.
        ///
        /// Steps are the same on every machine.
        public var steps: UInt64
        /// Called regularly during long work.
        ///
        /// Returning `false` stops the check with the verdict `unknown`.
        public var progress: (Progress) -> Bool

        /// Creates a budget.
        public init(steps: UInt64 = 20_000_000, progress: @escaping (Progress) -> Bool = { _ in true }) {
            self.steps = steps
            self.progress = progress
        }
    }
}
