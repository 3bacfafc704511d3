import Foundation
import Synchronization

/// The name by which a shell invokes this executable, which messages use in the place of `mesh`.
package struct ToolName: Sendable {
    package let name: String
    private let isSubcommand: @Sendable (String) -> Bool

    private static let storage: Mutex<ToolName> = Mutex(ToolName("mesh") { _ in false })

    /// The name of the running executable, which its entry point sets.
    package static var current: ToolName {
        get { storage.withLock { $0 } }
        set { storage.withLock { $0 = newValue } }
    }

    package init(_ name: String, isSubcommand: @escaping @Sendable (String) -> Bool) {
        self.name = name
        self.isSubcommand = isSubcommand
    }

    /// Replaces `mesh` with this executable's name wherever a message uses it as a command.
    package func applied(to text: String) -> String {
        guard name != "mesh", text.contains("mesh") else { return text }
        var result = ""
        var rest = text[...]
        while let range = rest.range(of: "mesh") {
            let next = rest[range.upperBound...]
            let isWord = rest[..<range.lowerBound].last.map { !$0.isLetter && !"-/._".contains($0) } ?? true
            let isCommand = next.hasPrefix(": ") || (next.hasPrefix(" ") && startsWithSubcommand(next.dropFirst()))
            result += rest[..<range.lowerBound] + (isWord && isCommand ? name : "mesh")
            rest = next
        }
        return result + rest
    }

    private func startsWithSubcommand(_ text: Substring) -> Bool {
        let word = text.prefix { $0.isLetter || $0 == "-" }
        return word.hasPrefix("--") || word == "COMMAND" || word == "help" || isSubcommand(String(word))
    }
}
