package import MeshCore
package import Scenarios

/// A kind of subject whose nodes are external programs, whose failures are explained by faults and logs.
package protocol ExternalInspector: SubjectKind {
    /// Collects what the programs of a finished run have left behind.
    func record(of run: any ErasedRun) -> ExternalRunRecord
}

/// The faults, the logs and the history of a run of external programs.
package struct ExternalRunRecord: Sendable {
    /// A fault or a change of leader, with a phrase for each file that it has damaged.
    package typealias Fault = (entry: FaultLog.Entry, files: [String])

    package struct HistoryFile: Sendable {
        var name: String
        package var bytes: [UInt8]
        /// The options with which `mesh history check` repeats the check.
        var options: [String]

        package init(_ name: String, _ bytes: [UInt8], model: String?, consistency: [String]) {
            (self.name, self.bytes) = (name, bytes)
            options = model.map { ["--model", $0] } ?? []
            if !consistency.isEmpty { options += ["--consistency-models", consistency.joined(separator: ",")] }
        }
    }

    /// The hosts that get a log file even if they print nothing.
    package var nodes: [String]
    /// In the order of time, as are the lines.
    package var faults: [Fault]
    package var lines: [OutputLine] = []
    package var history: HistoryFile?
    /// Adds to the folder of a bundle what another machine needs to replay the run.
    package var writeOtherFiles: @Sendable (_ folder: String) throws -> Void = { _ in }
    /// Whether the last steps and messages help to understand the failure, as they do for a broken invariant.
    package var showsLastEvents: Bool = false

    package init(_ run: any ErasedRun) {
        nodes = run.nodes.map(\.description)
        faults = run.faultLog.map { ($0, []) }
    }

    /// Whether a file has the name of a host's log, such as `n1.log`.
    static func isLog(_ name: String) -> Bool { name.hasSuffix(".log") && UInt(name.dropFirst().dropLast(4)) != nil }

    /// The history and a log for each host, as files of a bundle.
    var files: [(name: String, bytes: [UInt8])] {
        var logs = Dictionary(uniqueKeysWithValues: nodes.map { ($0, [UInt8]()) })
        for line in lines { logs[line.host, default: []] += "\(line.time.seconds(digits: 6)) \(line.text)\n".utf8 }
        return logs.map { ("\($0).log", $1) } + (history.map { [($0.name, $0.bytes)] } ?? [])
    }
}

/// A line that a program has logged.
package struct OutputLine: Sendable {
    /// What precedes a line in the evidence of a violation.
    package static let quotePrefix: String = "prints: "

    var time: Instant
    var host: String
    var text: String

    package init(time: Instant, host: String, text: String) { (self.time, self.host, self.text) = (time, host, text) }
}

extension Instant {
    /// The time with a fixed number of decimals, such as `2.500s`.
    func seconds(digits: Int = 3) -> String {
        let (whole, fraction) = nanoseconds.quotientAndRemainder(dividingBy: 1_000_000_000)
        return "\(whole).\(String(1_000_000_000 + fraction).dropFirst().prefix(digits))s"
    }
}
