import Foundation
import Synchronization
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

    private static let start: Int = Int(Date().timeIntervalSince1970 * 1e9)

    /// Stops at a program of which earlier runs have had another version, as far as its command names its files.
    static func checkUnedited(_ command: String) {
        let (start, now): (Int, Int) = (start, Int(Date().timeIntervalSince1970 * 1e9))
        for word in command.split(whereSeparator: " \t'\"".contains).map(String.init)
        where !isInPlace && HostConnection.stamp(ofFile: word) != nil {
            guard let date = HostConnection.changeDate(ofFile: word), date > start, date <= now else { continue }
            HostWarnings.stop(atEdited: word, by: exit)
        }
    }

    /// Says once that changes are not kept.
    static func noteDiscarded(_ changes: FileChanges) {
        guard let path = changes.paths.first, !hasNoted.exchange(true, ordering: .relaxed) else { return }
        HostWarnings.printOnce(
            "mesh: discarding the changes to \(path) and all other files; MESH_IN_PLACE=1 keeps them")
    }

    private static let hasNoted: Atomic<Bool> = Atomic(false)
}
