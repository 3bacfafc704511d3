package import MeshCore
package import Scenarios

/// A self-contained HTML page that displays a run.
package struct ViewPage {
    /// The maximum number of events on a page; a longer run is shown from its last events.
    package static let eventLimit: UInt64 = 200_000

    package private(set) var bytes: [UInt8]
    package private(set) var events: UInt64

    /// Executes and renders a run that has not started, optionally beginning at a virtual time.
    ///
    /// - Parameter epilogue: Returns further lines of the diagram, given the run at the end of the page.
    package init<Tested: Subject>(
        _ fresh: BasicRun<Tested>, from: Instant? = nil, epilogue: (BasicRun<Tested>) -> [UInt8] = { _ in [] }
    ) {
        var run = fresh
        if let from { _ = run.advance(to: from) }
        var before = run.eventCount
        run.beginDiagram()
        if !run.advance(events: Self.eventLimit), from == nil {
            // Too many events for one page: finish the run to count them, then replay it and record only the tail.
            var whole = fresh
            _ = whole.advance()
            run = fresh
            before = whole.eventCount - Self.eventLimit
            _ = run.advance(events: before)
            run.beginDiagram()
            _ = run.advance()
        }
        bytes = Self.page(run.takeDiagram() + epilogue(run))
        events = run.eventCount - before
    }

    /// Renders a trace that was read from a file.
    package init(_ graph: Exports.TraceGraph, title: String) {
        events = UInt64(graph.events.filter { if case .step = $0.record.content { true } else { false } }.count)
        bytes = Self.page(Diagram.text(graph.diagram(title: title)))
    }

    /// Renders the records of a diagram that has this many events.
    package init(_ records: [Diagram.Record], events: UInt64) {
        self.events = events
        bytes = Self.page(Diagram.text(records))
    }

    private static func page(_ diagram: [UInt8]) -> [UInt8] {
        var page: [UInt8] = []
        let parts = [
            "/* style */": Array((PageFiles.text("diagram/diagram.css") + PageFiles.text("view/view.css")).utf8),
            "/* run */": diagram,
            "/* script */": Array(PageFiles.script("view/view.js").utf8),
        ]
        for line in PageFiles.text("view/view.html").split(separator: "\n") {
            page += parts[String(line)] ?? Array(line.utf8)
            page.append(10)
        }
        return page
    }
}
