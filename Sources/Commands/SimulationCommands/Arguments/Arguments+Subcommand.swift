import Foundation
import MeshCore
import Scenarios

extension Option {
    static var maxUnknown: Option {
        Option(
            name: "--max-unknown", value: "P%",
            summary: "the share of the runs that may be unknown (default: \(VerdictBasis.defaultMaxUnknown))")
    }
}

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

    /// The value of `--max-unknown`.
    func maxUnknown() throws -> Ratio? {
        guard let text = value("--max-unknown") else { return nil }
        guard text.hasSuffix("%"), let percent = Double(text.dropLast()), percent >= 0, percent <= 100 else {
            throw UsageError(
                "--max-unknown takes a share from 0% to 100%, not \"\(text)\"", hint: "write --max-unknown 25%")
        }
        return Ratio(millionths: Int64((percent * 10_000).rounded()))
    }
}
