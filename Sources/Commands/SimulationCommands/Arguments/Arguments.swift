import Foundation

/// The operands and options of one invocation, validated against the subcommand's definition.
package struct Arguments: Sendable {
    package private(set) var operands: [String] = []
    private var values: [String: String] = [:]

    /// Parses the arguments that follow the subcommand's name.
    ///
    /// - Throws: `UsageError` for an unknown option, a missing value, or a value given to a flag.
    package init(_ words: [String], subcommand: Subcommand) throws {
        var index = 0
        var isAfterOptions = false
        while index < words.count {
            let word = words[index]
            index += 1
            if word == "--" && !isAfterOptions {
                isAfterOptions = true
            } else if isAfterOptions || !word.hasPrefix("-") || word == "-" {
                operands.append(word)
            } else {
                try readOption(word, words, &index, subcommand)
            }
        }
        if case .scenarios = subcommand.operandKind { operands = operands.map(Gallery.path) }
    }

    private mutating func readOption(_ word: String, _ words: [String], _ index: inout Int, _ subcommand: Subcommand)
        throws
    {
        let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard let option = subcommand.options.first(where: { $0.name == parts[0] }) else {
            let names = subcommand.options.map { $0.name }
            throw UsageError(
                "\"mesh \(subcommand.name)\" has no option \(parts[0])",
                hint: Suggestion.text(for: parts[0], among: names)
                    ?? "\"mesh \(subcommand.name) --help\" lists the options.")
        }
        let earlier = values[option.name].map { $0 + "," }
        guard earlier == nil || option.isRepeatable else { throw UsageError("\(option.name) is given twice") }
        guard let placeholder = option.value else {
            guard parts.count == 1 else { throw UsageError("\(option.name) takes no value") }
            values[option.name] = ""
            return
        }
        if parts.count == 2 {
            values[option.name] = (earlier ?? "") + parts[1]
        } else if index < words.count {
            values[option.name] = (earlier ?? "") + words[index]
            index += 1
        } else {
            throw UsageError("\(option.name) needs a value: \(option.name) \(placeholder)")
        }
    }

    /// Whether a flag or option was given.
    package func has(_ name: String) -> Bool { values[name] != nil }

    package func value(_ name: String) -> String? { values[name] }

    /// The value of `--jobs`, which defaults to the number of cores.
    func jobs() throws -> Int {
        try value("--jobs").map { try OptionValueParser.count($0, of: "--jobs") }
            ?? ProcessInfo.processInfo.activeProcessorCount
    }
}

/// An error in the arguments or in the files they name, with an optional hint on how to fix it.
package struct UsageError: Error, CustomStringConvertible {
    package var message: String
    package var hint: String?

    package init(_ message: String, hint: String? = nil) {
        self.message = message
        self.hint = hint
    }

    package var description: String { message + (hint.map { "\n" + $0 } ?? "") }
}
