import Foundation
import PackagePlugin

/// Stops a build with prebuilt libraries if their sources have changed, because the change would have no effect.
@main
struct SourceCheck: BuildToolPlugin {
    private static let script: String = """
        cd "$1" && sha256sum --check --quiet "$2" >&2 && : >"$3" && exit
        echo "error: these files were edited or upgraded, and no longer match the prebuilt libraries." >&2
        echo "To compile them, run: rm -r Vendor/mesh/Prebuilt Vendor/mesh/Package@*" >&2
        exit 1
        """

    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let root: URL = context.package.directoryURL
        let checksums: URL = target.directoryURL.deletingLastPathComponent().appending(path: "sources.sha256")
        let sources: [URL] = try String(contentsOf: checksums, encoding: .utf8).split(separator: "\n")
            .map { root.appending(path: $0.drop { $0 != " " }.dropFirst(2)) }
        // SwiftPM runs a command only for the sake of its output.
        let output: URL = context.pluginWorkDirectoryURL.appending(path: "Checked.swift")
        return [
            .buildCommand(
                displayName: "Comparing the sources of Mesh with its prebuilt libraries",
                executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", Self.script, "sh", root.path, checksums.path, output.path],
                inputFiles: sources.filter { FileManager.default.fileExists(atPath: $0.path) }, outputFiles: [output])
        ]
    }
}
