import MeshCore

extension JSON {
    /// The value as it appears in a message or a table: a string without its quotes, anything else as JSON.
    ///
    /// It takes one line, because line ends and other control characters are escaped.
    package var displayText: String { string.map { Bytes($0).description } ?? description }

    /// The strings in an array.
    package var strings: [String] { array?.compactMap { $0.string } ?? [] }
}
