import Foundation
import MeshCore
import Scenarios
import Simulator

extension StaticDiagram {
    /// The diagram as an SVG file without external resources.
    var svg: String { StaticDiagramWriter(self).text }
}

/// Draws a static diagram like that of `mesh view`: time runs to the right, with one line per node.
private struct StaticDiagramWriter {
    private static let (width, left, right) = (980.0, 74.0, 22.0)
    /// The maximum number of nodes drawn.
    private static let nodeLimit = 12
    /// The maximum number of messages for which labels are drawn.
    private static let labelLimit = 60

    private let diagram: StaticDiagram
    private let nodes: [NodeID]
    private let rowHeight: Double
    private let axis: TimeAxis
    private let top: Double
    private var body = ""

    init(_ diagram: StaticDiagram) {
        self.diagram = diagram
        nodes = Self.nodes(of: diagram)
        rowHeight = nodes.count > 4 ? 62 : 92
        let evidence = diagram.violation?.evidence.map { $0.time } ?? []
        let spans = diagram.spans.flatMap { [$0.start, $0.end ?? diagram.end] }
        let moments = diagram.arrows.flatMap { [$0.sent, $0.end ?? diagram.end] } + evidence + spans
        axis = TimeAxis(
            moments.filter { $0 >= diagram.start && $0 <= diagram.end } + [diagram.start, diagram.end],
            width: Self.width - Self.left - Self.right)
        top = 88 + Double(diagram.faults.filter { ($0.end ?? diagram.end) > diagram.start }.count) * 18
    }

    /// Chooses the nodes to draw: those in the evidence, then those with the most messages.
    private static func nodes(of diagram: StaticDiagram) -> [NodeID] {
        var counts: [NodeID: Int] = [:]
        for arrow in diagram.arrows {
            counts[arrow.from, default: 0] += 1
            counts[arrow.to, default: 0] += 1
        }
        for evidence in diagram.violation?.evidence ?? [] { counts[evidence.node, default: 0] += 1_000_000 }
        let all = (0..<diagram.nodeCount).map { NodeID(UInt64($0 + 1)) }
        let busiest = all.sorted { (counts[$0] ?? 0, $1) > (counts[$1] ?? 0, $0) }
        return busiest.prefix(nodeLimit).sorted()
    }

    private func x(_ time: Instant) -> Double { Self.left + axis.position(min(max(time, diagram.start), diagram.end)) }

    private func y(_ node: NodeID) -> Double? {
        nodes.firstIndex(of: node).map { top + (Double($0) + 0.5) * rowHeight }
    }

    private var bottom: Double { top + Double(nodes.count) * rowHeight }

    var text: String {
        var writer = self
        writer.drawFolds()
        writer.drawFaults()
        writer.drawNodes()
        for arrow in diagram.arrows + diagram.copies { writer.draw(arrow) }
        if diagram.arrows.count <= Self.labelLimit { writer.drawLabels() }
        writer.drawEvidence()
        return writer.finished
    }

    private var finished: String {
        let evidence = diagram.violation.map { Double($0.evidence.count) * 18 + 30 } ?? 0
        let height = bottom + 16 + evidence
        let size = "\(SVGText.number(Self.width)) \(SVGText.number(height))"
        let hidden = diagram.nodeCount - nodes.count
        var note = diagram.seed.map { "seed \($0), " } ?? ""
        note += "\(Units.rounded(diagram.start - .zero)) to "
        note += "\(Units.rounded(diagram.end - .zero)) of virtual time"
        if hidden > 0 { note += "; \(hidden) other nodes not shown" }
        return """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 \(size)" width="\(SVGText.number(Self.width))" \
            height="\(SVGText.number(height))" role="img" aria-labelledby="title summary">
            <title id="title">\(SVGText.escaped(diagram.title))</title>
            <desc id="summary">\(SVGText.escaped(note))</desc>
            <style>
            \(Self.style)
            </style>
            <rect class="paper" width="100%" height="100%"/>
            <text class="head" x="16" y="26">\(SVGText.escaped(diagram.title))</text>
            <text class="note" x="16" y="46">\(SVGText.escaped(note))</text>
            \(body)</svg>

            """
    }

    // MARK: Background

    private mutating func drawFolds() {
        var free = 0.0
        for fold in axis.folds {
            let (left, right) = (Self.left + fold.left, Self.left + fold.right)
            rectangle("fold", left, 58, right - left, bottom - 58)
            guard left > free else { continue }
            text("small middle", (left + right) / 2, 72, Units.rounded(fold.length))
            free = left + 30
        }
    }

    private mutating func drawFaults() {
        var line = 0.0
        for fault in diagram.faults where (fault.end ?? diagram.end) > diagram.start {
            let (left, right) = (x(fault.start), x(fault.end ?? diagram.end))
            let y = 80 + line * 18
            rectangle("fault", left, y, max(right - left, 2), 14)
            let hasRoom = left < Self.width / 2
            text("small faulty\(hasRoom ? "" : " end")", hasRoom ? left + 5 : right - 5, y + 11, fault.text)
            line += 1
        }
    }

    private mutating func drawNodes() {
        for node in nodes {
            guard let y = y(node) else { continue }
            text("name", 16, y + 4, node.description)
            var free = x(diagram.start)
            let gone = diagram.spans.filter { $0.node == node && ($0.kind == .down || $0.kind == .paused) }
            for span in gone {
                line("life", free, y, x(span.start), y)
                free = x(span.end ?? diagram.end)
                if span.kind == .paused { line("life paused", x(span.start), y, free, y) }
                if span.kind == .down, span.start >= diagram.start {
                    let (a, b) = (SVGText.number(x(span.start)), SVGText.number(y))
                    body += "<path class=\"crash\" d=\"M\(a) \(b)m-5 -5l10 10m0 -10l-10 10\"/>\n"
                }
            }
            line("life", free, y, x(diagram.end), y)
            for span in diagram.spans where span.node == node && (span.kind == .leader || span.kind == .candidate) {
                let (left, right) = (x(span.start), x(span.end ?? diagram.end))
                guard right > left else { continue }
                rectangle(span.kind.rawValue, left, y - 3.5, right - left, 7)
                if span.kind == .leader, right - left > 50 { text("small leading", left + 4, y - 9, span.label) }
            }
        }
    }

    // MARK: Messages and evidence

    private mutating func draw(_ arrow: StaticDiagram.Arrow) {
        guard let from = y(arrow.from), var to = y(arrow.to), arrow.from != arrow.to else { return }
        let start = x(arrow.sent)
        var end = x(arrow.end ?? diagram.end)
        if arrow.kind == .lost { (end, to) = (start + min(max((end - start) / 2, 6), 30), (from + to) / 2) }
        body += "<g><title>\(arrow.from) to \(arrow.to): \(SVGText.escaped(arrow.text))</title>\n"
        line("arrow \(arrow.kind.rawValue)", start, from, end, to)
        let (x, y) = (SVGText.number(end), SVGText.number(to))
        if arrow.kind == .lost {
            body += "<path class=\"arrow lost\" d=\"M\(x) \(y)m-3 -3l6 6m0 -6l-6 6\"/>\n"
        } else if arrow.end != nil {
            let angle = SVGText.number(atan2(to - from, end - start) * 180 / .pi)
            body += "<path class=\"tip \(arrow.kind.rawValue)\" d=\"M0 0l-7 -2.6v5.2z\" "
            body += "transform=\"translate(\(x) \(y)) rotate(\(angle))\"/>\n"
        }
        body += "</g>\n"
    }

    /// Labels arrows with the kinds of their messages where there is room.
    private mutating func drawLabels() {
        var taken: [(x: Double, y: Double)] = []
        for arrow in diagram.arrows where arrow.kind != .lost {
            guard let from = y(arrow.from), let to = y(arrow.to), arrow.from != arrow.to else { continue }
            let (start, end) = (x(arrow.sent), x(arrow.end ?? diagram.end))
            let middle = (x: (start + end) / 2, y: (from + to) / 2)
            guard !taken.contains(where: { abs($0.x - middle.x) < 16 && abs($0.y - middle.y) < 60 }) else { continue }
            let words = arrow.text.split(separator: " ")
            guard words.count > 1, hypot(end - start, to - from) > Double(words[1].count) * 6.4 + 14 else { continue }
            taken.append(middle)
            let angle = SVGText.number(atan2(to - from, end - start) * 180 / .pi)
            let position = "\(SVGText.number(middle.x)) \(SVGText.number(middle.y))"
            body += "<text class=\"small middle word\" transform=\"translate(\(position)) rotate(\(angle))\" y=\"-4\">"
            body += "\(SVGText.escaped(String(words[1])))</text>\n"
        }
    }

    private mutating func drawEvidence() {
        guard let violation = diagram.violation else { return }
        text("broken", 16, bottom + 26, "\(violation.property): \(violation.text)")
        for (index, evidence) in violation.evidence.enumerated() {
            let name = evidence.node.rawValue == 0 ? "" : "\(evidence.node) "
            text("small", 40, bottom + 46 + Double(index) * 18, "\(name)\(evidence.text), at \(evidence.time)")
            number(index + 1, 24, bottom + 42 + Double(index) * 18)
            guard evidence.time >= diagram.start, evidence.time <= diagram.end, let y = y(evidence.node) else {
                continue
            }
            number(index + 1, x(evidence.time), y)
        }
    }

    private mutating func number(_ number: Int, _ x: Double, _ y: Double) {
        body += "<circle class=\"proof\" cx=\"\(SVGText.number(x))\" cy=\"\(SVGText.number(y))\" r=\"8\"/>\n"
        text("small middle inverse", x, y + 4, "\(number)")
    }

    // MARK: Elements

    private mutating func line(_ kind: String, _ x1: Double, _ y1: Double, _ x2: Double, _ y2: Double) {
        body += "<line class=\"\(kind)\" x1=\"\(SVGText.number(x1))\" y1=\"\(SVGText.number(y1))\" "
        body += "x2=\"\(SVGText.number(x2))\" y2=\"\(SVGText.number(y2))\"/>\n"
    }

    private mutating func rectangle(_ kind: String, _ x: Double, _ y: Double, _ width: Double, _ height: Double) {
        body += "<rect class=\"\(kind)\" x=\"\(SVGText.number(x))\" y=\"\(SVGText.number(y))\" "
        body += "width=\"\(SVGText.number(width))\" height=\"\(SVGText.number(height))\"/>\n"
    }

    private mutating func text(_ kind: String, _ x: Double, _ y: Double, _ text: String) {
        body += "<text class=\"\(kind)\" x=\"\(SVGText.number(x))\" y=\"\(SVGText.number(y))\">"
        body += "\(SVGText.escaped(text))</text>\n"
    }

    /// The diagram's style sheet, for light and dark backgrounds.
    private static let style = """
        .paper{fill:#ffffff}
        text{font:12px "DejaVu Sans","Segoe UI",Helvetica,Arial,sans-serif;fill:#1f2328}
        .head{font-size:17px;font-weight:bold}.name{font-size:13px}.note,.word{fill:#59636e}
        .small{font-size:11px}.middle{text-anchor:middle}.end{text-anchor:end}
        .fold{fill:#f6f7f9}.fault{fill:#b37700;fill-opacity:.14}.faulty{fill:#7a4d00}
        .life{stroke:#9aa4af;stroke-width:1.5}.paused{stroke-dasharray:2 5}
        .leader{fill:#0072b2}.leading{fill:#0072b2}.candidate{fill:none;stroke:#b34700;stroke-width:1.5}
        .crash{stroke:#1f2328;stroke-width:2;fill:none}
        .arrow{stroke:#7d8894;stroke-width:1;fill:none}.tip{fill:#7d8894}
        .arrow.lost{stroke:#b3261e}.arrow.late{stroke:#b34700;stroke-dasharray:9 4}.tip.late{fill:#b34700}
        .arrow.again{stroke:#007a55;stroke-dasharray:2 3}.tip.again{fill:#007a55}
        .arrow.damaged{stroke:#a3447f;stroke-dasharray:7 3 1.5 3}.tip.damaged{fill:#a3447f}
        .proof{fill:#b3261e}.broken{fill:#b3261e;font-weight:bold}.inverse{fill:#ffffff}
        @media (prefers-color-scheme:dark){
        .paper{fill:#0d1117}text{fill:#e6edf3}.note,.word{fill:#9198a1}.fold{fill:#131922}.faulty{fill:#e3b341}
        .life{stroke:#59636e}.leader,.leading{fill:#56b4e9}.candidate{stroke:#ff9a52}.crash{stroke:#e6edf3}
        .arrow{stroke:#8b95a1}.tip{fill:#8b95a1}.arrow.lost{stroke:#ff8a80}.proof,.broken{fill:#ff8a80}
        .arrow.late{stroke:#ff9a52}.tip.late{fill:#ff9a52}.inverse{fill:#0d1117}}
        """
}
