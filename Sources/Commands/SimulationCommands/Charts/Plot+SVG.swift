import Foundation

extension Plot {
    /// The plot as an SVG file without external resources.
    var svg: String { SVGWriter(self).text }
}

private struct SVGWriter {
    private static let chartHeight = 250.0
    private static let margin = (left: 62.0, top: 34.0, right: 16.0, bottom: 44.0)
    private static let legendRow = 19.0
    /// The mean width of a character in a 12-pixel sans-serif font.
    private static let characterWidth = 6.4

    private let plot: Plot
    private var body = ""
    private let columns: Int

    init(_ plot: Plot) {
        self.plot = plot
        self.columns = plot.panels.count > 1 ? 2 : 1
    }

    var text: String {
        var writer = self
        return writer.write()
    }

    private mutating func write() -> String {
        let header = 58.0
        let legends = plot.panels.map { legendRows($0) }
        var top = header
        for row in stride(from: 0, to: plot.panels.count, by: columns) {
            let inRow = row..<min(row + columns, plot.panels.count)
            for (column, index) in inRow.enumerated() {
                draw(plot.panels[index], legends[index], left: Double(column) * plot.panelWidth, top: top)
            }
            let rows = inRow.map { legends[$0].count }.max() ?? 0
            top += Self.margin.top + Self.chartHeight + Self.margin.bottom + Double(rows) * Self.legendRow + 14
        }
        let width = plot.panelWidth * Double(columns)
        for line in plot.notes.flatMap({ Self.lines(of: $0, columns: Int((width - 32) / Self.characterWidth)) }) {
            add("text", "note", ["x": 16, "y": top + 6], line)
            top += Self.legendRow
        }
        let size = "\(number(width)) \(number(top))"
        return """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 \(size)" width="\(number(width))" \
            height="\(number(top))" role="img" aria-labelledby="title summary">
            <title id="title">\(escaped(plot.title))</title>
            <desc id="summary">\(escaped(plot.summary))</desc>
            <style>
            \(Self.style)
            </style>
            <rect class="paper" width="100%" height="100%"/>
            <text class="head" x="16" y="26">\(escaped(plot.title))</text>
            <text class="note" x="16" y="46">\(escaped(plot.summary))</text>
            \(body)</svg>

            """
    }

    private static func lines(of text: String, columns: Int) -> [String] {
        var lines: [String] = []
        for word in text.split(separator: " ") {
            if let last = lines.last, last.count + word.count < columns {
                lines[lines.count - 1] += " " + word
            } else {
                lines.append(String(word))
            }
        }
        return lines
    }

    // MARK: Panels

    private mutating func draw(_ panel: Plot.Panel, _ legend: [[LegendEntry]], left: Double, top: Double) {
        let frame = Frame(
            left: left + Self.margin.left, top: top + Self.margin.top,
            width: plot.panelWidth - Self.margin.left - Self.margin.right, height: Self.chartHeight,
            x: panel.xScale, y: panel.yScale)
        body += "<g>\n"
        add("text", "panel", ["x": left + 16, "y": top + 20], panel.title)
        for period in panel.periods {
            let (start, end) = (frame.left(period.start), frame.left(period.end))
            body += "<rect fill=\"#d4a72c\" fill-opacity=\".22\" x=\"\(number(start))\" y=\"\(number(frame.top))\" "
            body += "width=\"\(number(max(end - start, 1)))\" height=\"\(number(frame.height))\">"
            body += "<title>\(escaped(period.name))</title></rect>\n"
        }
        drawAxes(panel, frame)
        // Draw the formulas first, underneath the measured curves.
        let styles = Double(Set(panel.curves.map { $0.style }).count)
        let curves = panel.drawable
        for curve in curves where !curve.kind.hasMarkers { draw(curve, frame, offset: 0) }
        // Markers with the same value on the horizontal axis are drawn side by side.
        for curve in curves where curve.kind.hasMarkers {
            draw(curve, frame, offset: (Double(curve.style) - (styles - 1) / 2) * 4)
        }
        drawLegend(legend, left: frame.left, top: frame.bottom + Self.margin.bottom)
        body += "</g>\n"
    }

    private mutating func drawAxes(_ panel: Plot.Panel, _ frame: Frame) {
        for tick in frame.y.ticks {
            let y = frame.top(tick)
            line("grid", frame.left, y, frame.right, y)
            add("text", "tick end", ["x": frame.left - 7, "y": y + 4], frame.y.label(tick))
        }
        for tick in frame.x.ticks {
            let x = frame.left(tick)
            line("grid", x, frame.top, x, frame.bottom)
            add("text", "tick middle", ["x": x, "y": frame.bottom + 17], frame.x.label(tick))
        }
        line("axis", frame.left, frame.bottom, frame.right, frame.bottom)
        line("axis", frame.left, frame.top, frame.left, frame.bottom)
        add("text", "label middle", ["x": frame.left + frame.width / 2, "y": frame.bottom + 35], panel.x.label)
        let x = frame.left - 48
        let y = frame.top + frame.height / 2
        body += "<text class=\"label middle\" transform=\"translate(\(number(x)) \(number(y))) rotate(-90)\">"
        body += "\(escaped(panel.y.label))</text>\n"
    }

    private mutating func draw(_ curve: Plot.Curve, _ frame: Frame, offset: Double) {
        let positions = curve.points.map {
            (x: frame.left($0.x) + offset, y: frame.top($0.y), top: $0.top.map { frame.top($0) })
        }
        let style = Self.colourClass(curve)
        let kind = Self.lineClass(curve.kind)
        body += "<g><title>\(escaped(curve.name))</title>\n"
        if positions.count > 1, curve.kind != .scattered {
            let path = positions.map { "\(number($0.x)),\(number($0.y))" }.joined(separator: " ")
            body += "<polyline class=\"\(kind) \(style)\" points=\"\(path)\"/>\n"
        }
        if curve.kind.hasMarkers {
            for position in positions {
                if let top = position.top, top < position.y - 1 {
                    line("whisker \(style)", position.x, position.y, position.x, top)
                }
                marker(curve.style, style, position.x, position.y)
            }
        } else if positions.count == 1 {
            line("\(kind) \(style)", positions[0].x - 14, positions[0].y, positions[0].x + 14, positions[0].y)
        }
        body += "</g>\n"
    }

    private static func colourClass(_ curve: Plot.Curve) -> String {
        "c\((curve.colour ?? curve.style) % colours.count)"
    }

    private static func lineClass(_ kind: Plot.Kind) -> String {
        switch kind {
        case .measured, .scattered: "curve"
        case .theory: "theory"
        case .expectation: "theory dotted"
        }
    }

    /// Draws the style's marker: filled or hollow circle, square, triangle, diamond, cross or plus.
    private mutating func marker(_ style: Int, _ colour: String, _ x: Double, _ y: Double) {
        let (a, b) = (number(x), number(y))
        func path(_ steps: String, _ kind: String = "mark") -> String {
            "<path class=\"\(kind) \(colour)\" d=\"M\(a) \(b)\(steps)\"/>\n"
        }
        switch style % 7 {
        case 0: body += "<circle class=\"mark \(colour)\" cx=\"\(a)\" cy=\"\(b)\" r=\"4\"/>\n"
        case 1: body += path("m-4 -4h8v8h-8z", "hollow")
        case 2: body += path("m0 -5l4.6 8.5h-9.2z")
        case 3: body += path("m0 -5.5l5.5 5.5l-5.5 5.5l-5.5 -5.5z", "hollow")
        case 4: body += path("m-4 -4l8 8m0 -8l-8 8", "hollow")
        case 5: body += path("m0 -5v10m-5 -5h10", "hollow")
        default: body += "<circle class=\"hollow \(colour)\" cx=\"\(a)\" cy=\"\(b)\" r=\"4\"/>\n"
        }
    }

    // MARK: Legend

    private struct LegendEntry {
        var name: String
        /// The style of a measured curve; `nil` for a predicted one.
        var style: Int?
        var kind: Plot.Kind
        var colour: String = "plain"
        var width: Double { Double(name.count) * SVGWriter.characterWidth + 52 }
    }

    /// Wraps a panel's legend into rows, with an entry per measured curve and one per kind of prediction.
    private func legendRows(_ panel: Plot.Panel) -> [[LegendEntry]] {
        var entries: [LegendEntry] = []
        let curves = panel.drawable
        for curve in curves where curve.kind.hasMarkers {
            entries.append(
                LegendEntry(name: curve.name, style: curve.style, kind: curve.kind, colour: Self.colourClass(curve)))
        }
        for kind in [Plot.Kind.theory, .expectation] {
            guard let first = curves.first(where: { $0.kind == kind }) else { continue }
            entries.append(LegendEntry(name: first.name, style: nil, kind: kind))
        }
        var rows: [[LegendEntry]] = []
        var room = 0.0
        for entry in entries {
            if rows.isEmpty || entry.width > room {
                rows.append([])
                room = plot.panelWidth - Self.margin.left
            }
            rows[rows.count - 1].append(entry)
            room -= entry.width
        }
        return rows
    }

    private mutating func drawLegend(_ rows: [[LegendEntry]], left: Double, top: Double) {
        for (index, row) in rows.enumerated() {
            let y = top + 12 + Double(index) * Self.legendRow
            var x = left
            for entry in row {
                if let style = entry.style {
                    if entry.kind == .measured { line("curve \(entry.colour)", x, y, x + 28, y) }
                    marker(style, entry.colour, x + 14, y)
                } else {
                    line("\(Self.lineClass(entry.kind)) plain", x, y, x + 28, y)
                }
                add("text", "tick", ["x": x + 34, "y": y + 4], entry.name)
                x += entry.width
            }
        }
    }

    // MARK: Elements

    private mutating func line(_ kind: String, _ x1: Double, _ y1: Double, _ x2: Double, _ y2: Double) {
        body += "<line class=\"\(kind)\" x1=\"\(number(x1))\" y1=\"\(number(y1))\" "
        body += "x2=\"\(number(x2))\" y2=\"\(number(y2))\"/>\n"
    }

    private mutating func add(
        _ element: String, _ kind: String, _ positions: KeyValuePairs<String, Double>, _ text: String
    ) {
        let attributes = positions.map { " \($0.key)=\"\(number($0.value))\"" }.joined()
        body += "<\(element) class=\"\(kind)\"\(attributes)>\(escaped(text))</\(element)>\n"
    }

    private func number(_ value: Double) -> String { SVGText.number(value) }

    private func escaped(_ text: String) -> String { SVGText.escaped(text) }

    /// Maps values to coordinates inside a panel.
    private struct Frame {
        var left: Double
        var top: Double
        var width: Double
        var height: Double
        var x: Scale
        var y: Scale
        var right: Double { left + width }
        var bottom: Double { top + height }
        func left(_ value: Double) -> Double { left + 12 + x.position(value) * (width - 24) }
        func top(_ value: Double) -> Double { bottom - y.position(value) * (height - 8) }
    }
}

// MARK: - Style

extension SVGWriter {
    /// The colourblind-safe palette of Okabe and Ito, for light and dark backgrounds.
    fileprivate static let colours: [(light: String, dark: String)] = [
        ("#0072b2", "#56b4e9"), ("#b34700", "#ff9a52"), ("#007a55", "#2fd6a3"), ("#a3447f", "#e59ac6"),
        ("#5b5b00", "#e6df54"), ("#444444", "#c9c9c9"),
    ]

    fileprivate static var style: String {
        var text = """
            .paper{fill:#ffffff}
            text{font:12px "DejaVu Sans","Segoe UI",Helvetica,Arial,sans-serif;fill:#1f2328}
            .head{font-size:17px;font-weight:bold}.panel{font-size:13px;font-weight:bold}
            .note,.label{fill:#59636e}.tick{font-size:11px}
            .middle{text-anchor:middle}.end{text-anchor:end}
            .grid{stroke:#dde1e6;stroke-width:1}.axis{stroke:#59636e;stroke-width:1}
            .curve{fill:none;stroke-width:1.8}.whisker{stroke-width:1;stroke-opacity:.7}
            .theory{fill:none;stroke-width:1.5;stroke-dasharray:6 4}.dotted{stroke-dasharray:1.5 3}
            .plain{stroke:#59636e}
            .hollow{stroke-width:1.6;fill:#ffffff}

            """
        for (index, colour) in colours.enumerated() { text += rules(index, colour.light) }
        text += "@media (prefers-color-scheme:dark){\n"
        text += ".paper{fill:#0d1117}text{fill:#e6edf3}.note,.label{fill:#9198a1}.grid{stroke:#2a313c}\n"
        text += ".axis,.plain{stroke:#9198a1}.hollow{fill:#0d1117}\n"
        for (index, colour) in colours.enumerated() { text += rules(index, colour.dark) }
        return text + "}"
    }

    private static func rules(_ index: Int, _ colour: String) -> String {
        ".c\(index){stroke:\(colour)}.mark.c\(index){fill:\(colour)}\n"
    }
}
