extension History {
    /// Draws the cycle of an anomaly that a check of this history reported, as a self-contained SVG image.
    ///
    /// The transactions stand one below the other, with the reason for each dependency between them.
    public func cycleSVG(_ anomaly: Anomaly) -> String {
        let edges = anomaly.cycle.prefix(24)
        let (left, top, boxHeight, rowHeight) = (64, 56, 52, 112)
        var body = ""
        var widest = 0
        func write(_ text: String, x: Int, y: Int, _ attributes: String = "") {
            widest = Swift.max(widest, x + Self.pixelWidth(of: text))
            body += "<text x=\"\(x)\" y=\"\(y)\"\(attributes)>\(Self.escapedForXML(text))</text>\n"
        }
        write("\(anomaly.name): \(anomaly.summary)", x: 16, y: 30, " font-weight=\"bold\"")
        for (index, edge) in edges.enumerated() {
            let (y, record) = (top + index * rowHeight, records[edge.from])
            let title =
                "T\(index + 1): " + (record.process == .null ? "" : "process \(values.label(record.process)), ")
                + lines(of: record) + (record.outcome == .ok ? "" : ", outcome unknown")
            let steps = values.text(record.outcome == .ok ? record.output : record.input, limit: 120)
            body +=
                "<rect x=\"\(left)\" y=\"\(y)\" width=\"\(8 * Swift.max(title.utf8.count, steps.utf8.count) + 24)\" "
            body += "height=\"\(boxHeight)\" rx=\"6\" fill=\"#f3f5f8\" stroke=\"#8a94a3\"/>\n"
            write(title, x: left + 12, y: y + 21, " font-weight=\"bold\"")
            write(steps, x: left + 12, y: y + 40)
            let color =
                edge.kind == "rw" ? "#b3261e" : edge.kind == "ww" ? "#1a56b8" : edge.kind == "wr" ? "#1b7038" : "#555"
            let isLast = index == edges.count - 1
            let (x, start, end) = (left + 28, y + boxHeight, y + rowHeight)
            let line = isLast ? "V\(start + 44) H24 V\(top + 26) H\(left - 9)" : "V\(end - 9)"
            let head = isLast ? "M\(left) \(top + 26) l-10 -5 v10 z" : "M\(x) \(end) l-5 -10 h10 z"
            let isCut = isLast && anomaly.cycle.count > edges.count
            body += "<path d=\"M\(x) \(start) \(line)\" fill=\"none\" stroke=\"\(color)\" stroke-width=\"2\""
            body += (isCut ? " stroke-dasharray=\"4\"" : "") + "/>\n<path d=\"\(head)\" fill=\"\(color)\"/>\n"
            let rest = isCut ? "; \(anomaly.cycle.count - edges.count) more dependencies lead back to T1" : ""
            write("\(edge.kind): \(edge.explanation)\(rest)", x: x + 14, y: start + 32, " fill=\"\(color)\"")
        }
        var height = top + edges.count * rowHeight + 8
        // The cycle may be one of several, each for some orders of the writes.
        if let condition = anomaly.details.first(where: { $0.utf8.starts(with: "if ".utf8) }) {
            write(condition, x: 16, y: height + 8)
            write("The report shows the cycles of the other orders.", x: 16, y: height + 28)
            height += 44
        }
        return Self.svg(body, width: widest + 32, height: height)
    }

    /// A complete image with a white background.
    static func svg(_ body: String, width: Int, height: Int) -> String {
        let size = "width=\"\(width)\" height=\"\(height)\""
        return "<svg xmlns=\"http://www.w3.org/2000/svg\" \(size) viewBox=\"0 0 \(width) \(height)\" "
            + "font-family=\"monospace\" font-size=\"13\">\n<rect \(size) fill=\"#fff\"/>\n\(body)</svg>\n"
    }

    /// No character of the monospaced font at 13 pixels is wider than 8, except East Asian ones.
    static func pixelWidth(of text: String) -> Int {
        text.unicodeScalars.reduce(0) { $0 + ($1.value < 0x2e80 ? 8 : 14) }
    }

    static func escapedForXML(_ text: String) -> String {
        var escaped = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": escaped += "&amp;"
            case "<": escaped += "&lt;"
            case ">": escaped += "&gt;"
            case "\0"..<" ", "\u{fffe}", "\u{ffff}": escaped += "\u{fffd}"
            case _: escaped.unicodeScalars.append(scalar)
            }
        }
        return escaped
    }
}
