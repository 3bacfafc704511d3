package import CampaignEngine
import CommandArguments
import Foundation
package import MeshCore
package import Scenarios
import Simulator
import VirtualHosts

/// Unmodified programs on virtual hosts, as campaigns and commands see them.
package struct ProcessKind: ProcessInspector {
    /// What precedes the message of a program's assertion in the name of its coverage mark.
    static let markPrefix: String = "process: "

    package init() {}

    package var subject: any Subject.Type { ProcessSubject.self }
    package var markPrefix: String? { Self.markPrefix }

    package var nondeterminismHint: String? { VirtualHost.randomnessHint }

    package func policy(for scenario: Scenario) -> CampaignPolicy {
        CampaignPolicy(branching: .byRepeating, cost: .processes)
    }

    /// Makes the folder of `$MESH_FILES` and the images absolute, and names the date, so that copies of the scenario
    /// run alike from any place and on any day.
    package func resolvePaths(in scenario: inout Scenario, ofFile path: String) {
        guard let processes = scenario.cluster.custom?.processes else { return }
        let file = URL(fileURLWithPath: path).resolvingSymlinksInPath()
        // A pipe has no folder.
        let isInFolder = !path.hasPrefix("/dev/") || path.hasPrefix("/dev/shm/")
        let base = isInFolder ? file.deletingLastPathComponent().path : FileManager.default.currentDirectoryPath
        let isInBundle = RunEnvironment.record(in: base) != nil
        // A bundle that names no date was saved with the simulator's own.
        if processes.date == nil, !isInBundle {
            scenario.cluster.custom?.processes?.date = Bytes(CalendarDate.todayText)
        }
        /// - Parameter copy: What stands for a path of another machine in a bundle.
        func absolute(_ path: String, copy: String) -> Bytes {
            let (named, copy) = (path.hasPrefix("/") ? path : "\(base)/\(path)", "\(base)/\(copy)")
            let exists = FileManager.default.fileExists(atPath:)
            return Bytes(
                URL(fileURLWithPath: isInBundle && !exists(named) && exists(copy) ? copy : named).standardized.path)
        }
        scenario.cluster.custom?.processes?.files = absolute(
            processes.files?.text ?? ".", copy: RunEnvironment.filesName)
        for (index, path) in processes.images.map(\.text.text).enumerated() {
            let name = URL(fileURLWithPath: path).lastPathComponent
            scenario.cluster.custom?.processes?.images[index].text = absolute(path, copy: name)
        }
    }

    package func relativizePaths(in scenario: inout Scenario, toFile path: String) {
        guard let processes = scenario.cluster.custom?.processes else { return }
        let base: [String] = URL(fileURLWithPath: path).resolvingSymlinksInPath().deletingLastPathComponent()
            .resolvingSymlinksInPath().pathComponents
        /// Returns `nil` for the folder itself.
        func relative(_ path: Bytes) -> Bytes? {
            let parts: [String] = URL(fileURLWithPath: path.text).pathComponents
            guard parts.starts(with: base) else { return path }
            return parts == base ? nil : Bytes(parts.dropFirst(base.count).joined(separator: "/"))
        }
        scenario.cluster.custom?.processes?.files = processes.files.flatMap(relative)
        for (index, image) in processes.images.map(\.text).enumerated() {
            scenario.cluster.custom?.processes?.images[index].text = relative(image) ?? image
        }
    }

    package func checkRunnable(_ file: ScenarioFile) throws {
        if let folder = file.scenario.cluster.custom?.processes?.files,
            !FileManager.default.fileExists(atPath: String(decoding: folder.slice, as: UTF8.self))
        {
            throw UsageError("\(file.path): there is no folder \(folder)", hint: "correct its line \"files\"")
        }
        for case .event(let event) in file.scenario.timeline {
            guard case .operate(.preempt(let point), _) = event.action, Preemption(point.text) == nil else { continue }
            // Stored scenarios may ask for time slices, which every loop has.
            if point.text.hasSuffix("for=slices") { continue }
            throw UsageError("\(file.path): \"\(point)\" is not a point of preemption", hint: Preemption.syntaxHint)
        }
        let processes = file.scenario.cluster.custom?.processes
        if let date = processes?.date, CalendarDate(date.text) == nil {
            throw UsageError("\(file.path): \"\(date)\" is not a date", hint: CalendarDate.syntaxHint)
        }
        if let reason = VirtualHost.unavailableReason { throw UsageError(reason) }
        for image in processes?.images ?? [] { _ = try ContainerImage.load(image.text.text) }
        guard let record = RunEnvironment.record(in: file.folder) else { return }
        // In a copy of a project, a bundle still names the original.
        let here: String = FileManager.default.currentDirectoryPath
        if let folder = processes?.files?.text, !(folder + "/").hasPrefix(here + "/") {
            HostWarnings.printOnce("note: this bundle runs the files in \(folder), which its line \"files\" names")
        }
        let differences: [String] = RunEnvironment.differences(from: record, for: file.scenario)
        guard !differences.isEmpty else { return }
        let headline = "warning: the run may differ from that of this bundle, because its environment does:"
        HostWarnings.printOnce(([headline] + differences).joined(separator: "\n  "))
    }

    /// No list of dependencies is complete, so the run itself is compared too.
    package func didReplay(_ file: ScenarioFile, _ report: Report) {
        let isShrunk = FileManager.default.fileExists(atPath: "\(file.folder)/shrunk.mesh")
        guard URL(fileURLWithPath: file.path).lastPathComponent == (isShrunk ? "shrunk.mesh" : "scenario.mesh"),
            let record = RunEnvironment.record(in: file.folder), record["seed"]?.literal == "\(report.seed)",
            record["digest"]?.string != report.digest.description
        else { return }
        HostWarnings.printOnce(
            "warning: this run differs from the one in the bundle's trace.jsonl, so it may not show that failure")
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
        guard let cluster = (run as? BasicRun<ProcessSubject>)?.dialect.cluster else { return record }
        cluster.complete(&record, for: run.report.violation?.property)
        record.writeOtherFiles = { [scenario = run.scenario, inputs = cluster.inputs, report = run.report] in
            try RunEnvironment(of: scenario, inputs: inputs).write(into: $0, report: report)
        }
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

extension ScenarioFile {
    fileprivate var folder: String {
        URL(fileURLWithPath: path).resolvingSymlinksInPath().deletingLastPathComponent().path
    }
}
