import Foundation

/// Formats tables and the numbers in them.
enum TableFormat {
    static func fixed(_ value: Double, _ digits: Int) -> String { String(format: "%.\(digits)f", value) }

    /// Formats a number with about three significant digits and thousands separators; `-` for `nil`.
    static func short(_ value: Double?) -> String {
        guard let value else { return "-" }
        let magnitude = abs(value)
        if magnitude >= 1_000 { return Units.grouped(UInt64(value.rounded())) }
        return fixed(value, magnitude >= 100 ? 0 : (magnitude >= 10 ? 1 : 2))
    }

    /// Formats a number without separators, for files; empty for `nil`.
    static func plain(_ value: Double?, _ digits: Int = 4) -> String {
        guard let value else { return "" }
        var text = fixed(value, digits)
        while text.hasSuffix("0") { text.removeLast() }
        if text.hasSuffix(".") { text.removeLast() }
        return text == "-0" ? "0" : text
    }

    /// Quotes a CSV field if necessary (RFC 4180).
    static func quoted(_ text: String) -> String {
        guard text.contains(where: { $0 == "," || $0 == "\"" || $0.isNewline }) else { return text }
        return "\"" + text.replacing("\"", with: "\"\"") + "\""
    }

    /// Lays out a table in aligned columns; the first `left` columns are left-aligned.
    static func table(_ headers: [String], _ rows: [[String]], left: Int = 0, indent: Int = 2) -> String {
        let widths = headers.indices.map { column in ([headers] + rows).map { $0[column].count }.max() ?? 0 }
        var text = ""
        for (index, row) in ([headers] + rows).enumerated() {
            let cells = row.indices.map { column in
                let space = String(repeating: " ", count: widths[column] - row[column].count)
                return column < left ? row[column] + space : space + row[column]
            }
            var line = String(repeating: " ", count: indent) + cells.joined(separator: "  ")
            while line.hasSuffix(" ") { line.removeLast() }
            text += (index == 0 ? Terminal.bold(line) : line) + "\n"
        }
        return text
    }
}
