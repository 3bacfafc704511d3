import Foundation

/// A separate executable that does the work of a subcommand.
package enum CompanionExecutable {
    /// Looks for a program next to this executable, then in `PATH`, where packages may install it.
    package static func find(_ program: String) -> String? {
        let beside = Platform.executable.map { [$0.deletingLastPathComponent().path] } ?? []
        let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
        return (beside + path.split(separator: ":").map { String($0) }).map { "\($0)/\(program)" }
            .first { FileManager.default.isExecutableFile(atPath: $0) }
    }

    /// Replaces this process by a program; `purpose` names what needs it.
    package static func execute(_ program: String, _ words: [String], for purpose: String) throws -> Never {
        guard let path = find(program) else {
            throw UsageError(
                "\(purpose) needs the program \(program), which is neither beside mesh nor in PATH",
                hint: "build it with \"swift build -c release --product \(program)\"")
        }
        throw UsageError("\(path): \(Platform.replaceProcess(by: path, [program] + words))")
    }

    /// The options that were given, as words for the program.
    package static func options(of subcommand: Subcommand, in arguments: Arguments) -> [String] {
        subcommand.options.flatMap { option -> [String] in
            guard let value = arguments.value(option.name) else { return [] }
            return option.value == nil ? [option.name] : [option.name, value]
        }
    }
}
