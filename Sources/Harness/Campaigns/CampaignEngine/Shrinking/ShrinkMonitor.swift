package import CommandSupport
import Scenarios

/// Shows the progress of shrinking, and stops it at its time limit.
package struct ShrinkMonitor: ShrinkObserver {
    package let label: String
    package let limit: Duration?
    package var stop: StopFlag?
    package var line = StatusLine()

    package init(label: String, limit: Duration?, stop: StopFlag?) {
        self.label = label
        self.limit = limit
        self.stop = stop
    }

    package var wantsStop: Bool { stop?.isRaised == true || isOutOfTime }

    package var isOutOfTime: Bool { limit.map { line.elapsed >= $0 } ?? false }

    mutating func didTry(_ progress: ShrinkProgress) {
        line.show { [label] _ in
            "\(label): \(progress.pass), \(progress.runs) runs, \(progress.statements) timeline lines, "
                + "\(progress.nodes) nodes, \(progress.bytes) bytes"
        }
    }
}
