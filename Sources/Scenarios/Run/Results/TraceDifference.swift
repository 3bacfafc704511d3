import MeshCore

/// The first difference between two traces.
package struct TraceDifference: Equatable, Sendable {
    /// The number of the line, from 1.
    package var line: Int
    /// The line of the first trace; "(the trace ends)" if it is shorter.
    package var left: String
    /// The line of the second trace; "(the trace ends)" if it is shorter.
    package var right: String

    package init(line: Int, left: String, right: String) {
        self.line = line
        self.left = left
        self.right = right
    }

    /// Compares two traces line by line.
    ///
    /// - Returns: `nil` for equal traces.
    /// - Complexity: O(length of the shorter one).
    package static func first(_ left: [UInt8], _ right: [UInt8]) -> TraceDifference? {
        let end = left.indices.first { $0 >= right.count || left[$0] != right[$0] } ?? left.count
        guard end < max(left.count, right.count) else { return nil }
        let start = (left[..<end].lastIndex(of: 10) ?? -1) + 1
        let line = 1 + left[..<end].count { $0 == 10 }
        return TraceDifference(line: line, left: text(left, start), right: text(right, start))
    }

    private static func text(_ trace: [UInt8], _ start: Int) -> String {
        guard start < trace.count else { return "(the trace ends)" }
        var lines = TextFile.Lines(trace[start...])
        return String(decoding: lines.next() ?? [], as: UTF8.self)
    }
}
