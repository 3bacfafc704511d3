import Glibc
public import MeshCore

/// The reason why a log's folder cannot be used; its description says how to fix the problem.
public enum FileError: Error, Hashable, Sendable {
    /// Another process holds the folder's lock.
    case locked(folder: String, process: Int32?)
    case missing(path: String)
    /// The path does not lead to a folder.
    case notAFolder(path: String)
    /// The file system is mounted read-only.
    case readOnly(path: String)
    /// The user lacks the permission.
    case permission(path: String)
    /// The disk, or the user's quota, is full.
    case full(path: String)
    /// The file would exceed the process's file size limit.
    case tooLarge(path: String)
    /// The process has no free descriptor.
    case descriptors(path: String)
    /// Any other system error, with its `errno`.
    case system(path: String, number: Int32)
    /// The folder contains no readable log, or its log has failed.
    case storage(folder: String, Storage.Failure)
    /// The file is not a recording of a node, or has another format version.
    case notARecording(path: String)
    /// The log's settings are invalid.
    case settings(Storage.SettingsError)

    /// Classifies a system error.
    ///
    /// - Parameter number: The value of `errno`.
    public init(_ number: Int32, at path: String) {
        switch number {
        case ENOENT: self = .missing(path: path)
        case ENOTDIR: self = .notAFolder(path: path)
        case EROFS: self = .readOnly(path: path)
        case EACCES, EPERM: self = .permission(path: path)
        case ENOSPC, EDQUOT: self = .full(path: path)
        case EFBIG: self = .tooLarge(path: path)
        case EMFILE, ENFILE: self = .descriptors(path: path)
        default: self = .system(path: path, number: number)
        }
    }

    /// The number in ``system(path:number:)`` for a file written by a newer version of Mesh, which no `errno` equals.
    private static let newerMesh: Int32 = -1

    /// The error for a file or other data, named by `path`, that a newer version of Mesh wrote.
    package static func newer(_ path: String) -> FileError { .system(path: path, number: newerMesh) }

    /// The number in ``system(path:number:)`` whose path is a complete message.
    private static let explanation: Int32 = -2

    /// An error that no other case describes.
    package static func explained(_ text: String) -> FileError { .system(path: text, number: explanation) }

    /// The error that has stopped a log; `nil` if it works.
    init?(failureOf log: borrowing WriteAheadLog<some StableState>, in folder: String) {
        guard let failure = log.failure else { return nil }
        guard let refusal = log.refusal else {
            self = .storage(folder: folder, failure)
            return
        }
        let what = if case .damaged(.newImage, at: _, _) = failure { "a record of a snapshot" } else { "a record" }
        self = .explained(
            "\(folder): \(what) was not written, because it could not be read back: \(refusal); "
                + "no acknowledged data is lost")
    }

    /// The corresponding failure of the log, which distinguishes fewer reasons.
    public var failure: Storage.Failure {
        switch self {
        case .full, .tooLarge: .full
        case .storage(_, let failure): failure
        case .locked, .missing, .notAFolder, .readOnly, .permission, .descriptors, .system, .settings,
            .notARecording:
            .device
        }
    }
}

extension FileError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .locked(let folder, let process?):
            "\(folder): process \(process) is using this log; stop it first, or use another folder"
        case .locked(let folder, nil):
            "\(folder): another process is using this log; stop it first, or use another folder"
        case .missing(let path): "\(path): there is no such file or folder"
        case .notAFolder(let path): "\(path): is not a folder; a log is a folder of files"
        case .readOnly(let path): "\(path): the file system is read-only; mount it for writing, or use another folder"
        case .permission(let path): "\(path): permission denied; the folder must belong to this user"
        case .full(let path):
            "\(path): the disk or the quota is full; free some space and restart the node if it has stopped; "
                + "no acknowledged data is lost"
        case .tooLarge(let path):
            "\(path): the file exceeds the size limit of the process; raise it (ulimit -f) or use smaller segments"
        case .descriptors(let path): "\(path): the process has no free file descriptors; raise its limit (ulimit -n)"
        case .system(let path, Self.newerMesh): "\(path) was written by a newer mesh; run that one"
        case .system(let text, Self.explanation): text
        case .system(let path, let number): "\(path): \(Self.text(of: number))"
        case .storage(let folder, let failure) where failure.isNewer: "\(folder): \(failure)"
        case .storage(let folder, .damaged(let file, at: let offset, let damage)):
            "\(folder): \(Storage.Failure.damaged(file, at: offset, damage)); `mesh wal repair \(folder)` "
                + "repairs it if that is safe; otherwise replace the node with a new one (`mesh join`)"
        case .storage(let folder, let failure): "\(folder): \(failure)"
        case .notARecording(let path):
            "\(path): exists and is not a recording of this version; choose another file, or move this one"
        case .settings(let error): error.description
        }
    }

    /// The system's description of an error.
    private static func text(of number: Int32) -> String { unsafe String(cString: strerror(number)) }
}
