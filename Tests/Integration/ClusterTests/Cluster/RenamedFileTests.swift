import CommandTestKit
import Foundation
import Testing

@Suite(
    "Files that a node replaces",
    .enabled(if: FileManager.default.isExecutableFile(atPath: "/usr/bin/strace"), "install strace"))
struct RenamedFileTests {
    @Test("The folder is synced after a new key and after every rename", .serialized, arguments: NodeProcesses.rounds)
    func synced(round: Int) throws {
        let nodes = try NodeProcesses([])
        let script = """
            trace() { strace -f -y -qq -e signal=none -e trace=rename,renameat,fsync -o "$1" "${@:2}"; }
            trace made "$0" init a && "$0" init b || exit 1
            trace ran bash -c 'echo $$ >process; exec "$0" node run a' "$0" &
            for _ in $(seq 200); do "$0" keys a --trust "$("$0" keys b)" && break; sleep 0.1; done
            kill "$(cat process)"
            wait
            """
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/bin/bash")
        process.arguments = ["-c", script, MeshCommand.executable.path]
        process.currentDirectoryURL = nodes.folder
        (process.standardOutput, process.standardError) = (FileHandle.nullDevice, FileHandle.nullDevice)
        try process.run()
        process.waitUntilExit()
        let calls = try ["made", "ran"].flatMap {
            try String(contentsOfFile: nodes.path($0), encoding: .utf8).split(separator: "\n")
        }
        var files: Set<String> = []
        for (call, next) in zip(calls, calls.dropFirst() + [""]) {
            let match =
                call.firstMatch(of: /rename\(".*", "(.*)\/(.*)"/) ?? call.firstMatch(of: /renameat\(.*<(.*)>, "(.*)"/)
                ?? call.firstMatch(of: /fsync\(\d+<(.*)\/(key)>/)
            guard let (_, folder, name) = match?.output else { continue }
            files.insert(String(name))
            #expect(next.contains("fsync(") && next.contains("\(folder)>"), "\(call) is followed by \(next)")
        }
        #expect(files.isSuperset(of: ["key", "settings", "node", "trusted"]), "\(files)")
    }
}
