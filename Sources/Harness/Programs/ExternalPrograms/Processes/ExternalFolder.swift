import Foundation
import MeshCore
import Synchronization
import VirtualHosts

/// The private files of programs, so that no run changes the user's or finds those of another.
///
/// It is created when the first process needs it, and lasts as long as this object.
final class ExternalFolder: Sendable {
    struct Place {
        /// Holds the folders in `MESH_FOLDER` and `TMPDIR`.
        fileprivate let root: String
        /// `nil` if programs run in place.
        let isolation: Isolation?

        var variables: [String: String] { ["MESH_FOLDER": root + "/data", "TMPDIR": root + "/tmp"] }

        fileprivate func noteChanges() {
            if let isolation { PrivateFiles.noteDiscarded(isolation.changes.excluding(PrivateFiles.caches + [root])) }
        }

        /// Returns whether it is as new again; a compiler's cache stays, or each start would compile.
        fileprivate func empty() -> Bool {
            noteChanges()
            if let isolation { return isolation.undoChanges(except: PrivateFiles.caches) }
            let files = FileManager.default
            return [root + "/data/", root + "/tmp/"].allSatisfy { folder in
                files.names(in: folder).allSatisfy { (try? files.removeItem(atPath: folder + $0)) != nil }
            }
        }
    }

    /// Whether it serves one process of a stepped program, rather than all nodes of a real-time one.
    private let isStepped: Bool
    let run: UInt64?
    private let place: Mutex<Place?> = Mutex(nil)

    /// The emptied places of stepped processes that have ended; making one can take longer than starting a process.
    private static let spare: Mutex<[Place]> = Mutex([])

    /// An exit waits a moment for each host that is still there.
    static func dropSpares() { spare.withLock { $0 = [] } }

    init(isStepped: Bool, run: UInt64? = nil) {
        (self.isStepped, self.run) = (isStepped, run)
    }

    deinit {
        if let run { Self.runs.withLock { $0[run] = nil } }
        guard let place = place.withLock({ $0 }) else { return }
        if isStepped, place.empty() {
            Self.spare.withLock { $0.append(place) }
        } else {
            place.noteChanges()
            try? FileManager.default.removeItem(atPath: place.root)
        }
    }

    /// Creates the place if necessary.
    func prepare() throws(ContractViolation) -> Place {
        do {
            return try place.withLock { known in
                let place = try known ?? makePlace()
                known = place
                return place
            }
        } catch let failure as Isolation.Failure {
            let advice: String = "to run it on your real files and network, set MESH_IN_PLACE=1"
            throw ContractViolation(.cannotStart, "cannot be isolated: \(failure.reason); \(advice)")
        } catch {
            throw ContractViolation(.cannotStart, "cannot start without a temporary folder: \(error)")
        }
    }

    private func makePlace() throws -> Place {
        if isStepped, let place = Self.spare.withLock({ $0.popLast() }) { return place }
        // All names have the same length, which affects the addresses in a program's memory.
        let root = try Self.parent.get() + "/" + hexadecimal(Self.makeNumber())
        for name in ["/data", "/tmp"] { try Self.makeFolder(root + name) }
        guard !PrivateFiles.isInPlace else { return Place(root: root, isolation: nil) }
        let directory: String = FileManager.default.currentDirectoryPath
        return Place(root: root, isolation: try Isolation(of: PrivateFiles.folders, workingDirectory: directory))
    }

    /// Undoes what a process has done to files.
    ///
    /// - Returns: Whether that succeeded, so that the process may serve another run.
    func empty() -> Bool { place.withLock { $0?.empty() ?? true } }

    /// Moves what programs have written in the working directory and in `MESH_FOLDER` to a folder, which it replaces.
    func moveFiles(to target: String) throws {
        let files = FileManager.default
        try? files.removeItem(atPath: target)
        guard let place = place.withLock({ $0 }) else { return }
        let data: String = place.root + "/data"
        guard let changes = place.isolation?.changes.excluding(PrivateFiles.caches + [place.root + "/tmp"]) else {
            if !files.names(in: data).isEmpty { try files.moveItem(atPath: data, toPath: target) }
            return
        }
        guard changes.copy(data, to: target), changes.excluding([data]).copy(files.currentDirectoryPath, to: target)
        else {
            throw POSIXError(.EIO)
        }
    }

    private static func makeFolder(_ path: String) throws {
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    /// The private folder that contains all others, and that is removed at exit with those of abandoned runs.
    private static let parent: Result<String, POSIXError> = {
        var name = Array((FileManager.default.temporaryDirectory.path + "/mesh-programs-XXXXXX").utf8CString)
        guard unsafe mkdtemp(&name) != nil else { return .failure(POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO)) }
        atexit { try? FileManager.default.removeItem(atPath: ExternalFolder.parent.get()) }
        return .success(String(decoding: name.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self))
    }()
}

extension FileManager {
    /// The entries of a folder; none if it cannot be read.
    fileprivate func names(in folder: String) -> [String] { (try? contentsOfDirectory(atPath: folder)) ?? [] }
}

// MARK: - Runs

extension ExternalFolder {
    private struct Reference { weak var folder: ExternalFolder? }

    private static let runs: Mutex<[UInt64: Reference]> = Mutex([:])
    private static let count: Atomic<UInt64> = Atomic(0)

    /// Returns a number that no other folder or run of this process has.
    static func makeNumber() -> UInt64 { count.add(1, ordering: .relaxed).newValue }

    /// The folder that all nodes of a run share, across their restarts; it lasts as long as one of them keeps it.
    static func of(run: UInt64) -> ExternalFolder {
        runs.withLock { runs in
            if let folder = runs[run]?.folder { return folder }
            let folder = ExternalFolder(isStepped: false, run: run)
            runs[run] = Reference(folder: folder)
            return folder
        }
    }
}
