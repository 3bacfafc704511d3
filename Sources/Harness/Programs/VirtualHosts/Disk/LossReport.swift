/// Says what a power failure has undone, by comparing files before and after it, and which sync was missing.
struct LossReport {
    struct RevertedBytes {
        var count: Int = 0
        var areZeros: Bool = true
    }

    private let log: DiskLog
    private let files: [(path: Path, before: FileStatus?)]
    /// By inode, how many bytes of the remaining part of a file have their earlier content again.
    var revertedBytes: [Int: RevertedBytes] = [:]

    /// Notes the present state of the paths that may change.
    init(_ log: DiskLog) {
        self.log = log
        let changes = log.journal.entries.map(\.change)
        let open = log.files.values.map(\.file) + changes.compactMap(\.heldFile)
        let paths = open.map(\.name.onDisk) + changes.flatMap(\.names).map(\.path)
        files = Set(paths.map(\.bytes)).sorted { $0.lexicographicallyPrecedes($1) }.map {
            (Path($0), FileStatus(path: Path($0), followsLinks: false))
        }
    }

    /// A phrase for each path that has changed; damaged files precede those that have vanished or returned.
    var phrases: [String] {
        var contents: [String] = []
        var names: [String] = []
        for (path, before) in files {
            let name = path.shortText
            switch (before, FileStatus(path: path, followsLinks: false)) {
            case (nil, nil): break
            case (nil, _?): names.append("\(name) is back: \(missingSync(of: path, nil))")
            case (let before?, nil): names.append("\(name) is gone: \(missingSync(of: path, before))")
            case (let before?, let after?) where before.id != after.id:
                contents.append("\(name) is rolled back to the file that it replaced: \(missingSync(of: path, before))")
            case (let before?, let after?):
                let parts = differences(from: before, to: after).joined(separator: " and ")
                if !parts.isEmpty { contents.append("\(name) \(parts): a sync of the file \(reason(for: before))") }
            }
        }
        return contents + names
    }

    private func differences(from before: FileStatus, to after: FileStatus) -> [String] {
        var parts: [String] = []
        if after.kind == .regular, after.size != before.size {
            let verb = after.size < before.size ? "cut" : "rolled back"
            parts.append("is \(verb) from \(before.size) to \(after.size) bytes")
        }
        if after.size <= before.size, let bytes = revertedBytes[after.id.inode], bytes.count > 0 {
            parts.append("has \(bytes.count) bytes " + (bytes.areZeros ? "replaced by zeros" : "rolled back"))
        }
        if after.permissions != before.permissions {
            parts.append("has the permissions \(String(after.permissions, radix: 8)) again")
        }
        return parts
    }

    private func reason(for file: FileStatus) -> String {
        log.reasonForLoss(of: file.id.inode, at: log.files[file.id.inode]?.positions.last ?? log.position)
    }

    /// Names the directory with the last undone change of a path or of its parents, and the file if that is unsynced.
    private func missingSync(of path: Path, _ file: FileStatus?) -> String {
        var syncs: [(object: String, reason: String)] = []
        if let file, log.files[file.id.inode]?.isDirty == true { syncs.append(("the file", reason(for: file))) }
        let prefixed = (path / "").bytes
        for entry in log.journal.entries.reversed() {
            guard let name = entry.change.names.first(where: { prefixed.starts(with: ($0.path / "").bytes) }) else {
                continue
            }
            let reason = log.reasonForLoss(of: name.directory, at: entry.position)
            syncs.append(("the directory \"\(name.path.parts.directory.shortText)\"", reason))
            break
        }
        if syncs.count == 2, syncs[0].reason == syncs[1].reason {
            return "a sync of \(syncs[0].object) and of \(syncs[1].object) \(syncs[0].reason)"
        }
        return syncs.map { "a sync of \($0.object) \($0.reason)" }.joined(separator: ", and ")
    }
}

extension Path {
    /// For the real name of a file on the disk: the one that it has there, and not in a volume of an image.
    var onDisk: Path {
        bytes.starts(with: HostSettings.diskFolder.utf8) ? self : Path(HostSettings.diskFolder.utf8 + bytes)
    }

    /// The path for a report: relative if it is on the simulated disk.
    var shortText: String {
        guard !bytes.elementsEqual(HostSettings.diskFolder.utf8) else { return "." }
        let prefix = (HostSettings.diskFolder + "/").utf8
        return String(decoding: bytes.dropFirst(bytes.starts(with: prefix) ? prefix.count : 0), as: UTF8.self)
    }
}
