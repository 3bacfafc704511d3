import Dispatch
import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands
import Synchronization

/// Writes a node's diagnostic log to standard error on a separate thread.
///
/// Neither a slow reader nor a full disk may block the node.
enum NodeLog {
    /// The maximum number of queued lines; further lines are dropped and counted.
    private static let limit = 1_024
    private static let queue = DispatchQueue(label: "mesh.log")
    private static let waiting = Atomic(0)
    private static let dropped = Atomic(0)

    /// Writes a message for the operator, regardless of the log levels.
    static func announce(_ text: String, of node: NodeID, isJSON: Bool) {
        guard isJSON else { return write { "mesh: \(Bytes(text))" } }
        let now = SystemClock.now.wall
        writer(isJSON: true)(Mesh.Logging.Line(time: now, node: node, part: .transport, level: .info, text: text))
    }

    /// Writes lines to standard error, as text or as JSON.
    static func writer(isJSON: Bool) -> @Sendable (Mesh.Logging.Line) -> Void {
        { line in write { text(of: line, isJSON: isJSON) } }
    }

    private static func text(of line: Mesh.Logging.Line, isJSON: Bool) -> String {
        let seconds = Double(line.time.nanoseconds) / 1e9
        let time = Date(timeIntervalSince1970: seconds).ISO8601Format(
            Date.ISO8601FormatStyle(includingFractionalSeconds: true))
        guard isJSON else { return "\(time) \(line.part.rawValue) \(line.node): \(Bytes(line.text))" }
        let object: JSON = [
            "time": .text(time), "level": .text("\(line.level)"), "part": .text(line.part.rawValue),
            "node": .node(line.node), "text": .text(line.text),
        ]
        return "\(object)"
    }

    private static func write(_ line: @escaping @Sendable () -> String) {
        guard waiting.load(ordering: .relaxed) < limit else {
            dropped.add(1, ordering: .relaxed)
            return
        }
        waiting.add(1, ordering: .relaxed)
        queue.async {
            let count = dropped.exchange(0, ordering: .relaxed)
            if count > 0 { Terminal.tryError("mesh: \(count) log lines were dropped because the reader is too slow") }
            Terminal.tryError(line())
            waiting.subtract(1, ordering: .relaxed)
        }
    }

    /// Logs why the node stopped, and waits up to two seconds for the queue to drain.
    static func end(_ reason: String?) {
        if let reason { write { "mesh: \(reason)" } }
        let isDone = DispatchSemaphore(value: 0)
        queue.async { isDone.signal() }
        _ = isDone.wait(timeout: .now() + 2)
    }
}
