package import CampaignEngine
import Foundation
package import MeshCore
package import Scenarios
import Simulator
import UsageErrors
import VirtualHosts

/// Unmodified programs on virtual hosts, as campaigns and commands see them.
package struct ProcessKind: ProcessInspector {
    /// What precedes the message of a program's assertion in the name of its coverage mark.
    static let markPrefix: String = "process: "

    package init() {}

    package var subject: any Subject.Type { ProcessSubject.self }
    package var markPrefix: String? { Self.markPrefix }

    package func policy(for scenario: Scenario) -> CampaignPolicy {
        CampaignPolicy(branching: .byRepeating, cost: .processes)
    }

    /// Makes the folder of `$MESH_FILES` absolute, so that copies of the scenario run from any place.
    package func resolvePaths(in scenario: inout Scenario, ofFile path: String) {
        guard let processes = scenario.cluster.custom?.processes else { return }
        let file = URL(fileURLWithPath: path).resolvingSymlinksInPath()
        // A pipe has no folder.
        let isInFolder = !path.hasPrefix("/dev/") || path.hasPrefix("/dev/shm/")
        let base = isInFolder ? file.deletingLastPathComponent().path : FileManager.default.currentDirectoryPath
        let folder = processes.files.map { String(decoding: $0.slice, as: UTF8.self) } ?? "."
        let absolute = URL(fileURLWithPath: folder.hasPrefix("/") ? folder : base + "/" + folder).standardized.path
        scenario.cluster.custom?.processes?.files = Bytes(absolute)
    }

    package func checkRunnable(_ file: ScenarioFile) throws {
        if let folder = file.scenario.cluster.custom?.processes?.files,
            !FileManager.default.fileExists(atPath: String(decoding: folder.slice, as: UTF8.self))
        {
            throw UsageError("\(file.path): there is no folder \(folder)", hint: "correct its line \"files\"")
        }
        for case .event(let event) in file.scenario.timeline {
            guard case .operate(.preempt(let point), _) = event.action, Preemption(point.text) == nil else { continue }
            throw UsageError("\(file.path): \"\(point)\" is not a point of preemption", hint: Preemption.syntaxHint)
        }
        if let reason = VirtualHost.unavailableReason { throw UsageError(reason) }
    }

    package func checkExport(of part: RunPart, _ file: ScenarioFile) throws {
        switch part {
        case .disks:
            throw UsageError(
                "--disks cannot export the files of processes", hint: "inspect them with \"run\" in the timeline")
        case .history: break
        }
    }

    package func record(of run: any ErasedRun) -> ExternalRunRecord {
        var record = ExternalRunRecord(run)
        (run as? BasicRun<ProcessSubject>)?.dialect.cluster.complete(&record, for: run.report.violation?.property)
        return record
    }

    package func output(of run: any ErasedRun, from index: Int) -> [(time: Instant, host: String, text: String)] {
        guard let cluster = (run as? BasicRun<ProcessSubject>)?.dialect.cluster else { return [] }
        return cluster.lines.dropFirst(index).map { ($0.time, cluster.hosts[$0.host].name, $0.text) }
    }

    package func detach(_ run: any ErasedRun) -> [(host: String, id: Int, command: String)] {
        guard let cluster = (run as? BasicRun<ProcessSubject>)?.dialect.cluster else { return [] }
        return cluster.hosts.flatMap { host -> [(host: String, id: Int, command: String)] in
            guard var machine = host.machine else { return [] }
            _ = machine.step(HostRequest(time: 0, actions: [.detach]))
            return machine.processes.map { (host.name, $0.id, $0.command) }
        }
    }
}
