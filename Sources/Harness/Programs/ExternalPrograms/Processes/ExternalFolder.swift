import Foundation
import MeshCore
import Synchronization

/// A temporary folder for the files of programs, so that no run finds those of another.
///
/// It is created when the first process needs it, and lasts as long as this object.
final class ExternalFolder: Sendable {
    private struct Place {
        let root: String
        var directory: WorkingDirectory

        /// Returns whether it is as new again.
        mutating func empty() -> Bool {
            let files = FileManager.default
            for folder in [root + "/data/", root + "/tmp/"] {
                for name in files.names(in: folder) where (try? files.removeItem(atPath: folder + name)) == nil {
                    return false
                }
            }
            return (try? directory.restore()) != nil
        }
    }

    /// Whether it serves one process of a stepped program, rather than all nodes of a real-time one.
    private let isStepped: Bool
    let run: UInt64?
    private let place: Mutex<Place?> = Mutex(nil)

    /// The emptied places of stepped processes that have ended; making one can take longer than starting a process.
    private static let spare: Mutex<[Place]> = Mutex([])

    init(isStepped: Bool, run: UInt64? = nil) {
        (self.isStepped, self.run) = (isStepped, run)
    }

    deinit {
        if let run { Self.runs.withLock { $0[run] = nil } }
        guard var place = place.withLock({ $0 }) else { return }
        if isStepped, place.empty() {
            Self.spare.withLock { [place] in $0.append(place) }
        } else {
            try? FileManager.default.removeItem(atPath: place.root)
        }
    }

    /// Creates the folder if necessary, and returns where a process starts and the variables that it gets.
    func prepare() throws(ContractViolation) -> (directory: String, variables: [String: String]) {
        do {
            return try place.withLock { known in
                let place = try known ?? makePlace()
                known = place
                return (place.directory.path, ["MESH_FOLDER": place.root + "/data", "TMPDIR": place.root + "/tmp"])
            }
        } catch {
            throw ContractViolation(.cannotStart, "cannot start without a temporary folder: \(error)")
        }
    }

    private func makePlace() throws -> Place {
        if isStepped, let place = Self.spare.withLock({ $0.popLast() }) { return place }
        // All names have the same length, which affects the addresses in a program's memory.
        let root = try Self.parent.get() + "/" + hexadecimal(Self.makeNumber())
        for name in ["/data", "/tmp"] { try Self.makeFolder(root + name) }
        return Place(root: root, directory: try WorkingDirectory(in: root + "/root", makesCopies: isStepped))
    }

    /// Removes what a process has left in `MESH_FOLDER`, in `TMPDIR` and in its working directory.
    ///
    /// - Returns: Whether that succeeded, so that the process may serve another run.
    func empty() -> Bool { place.withLock { $0?.empty() ?? true } }

    /// Moves what programs have created in the working directory and in `MESH_FOLDER` to a folder, which it replaces.
    func moveFiles(to target: String) throws {
        let files = FileManager.default
        try? files.removeItem(atPath: target)
        guard let place = place.withLock({ $0 }) else { return }
        for folder in [place.root + "/data/", place.directory.path + "/"] {
            for name in files.names(in: folder)
            where (try? files.destinationOfSymbolicLink(atPath: folder + name)) == nil {
                try Self.makeFolder(target)
                try files.moveItem(atPath: folder + name, toPath: target + "/" + name)
            }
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
