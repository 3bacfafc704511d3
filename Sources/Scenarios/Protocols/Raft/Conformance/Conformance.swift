package import MeshCore

/// Data-driven Raft tests: a text file of commands, each with its exact expected output.
///
/// `Conformance.check(_:)` takes the content of a file, and returns the cases that differ and the file rewritten with
/// the actual outputs. The format is that of etcd's tests, so their quorum and configuration files run unchanged, and
/// the transcript of a whole group resembles theirs.
///
/// Source: the package datadriven of cockroachdb, and the tests of etcd-io/raft that are written in it.
package enum Conformance {}

extension Conformance {
    /// The result of running a file.
    package struct Outcome: Sendable {
        /// The number of cases.
        package var caseCount: Int
        /// The failed cases, in file order.
        package var differences: [Difference]
        /// The file with the actual outputs in place of the expected ones.
        package var rewritten: [UInt8]
    }

    /// A case whose output differs from the expected one.
    package struct Difference: Sendable {
        /// The line of the command, counted from 1.
        package var commandLine: Int
        /// The line of the first output line that differs, counted from 1.
        package var line: Int
        package var command: Bytes
        package var expected: Bytes
        package var actual: Bytes
    }

    /// Runs every case of a file.
    ///
    /// - Throws: A syntax error, an unknown command, or an impossible one. A file with an error is not rewritten.
    package static func check(_ source: [UInt8]) throws(Scenario.ParseError) -> Outcome {
        let file = try DataFile(parsing: source)
        var interpreter = Interpreter()
        var outcome = Outcome(caseCount: 0, differences: [], rewritten: [])
        var outputs: [Bytes] = []
        for test in file.cases {
            let output = try interpreter.run(test)
            outcome.caseCount += 1
            if output != test.expected { outcome.differences.append(Difference(of: test, actual: output)) }
            outputs.append(output)
        }
        outcome.rewritten = file.rewritten(with: outputs)
        return outcome
    }
}

extension Conformance.Difference {
    /// The difference between a case's output and the expected one.
    init(of test: Conformance.Case, actual: Bytes) {
        self.commandLine = test.line
        self.command = test.text
        self.expected = test.expected
        self.actual = actual
        let lines = zip(Conformance.lines(of: test.expected.storage), Conformance.lines(of: actual.storage))
        self.line = test.expectedLine + lines.prefix { $0 == $1 }.count
    }

    /// `file:line: command`, then the differing lines: `-` expected, `+` actual, with two lines of context.
    ///
    /// - Complexity: O(expected lines times actual lines).
    package func render(file: String) -> String {
        var text = "\(file):\(line): \(command)\n"
        for line in LineDiff(Conformance.lines(of: expected.storage), Conformance.lines(of: actual.storage)).shown {
            text += line.description + "\n"
        }
        return text
    }
}

extension Conformance {
    /// Splits text into lines without their terminators, including an unterminated last line.
    static func lines(of text: [UInt8]) -> [Bytes] {
        var lines = TextFile.Lines(text).map { Bytes(Array($0)) }
        if lines.last?.isEmpty == true { lines.removeLast() }
        return lines
    }
}

/// A line-by-line diff of two texts.
struct LineDiff {
    /// The number of context lines around a difference.
    private static var context: Int { 2 }

    private var marked: [(mark: Bytes, line: Bytes)] = []

    /// Compares two texts by their longest common subsequence.
    ///
    /// - Complexity: O(`left.count` times `right.count`).
    init(_ left: [Bytes], _ right: [Bytes]) {
        let width = right.count + 1
        var common = [Int](repeating: 0, count: (left.count + 1) * width)
        for i in left.indices.reversed() {
            for j in right.indices.reversed() {
                let longer = max(common[(i + 1) * width + j], common[i * width + j + 1])
                common[i * width + j] = left[i] == right[j] ? common[(i + 1) * width + j + 1] + 1 : longer
            }
        }
        var i = 0
        var j = 0
        while i < left.count || j < right.count {
            if i < left.count, j < right.count, left[i] == right[j] {
                marked.append(("  ", left[i]))
                i += 1
                j += 1
            } else if i < left.count, j == right.count || common[(i + 1) * width + j] >= common[i * width + j + 1] {
                marked.append(("- ", left[i]))
                i += 1
            } else {
                marked.append(("+ ", right[j]))
                j += 1
            }
        }
    }

    /// The changed lines and their context, each with its diff prefix; omitted lines are shown as dots.
    var shown: [Bytes] {
        var result: [Bytes] = []
        var wasShown = true
        for index in marked.indices {
            let around = max(index - Self.context, 0)...min(index + Self.context, marked.count - 1)
            let isNear = around.contains { marked[$0].mark != "  " }
            if isNear {
                result.append(Bytes(marked[index].mark.storage + marked[index].line.storage))
            } else if wasShown {
                result.append("  ...")
            }
            wasShown = isNear
        }
        return result
    }
}
