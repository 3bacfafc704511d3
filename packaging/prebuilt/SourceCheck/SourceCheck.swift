import Foundation
import PackagePlugin

/// Stops a build with prebuilt libraries if their sources were edited, because the edit would have no effect.
@main
struct SourceCheck: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
        let script: String = """
            cd "$1" && sha256sum --check --quiet "$2/../sources.sha256" >&2 && exit
            echo "These sources differ from the prebuilt libraries. To compile them: rm -r $1/Prebuilt $1/Package@*" >&2
            exit 1
            """
        let folders: [String] = [context.package.directoryURL.path, target.directoryURL.path]
        return [
            .prebuildCommand(
                displayName: "Comparing the sources of Mesh with its prebuilt libraries",
                executable: URL(filePath: "/bin/sh"), arguments: ["-c", script, "sh"] + folders,
                outputFilesDirectory: context.pluginWorkDirectoryURL)
        ]
    }
}
