extension Scenario {
    /// The source location of a statement.
    ///
    /// All locations compare equal, so that a parsed statement equals the same statement built in code.
    public struct Location: Equatable, Sendable {
        /// The line, counted from 1; 0 when the statement was not read from a file.
        public var line: Int

        /// The column in Unicode scalars, counted from 1; 0 when the statement was not read from a file.
        public var column: Int

        public init(line: Int, column: Int) {
            self.line = line
            self.column = column
        }

        /// The location of a statement that was not read from a file.
        public static var none: Location { Location(line: 0, column: 0) }

        /// Whether both locations have the same line and column.
        func isSame(as other: Location) -> Bool { line == other.line && column == other.column }

        func isBefore(_ other: Location) -> Bool { (line, column) < (other.line, other.column) }

        /// Always true: a location is not part of a statement's meaning.
        public static func == (left: Location, right: Location) -> Bool { true }
    }
}
