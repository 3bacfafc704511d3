import Foundation

extension Arguments {
    /// Parses the words that follow a subcommand's name.
    package init(_ words: [String], subcommand: Subcommand) throws {
        try self.init(words, of: "mesh \(subcommand.name)", options: subcommand.options)
        if case .scenarios = subcommand.operandKind { operands = operands.map(Gallery.path) }
    }

    /// The value of `--jobs`, which defaults to the number of cores.
    func jobs() throws -> Int {
        try value("--jobs").map { try OptionValueParser.count($0, of: "--jobs") }
            ?? ProcessInfo.processInfo.activeProcessorCount
    }
}
