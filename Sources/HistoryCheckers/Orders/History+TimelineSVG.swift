import MeshCore

extension History {
    /// Draws the operations of an anomaly as bars from invocation to completion, as a self-contained SVG image.
    ///
    /// The horizontal axis shows the order of the events, not their times.
    package func timelineSVG(_ anomaly: Anomaly) -> String {
        let shown = anomaly.operations.suffix(24)
        let ends = shown.flatMap { [records[$0].invoked, records[$0].completed] }.filter { $0 != .max }.sorted()
        let (margin, top, rowHeight, unit) = (16, 56, 40, 28)
        func x(_ position: Int) -> Int { margin + unit * (ends.firstIndex(of: position) ?? ends.count) }
        var (body, width) = ("", x(.max))
        func write(_ text: String, x: Int, y: Int, _ attributes: String = "") {
            width = Swift.max(width, x + Self.pixelWidth(of: text))
            body += "<text x=\"\(x)\" y=\"\(y)\"\(attributes)>\(Self.escapedForXML(text))</text>\n"
        }
        write("\(anomaly.name): \(anomaly.summary)", x: margin, y: 30, " font-weight=\"bold\"")
        for (row, index) in shown.enumerated() {
            let (record, y) = (records[index], top + row * rowHeight)
            let color = row == shown.count - 1 ? "#b3261e" : "#1a56b8"
            write(describe(index), x: x(record.invoked), y: y + 12)
            body += "<path d=\"M\(x(record.invoked)) \(y + 22) H\(x(record.completed))\" stroke=\"\(color)\" "
            body += "stroke-width=\"8\"\(record.outcome == .info ? " stroke-dasharray=\"6\"" : "")/>\n"
        }
        return Self.svg(body, width: width + margin, height: top + shown.count * rowHeight + 8)
    }
}
