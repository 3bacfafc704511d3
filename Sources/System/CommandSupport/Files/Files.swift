import CommandArguments
package import Foundation
package import MeshCore

/// Reads and writes files, with errors that name the path and the reason.
package enum Files {
    /// Expands operands to files: a file is itself, and a folder is all files below it with this suffix.
    ///
    /// - Throws: `UsageError` for a missing path, or a folder without such a file.
    package static func expand(
        _ operands: [String], suffix: String, hint: (_ missing: String) -> String? = { _ in nil }
    ) throws -> [String] {
        var paths: [String] = []
        for operand in operands {
            guard let isFolder = isFolder(operand) else {
                let advice = sibling(of: operand, suffix: suffix) ?? hint(operand)
                throw UsageError("\(operand): there is no such file", hint: advice)
            }
            guard isFolder else {
                paths.append(operand)
                continue
            }
            let found = try below(operand, suffix)
            guard !found.isEmpty else { throw UsageError("\(operand): this folder contains no \(suffix) file") }
            paths += found
        }
        return paths
    }

    package static func exists(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }

    /// Whether a path is a folder; `nil` for a missing path.
    package static func isFolder(_ path: String) -> Bool? {
        guard let values = try? FileManager.default.attributesOfItem(atPath: resolved(path)) else { return nil }
        return values[.type] as? FileAttributeType == .typeDirectory
    }

    /// Whether a path is a regular file that only its owner may read, so that files made from it should be too.
    package static func isPrivate(_ path: String) -> Bool {
        let mode = (try? FileManager.default.attributesOfItem(atPath: resolved(path)))?[.posixPermissions] as? NSNumber
        return isRegularFile(path) && mode.map { $0.intValue & 0o077 == 0 } == true
    }

    package static func isRegularFile(_ path: String) -> Bool {
        let values = try? FileManager.default.attributesOfItem(atPath: resolved(path))
        return values?[.type] as? FileAttributeType == .typeRegular
    }

    /// Resolves the symbolic links in a path.
    private static func resolved(_ path: String) -> String {
        URL(fileURLWithPath: path).resolvingSymlinksInPath().path
    }

    /// All files below a folder with this suffix in any case, sorted; links are followed, and each folder is read once.
    ///
    /// - Throws: `UsageError` if a folder cannot be read.
    package static func below(_ root: String, _ suffix: String) throws -> [String] {
        var found: [String] = []
        var visited: Set<String> = []
        var folders = [root]
        // Links wait for the other folders, so that a file keeps its own path.
        var links: [String] = []
        while let folder = folders.popLast() ?? links.popLast() {
            guard visited.insert(resolved(folder)).inserted else { continue }
            let names: [String]
            do { names = try FileManager.default.contentsOfDirectory(atPath: folder) } catch {
                throw UsageError("\(folder): cannot be read: \(reason(error))")
            }
            // Only the administrator can read this folder at the root of a volume.
            for name in names.sorted() where name != "lost+found" {
                let path = folder.hasSuffix("/") ? folder + name : folder + "/" + name
                if isFolder(path) != true {
                    if path.lowercased().hasSuffix(suffix) { found.append(path) }
                } else if (try? FileManager.default.destinationOfSymbolicLink(atPath: path)) == nil {
                    folders.append(path)
                } else {
                    links.append(path)
                }
            }
        }
        return found.sorted()
    }

    /// Suggests a similar name in the same folder for a missing path.
    package static func sibling(of path: String, suffix: String = "") -> String? {
        let parts = PathName(path)
        let names = (try? FileManager.default.contentsOfDirectory(atPath: parts.openFolder)) ?? []
        return Suggestion.text(for: parts.name, among: names.filter { $0.hasSuffix(suffix) })
    }

    /// The maximum size of a file that is read whole, 4 GiB.
    private static let fileLimit: Int = 4 << 30

    /// Reads a text file.
    ///
    /// - Throws: `UsageError` if it cannot be read, is larger than `limit` or is not UTF-8.
    package static func textFile(_ path: String, limit: Int = fileLimit) throws -> TextFile {
        let content = try bytes(path, limit: limit)
        do { return try TextFile(content) } catch { throw UsageError(error.message(in: path)) }
    }

    /// Reads the lines of a text file, as `TextFile.strings` has them.
    package static func lines(_ path: String) throws -> [Substring] { try textFile(path).strings }

    /// Reads a whole file or pipe.
    ///
    /// - Throws: `UsageError` if it cannot be read or is larger than `limit`, which protects against endless devices.
    package static func bytes(_ path: String, limit: Int = fileLimit) throws -> [UInt8] {
        do {
            let file = try Platform.openFile(path, for: .reading)
            let size = (try? FileManager.default.attributesOfItem(atPath: resolved(path)))?[.size] as? Int ?? 0
            guard size <= limit, case let bytes = try Platform.read(file, expecting: size, upTo: limit + 1),
                bytes.count <= limit
            else {
                throw UsageError("\(path): larger than \(Units.size(limit))")
            }
            return bytes
        } catch let error as UsageError {
            throw error
        } catch {
            throw UsageError("\(path): cannot be read: \(reason(error))")
        }
    }

    /// Reads all of standard input.
    ///
    /// - Throws: `UsageError` as soon as it has exceeded `limit`.
    package static func standardInput(limit: Int) throws -> [UInt8] {
        let bytes: [UInt8]
        do { bytes = try Platform.read(.standardInput, expecting: 0, upTo: limit + 1) } catch {
            throw UsageError("standard input cannot be read: \(reason(error))")
        }
        guard bytes.count <= limit else {
            throw UsageError("standard input is over the limit of \(limit) bytes (\(Units.size(limit)))")
        }
        return bytes
    }

    /// Opens and truncates a file for writing; `-` is standard output.
    ///
    /// - Throws: `UsageError` when it cannot be written.
    package static func writer(_ path: String, isPrivate: Bool = false) throws -> FileHandle {
        if path == "-" { return .standardOutput }
        do {
            if isPrivate { return try Platform.openFile(path, for: .replacing, isPrivate: true) }
            try Data().write(to: URL(fileURLWithPath: path))
            return try FileHandle(forWritingTo: URL(fileURLWithPath: path))
        } catch {
            throw UsageError("\(path): cannot be written: \(reason(error))")
        }
    }

    /// Creates a folder and its parents, unless it exists.
    ///
    /// - Throws: `UsageError` when it cannot be created.
    package static func makeFolder(_ path: String, hint: String? = nil) throws {
        do { try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true) } catch {
            let file = sequence(first: path) { $0.lastIndex(of: "/").map($0.prefix(upTo:)).map(String.init) }
                .first { isFolder($0) == false }
            let reason = file.map { "\($0) is a file" } ?? reason(error)
            throw UsageError("\(path): cannot be created: \(reason)", hint: hint)
        }
    }

    /// Replaces a file's content; `-` is standard output.
    ///
    /// - Throws: `UsageError` when it cannot be written.
    package static func write(_ bytes: [UInt8], to path: String, isPrivate: Bool = false) throws {
        if path == "-" { return Terminal.write(Data(bytes), to: .standardOutput) }
        if isPrivate, !exists(path) || isRegularFile(path) {
            return try replace(resolved(path), with: bytes, isPrivate: true)
        }
        do { try Data(bytes).write(to: URL(fileURLWithPath: resolved(path)), options: .atomic) } catch {
            throw UsageError("\(path): cannot be written: \(reason(error))")
        }
    }

    /// Replaces a file atomically and durably, so that a reader sees the old or the new content even after a crash.
    ///
    /// The content is first written to `PATH.new`, so only one process at a time may replace a given file.
    ///
    /// - Throws: `UsageError` if it cannot be written; the old content is then unchanged.
    package static func replace(_ path: String, with bytes: [UInt8], isPrivate: Bool = false) throws {
        let temporary = path + ".new"
        do {
            let file = try Platform.openFile(temporary, for: .replacing, isPrivate: isPrivate)
            try file.write(contentsOf: Data(bytes))
            try Platform.synchronize(file)
            try file.close()
            try Platform.moveFile(temporary, to: path)
        } catch {
            Platform.removeFile(temporary)
            throw UsageError("\(path): cannot be written: \(reason(error))")
        }
    }

    /// The system's description of an error.
    package static func reason(_ error: any Error) -> String {
        if let error = error as? SystemError { return error.description }
        let error = error as NSError
        let cause = error.userInfo[NSUnderlyingErrorKey] as? NSError ?? error
        return cause.domain == NSPOSIXErrorDomain ? text(of: Int32(cause.code)) : cause.localizedDescription
    }

    package static func text(of code: Int32) -> String { SystemError(code: code).description }
}
