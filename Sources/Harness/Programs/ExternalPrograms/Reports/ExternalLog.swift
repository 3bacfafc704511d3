import CampaignEngine
import HistoryCheckers
import MeshCore
import Synchronization

/// What the programs of a run have logged, for the report of a failure.
struct ExternalLog: Sendable {
    /// A run keeps between half of this and all of it, as the end of its logs; one step may print as much.
    private static let byteLimit: Int = ExternalProcess.byteLimit

    private var pieces: [(time: Instant, node: NodeID, bytes: [UInt8])] = []
    private var byteCount: Int = 0

    mutating func add(_ bytes: [UInt8], of node: NodeID, at time: Instant) {
        guard !bytes.isEmpty else { return }
        pieces.append((time, node, bytes))
        byteCount += bytes.count
        guard byteCount > Self.byteLimit else { return }
        pieces.removeFirst(pieces.count / 2)
        byteCount = pieces.reduce(0) { $0 + $1.bytes.count }
    }

    /// The lines, each with the time of its start.
    var lines: [OutputLine] {
        var lines: [(time: Instant, node: NodeID, bytes: [UInt8])] = []
        var unfinished: [NodeID: Int] = [:]
        for (time, node, bytes) in pieces {
            for (number, part) in bytes.split(separator: 10, omittingEmptySubsequences: false).enumerated() {
                if number > 0 { unfinished[node] = nil }
                if let index = unfinished[node] {
                    lines[index].bytes += part
                } else if !part.isEmpty {
                    unfinished[node] = lines.count
                    lines.append((time, node, Array(part)))
                }
            }
        }
        return lines.map { OutputLine(time: $0, host: "\($1)", text: String(decoding: $2, as: UTF8.self)) }
    }
}

/// The history that a run has checked last, to whose lines its evidence refers.
///
/// A checker cannot change during its final check, which alone sees the final reads, so this is a reference.
final class CheckedHistory: Sendable {
    private let latest: Mutex<(history: History, model: String, consistency: [String])?> = Mutex(nil)

    func keep(_ history: History, _ model: History.Model, _ consistency: [String]) {
        latest.withLock { $0 = (history, model.name, consistency) }
    }

    var file: ExternalRunRecord.HistoryFile? {
        latest.withLock { $0 }.map {
            ExternalRunRecord.HistoryFile("history.edn", $0.edn(), model: $1, consistency: $2)
        }
    }
}
