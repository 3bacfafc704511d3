import Foundation

/// Warns users of long-running subcommands that a debug build is about 40 times slower.
package enum DebugBuild {
    /// Whether this is an unoptimised build, according to the conditions that the package manager defines.
    package static var isCurrent: Bool {
        #if DEBUG && !Optimized
        true
        #else
        false
        #endif
    }

    /// In a debug build, prints the command line that does the same with a release build.
    package static func warn() {
        guard isCurrent else { return }
        let words = [ToolName.current.name] + CommandLine.arguments.dropFirst().map(\.shellWord)
        Terminal.write(
            """
            \(Terminal.yellow("note")): a debug build simulates about 40 times slower than a release build:
              swift run -c release \(words.joined(separator: " "))

            """, to: .standardError)
    }
}
