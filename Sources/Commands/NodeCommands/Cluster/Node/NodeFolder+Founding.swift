import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

// An only initial voter needs no other node to found a cluster, so nothing but its folder can keep it from doing so
// twice.
extension NodeFolder {
    var markers: StartMarkers { StartMarkers(in: path) }

    /// Appends the mark, which keeps the owner of the file and any link to it.
    func markAsFounded() throws {
        let old = try Files.bytes(settingsPath)
        let line =
            (old.isEmpty || old.last == UInt8(ascii: "\n") ? "" : "\n") + StartMarkers.foundedPrefix
            + " keep this line; it stops the node from starting a second cluster if its log is lost.\n"
        do {
            let file = try FileHandle(forWritingTo: URL(fileURLWithPath: settingsPath))
            defer { try? file.close() }
            try file.seekToEnd()
            try file.write(contentsOf: Data(line.utf8))
            try file.synchronize()
        } catch { throw UsageError("\(settingsPath): cannot be written: \(Files.reason(error))") }
    }

    /// Adds the mark to settings from an older build or another tool, once the node has a log.
    func markAsFounded(once mesh: Mesh) async {
        guard !markers.isFounded else { return }
        while (try? await mesh.inspect { ($0.node.raft?.log.lastIndex ?? .zero) > .zero }) != true {
            guard (try? await Task.sleep(for: .milliseconds(200))) != nil else { return }
        }
        // The settings may be missing or read-only; the peers then detect a second founding.
        try? markAsFounded()
    }
}
