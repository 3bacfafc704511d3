import Foundation

/// The system's Python, which starts several times faster than the wrappers of version managers.
enum SystemPython {
    private static let folder: String? = ["/usr/bin", "/usr/local/bin", "/bin"].first {
        FileManager.default.isExecutableFile(atPath: "\($0)/python3")
    }

    static var isInstalled: Bool { folder != nil }
    /// The command, without the packages of the site.
    static var command: String { "\(folder ?? "")/python3 -S" }
    /// The variables with which `python3` is this one.
    static var environment: [String: String] { ["PATH": folder ?? ""] }
}
