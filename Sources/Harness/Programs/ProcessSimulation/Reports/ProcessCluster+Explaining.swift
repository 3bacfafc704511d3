import CampaignEngine
import MeshCore
import Scenarios
import Simulator
import VirtualHosts

extension ProcessCluster {
    /// A program that dies prints its message and its dump without a pause of this length; a guess.
    private static let dumpPause: Interval = .milliseconds(100)
    /// How much later than its line a host performs an action: four times as far as it runs ahead of the simulation.
    private static let actionDelay: Interval = .milliseconds(1)
    /// As many as fit beside the other faults on a screen.
    private static let namedPreemptions: Int = 5

    /// Adds the logs, the history and the damaged files to the record of a run that has broken a property.
    func complete(_ record: inout ExternalRunRecord, for property: Property?) {
        record.history = history.file(for: property)
        // A fresh start only confirms the failure, and its lines would hide those that explain it.
        let end: Instant = driver?.freshStartTime ?? .distantFuture
        record.lines = lines.filter { !$0.isOperation && $0.time < end }.map {
            OutputLine(time: $0.time, host: hosts[$0.host].name, text: $0.text)
        }
        for host in hosts {
            guard let node = host.node, let damage = host.machine?.damage else { continue }
            // A host's clock may drift, so power failures are matched by their order.
            let failures = record.faults.enumerated().filter {
                $1.entry.node == node && [.powerFailure, .wipe].contains($1.entry.kind)
            }
            for (failure, loss) in zip(failures, damage.filter { $0.cause == .powerFailure })
            where failure.element.entry.kind == .powerFailure {
                record.faults[failure.offset].files = loss.files
                if loss.files.isEmpty {
                    record.faults[failure.offset].entry.text = "loses power, which changes no file"
                }
            }
            for rot in damage where rot.cause == .bitRot {
                let text = "\(Scenario.DiskFault.bitRot.words) on \(node)"
                let time = Instant(nanoseconds: Int64(rot.time))
                let chosen = record.faults.lastIndex { entry, _ in
                    entry.text.hasPrefix("\(Scenario.DiskFault.bitRot.words) in ")
                        && (entry.time...entry.time + Self.actionDelay).contains(time)
                }
                if let chosen {
                    let namesNode = record.faults[chosen].entry.text.hasSuffix(" on \(node)")
                    record.faults[chosen].files += rot.files.map { namesNode ? $0 : "on \(node), \($0)" }
                } else if let index = record.faults.firstIndex(where: { $0.entry.text == text && $0.files.isEmpty }) {
                    record.faults[index].files = rot.files
                } else {
                    record.faults.append((FaultLog.Entry(.action, text, at: time), rot.files))
                }
            }
        }
        notePreemptions(in: &record)
        record.faults.sort { $0.entry.time < $1.entry.time }
        record.faults.removeAll { $0.entry.time >= end }
    }

    /// Adds the last preemptions of each host, which are the closest to the failure.
    private func notePreemptions(in record: inout ExternalRunRecord) {
        record.faults.removeAll { $0.entry.text.hasPrefix("preempt \"") }
        for host in hosts {
            for (preemption, thread) in (host.machine?.preemptions ?? []).suffix(Self.namedPreemptions) {
                let text: String = "on \(host.name), \(thread.title) is \(preemption.summary) \(host.place(of: thread))"
                record.faults.append((FaultLog.Entry(.action, text, at: Instant(nanoseconds: Int64(thread.time))), []))
            }
        }
    }

    /// Makes the violations that quote the end of a host's output quote the message before its dump instead.
    mutating func quoteLastWords() {
        for (index, violation) in violations.enumerated() where violation.property == ProcessProperties.crashes {
            guard let failure = violation.evidence.last,
                let host = hosts.firstIndex(where: { $0.node == failure.node || failure.text.hasPrefix($0.name + " ") })
            else { continue }
            let own = lines.filter { $0.host == host && $0.time <= failure.time && !$0.isOperation }
            let start = own.indices.dropFirst().last { own[$0].time - own[$0 - 1].time > Self.dumpPause } ?? 0
            let chosen = LogText.lastWords(in: own.map(\.text), from: start)
            let prefix = (hosts[host].node == nil ? hosts[host].name + " " : "") + OutputLine.quotePrefix
            var quotes: [Evidence] = []
            for (number, next) in zip(chosen, chosen.dropFirst() + [own.count]) {
                let line = own[number]
                quotes.append(
                    Evidence(
                        event: line.event, time: line.time, node: failure.node, prefix + LogText.shortened(line.text)))
                if own[number + 1..<next].contains(where: { !$0.text.isEmpty }) {
                    quotes.append(Evidence(event: 0, time: line.time, node: NodeID(0), "... \(next - number - 1) more"))
                }
            }
            violations[index].evidence = quotes + [failure]
        }
    }
}

extension Host {
    /// Such as `in work at counter.c:4`.
    func place(of thread: ThreadReport) -> String {
        let file: String = thread.file.replacing(HostSettings.filesFolder, with: settings.folder)
        return SourceLines.describe(offset: thread.offset, in: file)
    }
}

extension ProcessCluster.Line {
    /// Whether the line belongs to the history rather than to a log.
    fileprivate var isOperation: Bool {
        guard text.first(where: { !$0.isWhitespace }) == "{", let json = try? JSON(parsing: Array(text.utf8)) else {
            return false
        }
        return json["type"] != nil && json["f"] != nil
    }
}
