/// Compares files before and after a power failure.
struct FileComparison {
    private var files: [(path: Path, before: FileStatus?)] = []
    /// By inode, how many bytes of the remaining part of a file have their earlier content again.
    var revertedBytes: [Int: Int] = [:]

    /// Notes the present state of the paths that may change.
    init(_ paths: [Path]) {
        files = Set(paths.map(\.bytes)).sorted { $0.lexicographicallyPrecedes($1) }.map {
            (Path($0), FileStatus(path: Path($0), followsLinks: false))
        }
    }

    /// A phrase for each path that has changed; damaged files precede those that have vanished or returned.
    var changes: [String] {
        var (contents, names): ([String], [String]) = ([], [])
        for (path, before) in files {
            switch (before, FileStatus(path: path, followsLinks: false)) {
            case (nil, nil): break
            case (nil, _?): names.append("\(path.shortText) is back: its removal was not synced")
            case (_?, nil): names.append("\(path.shortText) is gone: its directory was not synced")
            case (let before?, let after?):
                if let change = change(from: before, to: after) { contents.append("\(path.shortText) \(change)") }
            }
        }
        return contents + names
    }

    private func change(from before: FileStatus, to after: FileStatus) -> String? {
        guard after.kind == .regular else { return nil }
        guard before.id == after.id else {
            return "is rolled back to the file that it replaced (\(after.size) bytes): its directory was not synced"
        }
        let sizes = "from \(before.size) to \(after.size) bytes"
        guard after.size <= before.size else { return "is rolled back \(sizes)" }
        var parts = after.size < before.size ? ["is cut \(sizes)"] : []
        if let count = revertedBytes[after.id.inode], count > 0 { parts.append("has \(count) bytes rolled back") }
        return parts.isEmpty ? nil : parts.joined(separator: " and ")
    }
}

extension Path {
    /// The path for a report: relative if it is on the simulated disk.
    var shortText: String {
        guard !bytes.elementsEqual(HostSettings.diskFolder.utf8) else { return "." }
        let prefix = (HostSettings.diskFolder + "/").utf8
        return String(decoding: bytes.dropFirst(bytes.starts(with: prefix) ? prefix.count : 0), as: UTF8.self)
    }
}
