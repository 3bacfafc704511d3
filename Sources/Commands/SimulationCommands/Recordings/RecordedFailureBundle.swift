import Foundation
import MeshCore
import MeshPages
import Scenarios
import Simulator

/// A failure bundle for a property that recorded nodes broke, with the same layout as those of `mesh fuzz`.
///
/// Its files contain real values, so they are private to their owner.
struct RecordedFailureBundle {
    let folder: String
    let recorded: Recordings.Cluster
    let until: Instant?
    /// The report on the recorded incarnations, with short node names.
    let report: Report

    /// Writes the bundle's files, and leaves other files in the folder alone.
    ///
    /// - Throws: `UsageError` when one cannot be written.
    func write() throws {
        try copyRecordings()
        try Files.replace(path("report.txt"), with: Array(text.utf8), isPrivate: true)
        try Files.replace(path("trace.jsonl"), with: trace, isPrivate: true)
        try Files.replace(path("run.html"), with: ViewPage(recorded.cluster.run(until: until)).bytes, isPrivate: true)
    }

    private func path(_ name: String) -> String { folder.hasSuffix("/") ? folder + name : "\(folder)/\(name)" }

    private func copy(_ member: Recordings.Member) -> String { path("\(member.name)\(Recordings.suffix)") }

    /// Copies the recordings, reading all of them before writing any, because the originals may be in this folder.
    func copyRecordings() throws {
        try Files.makeFolder(folder)
        let copies = try recorded.members.map { (path: copy($0), bytes: try $0.bytes ?? Files.bytes($0.path)) }
        for (path, bytes) in copies { try Files.replace(path, with: bytes, isPrivate: true) }
    }

    /// The command that reproduces the failure.
    var command: String { Recordings.command(recorded.members.map { copy($0) }, until: until) }

    private var text: String {
        var text = "\(report.violation?.property.description ?? "a property")\n\n"
        text += FailureText.explanation(of: report)
        text += "\nRecorded since \(recorded.date). "
        text += "Digest \(report.digest), \(report.events) inputs, ended at \(report.end).\n"
        for note in recorded.notes { text += "\(note)\n" }
        for member in recorded.members { text += "\(member.sentence)\n" }
        text += "Reproduce: \(command)\n\n"
        return text + FailureText.lastEvents(of: recorded.cluster.run(trace: .jsonLines, until: until), report)
    }

    /// The trace of the steps that the page shows.
    private var trace: [UInt8] {
        var run = recorded.cluster.run(trace: .jsonLines, until: until)
        let first = report.events - min(report.events, ViewPage.eventLimit)
        while run.eventCount < first, !run.advance(events: min(20_000, first - run.eventCount)) { _ = run.takeTrace() }
        _ = run.takeTrace()
        _ = run.advance()
        return run.shortNames.short(run.takeTrace())
    }
}
