import Foundation

/// A separate executable that does the work of a subcommand.
enum CompanionProgram {
    /// Looks for a program next to this executable, then in `PATH`, where packages may install it.
    static func find(_ program: String) -> String? {
        let beside = Platform.executable.map { [$0.deletingLastPathComponent().path] } ?? []
        let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
        return (beside + path.split(separator: ":").map { String($0) }).map { "\($0)/\(program)" }
            .first { FileManager.default.isExecutableFile(atPath: $0) }
    }

    /// The options that were given, as words for the program.
    static func options(of subcommand: Subcommand, in arguments: Arguments) -> [String] {
        subcommand.options.flatMap { option -> [String] in
            guard let value = arguments.value(option.name) else { return [] }
            return option.value == nil ? [option.name] : [option.name, value]
        }
    }
}
