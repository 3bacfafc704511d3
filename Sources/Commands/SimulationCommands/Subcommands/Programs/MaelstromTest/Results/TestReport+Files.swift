import HistoryCheckers
import MeshCore
import MeshPages
import ExternalPrograms
import Scenarios

extension TestReport {
    /// Writes the history, the results, the plots, the diagram, and a page that leads to all of them.
    func write(to folder: ResultFolder) throws {
        let test = result.test
        try folder.write(outcome.history.history.edn(), to: "history.edn")
        try folder.write(Array(edn.utf8), to: "results.edn")
        try folder.write(test.scenario.text, to: "scenario.mesh")
        var links = ["history.edn", "results.edn", "scenario.mesh"]
        if test.options.out != nil {
            let file = try folder.open("history.jsonl")
            for operation in outcome.history.operations { file.append(RequestLog.line(operation)) }
            links += ["history.jsonl", "messages.jsonl"]
        }
        try folder.finish()
        do { try test.moveFiles(to: folder.path + "/node-files") } catch {
            Terminal.error("note: not all files of the nodes were saved: \(Files.reason(error))")
        }
        var pictures = TestPlots(test, outcome).plots.map { (name: $0.name, svg: $0.plot.svg) }
        if let anomaly = outcome.report?.anomalies.first(where: { !$0.cycle.isEmpty }) {
            pictures.insert(("cycle.svg", outcome.history.history.cycleSVG(anomaly)), at: 0)
        }
        for picture in pictures { try folder.write(Array(picture.svg.utf8), to: picture.name) }
        if try drawMessages(in: folder) { links.append("run.html") }
        links += test.options.nodes.map { "node-logs/\($0).log" }
        try folder.write(Array(page(links, pictures.map(\.name)).utf8), to: "index.html")
    }

    /// Renders the trace as `run.html`, and returns whether there was one.
    private func drawMessages(in folder: ResultFolder) throws -> Bool {
        let (path, test) = (folder.path + "/trace.jsonl", result.test)
        guard test.options.hasNumberedNodes, case let trace = try Files.bytes(path), !trace.isEmpty else {
            return false
        }
        var title = "mesh test \(test.options.workload)"
        if test.log.isTraceCut { title += ": the first \(MessageLog.shortTraceLimit) events; --out keeps all" }
        let graph = try Traces.graph(of: trace, path, from: nil, to: nil)
        try folder.write(ViewPage(graph, title: title).bytes, to: "run.html")
        return true
    }

    private func page(_ links: [String], _ pictures: [String]) -> String {
        let report = SVGText.escaped(lines(hasColours: false).joined(separator: "\n"), keepsLines: true)
        return """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="color-scheme" content="light dark">
            <title>mesh test \(result.test.options.workload)</title>
            <style>body{font-family:sans-serif;margin:2em}pre{white-space:pre-wrap}img{max-width:100%}</style>
            <pre>\(report)</pre>
            <p>\(links.map { "<a href=\"\($0)\">\($0)</a>" }.joined(separator: " &middot; "))</p>
            \(pictures.map { "<p><img src=\"\($0)\" alt=\"\($0)\"></p>" }.joined(separator: "\n"))
            </html>

            """
    }
}
