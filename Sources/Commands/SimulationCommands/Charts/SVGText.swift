/// Formats numbers and strings for SVG files.
enum SVGText {
    /// A coordinate, rounded to a tenth of a pixel.
    static func number(_ value: Double) -> String { TableFormat.plain(value, 1) }

    /// Escapes a string for XML.
    ///
    /// - Parameter keepsLines: Whether newlines and tabs are kept rather than replaced with spaces.
    static func escaped(_ text: String, keepsLines: Bool = false) -> String {
        var escaped = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": escaped += "&amp;"
            case "<": escaped += "&lt;"
            case ">": escaped += "&gt;"
            case "\"": escaped += "&quot;"
            case "\t" where keepsLines, "\n" where keepsLines: escaped.unicodeScalars.append(scalar)
            // XML 1.0 allows no other control characters.
            case "\t", "\n", "\r": escaped += " "
            case let other where other.value < 32 || (0xFFFE...0xFFFF).contains(other.value): escaped += "\u{FFFD}"
            case let other: escaped.unicodeScalars.append(other)
            }
        }
        return escaped
    }
}
