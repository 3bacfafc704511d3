import Foundation
import VirtualHosts

/// The folders whose changes stay private to the programs under test, unless the user wants them in place.
package enum PrivateFiles {
    private static let variables: [String: String] = ProcessInfo.processInfo.environment

    package static let isInPlace: Bool = variables["MESH_IN_PLACE"] == "1"

    /// The caches of compilers, whose changes are no result of a run.
    package static let caches: [String] =
        [variables["XDG_CACHE_HOME"] ?? variables["HOME"].map { $0 + "/.cache" }, variables["GOCACHE"]]
        .compactMap { $0 }.filter { $0.hasPrefix("/") }

    /// What overlays must cover.
    package static let folders: [String] = Overlays.folders(
        for: [FileManager.default.currentDirectoryPath]
            + ["HOME", "TMPDIR", "CARGO_TARGET_DIR"].compactMap { variables[$0] }
            + caches + ["/tmp", "/var/tmp", "/dev/shm"])
}
