import Glibc
public import MeshCore

extension FileDirectory {
    /// Applies a repair plan, and keeps any data that it moves, truncates or overwrites in a new subfolder.
    ///
    /// The copies are durable before anything changes, so a crash during the repair loses nothing; the repair can then
    /// be planned and applied again.
    ///
    /// - Returns: The name of the new subfolder; `nil` if the plan has no steps.
    public func apply(_ plan: Storage.RepairPlan) throws(FileError) -> String? {
        invariant(isLocked, "a folder is locked before it is written")
        guard !plan.steps.isEmpty else { return nil }
        var number = 1
        while unsafe mkdirat(descriptor, "aside-\(number)", 0o700) != 0 {
            guard errno == EEXIST else { throw FileError(errno, at: path) }
            number += 1
        }
        let name = "aside-\(number)"
        let backupFolder = unsafe openat(descriptor, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard backupFolder >= 0 else { throw FileError(errno, at: "\(path)/\(name)") }
        defer { _ = close(backupFolder) }
        for step in plan.steps { try backUp(step, in: backupFolder) }
        guard fsync(backupFolder) == 0, fsync(descriptor) == 0 else { throw FileError(errno, at: path) }
        for step in plan.steps { try perform(step, backupFolder) }
        guard fsync(backupFolder) == 0, fsync(descriptor) == 0 else { throw FileError(errno, at: path) }
        return name
    }

    /// Copies the data that a step will overwrite.
    private func backUp(_ step: Storage.RepairPlan.Step, in backupFolder: Int32) throws(FileError) {
        switch step {
        case .moveAside: return
        case .cut(let file, at: let offset, byteCount: let count):
            try copy(file, from: offset, count: count, to: "\(file).from-\(offset)", in: backupFolder)
        case .writeHeader(let file, let header):
            try copy(file, from: 0, count: Int64(header.bytes(for: file).count), to: "\(file).header", in: backupFolder)
        }
    }

    private func copy(
        _ file: Storage.File, from offset: Int64, count: Int64, to name: String, in backupFolder: Int32
    ) throws(FileError) {
        let filePath = "\(path)/\(file)"
        let target = unsafe openat(backupFolder, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard target >= 0 else { throw FileError(errno, at: filePath) }
        defer { _ = close(target) }
        var done: Int64 = 0
        while done < count {
            let chunk: [UInt8]
            do {
                chunk = try read(file, at: offset + done, count: Int(min(count - done, 1 << 20)))
            } catch {
                throw .storage(folder: path, error)
            }
            guard !chunk.isEmpty else { break }
            try FileLane.writeAll(chunk, to: target, at: done, filePath)
            done += Int64(chunk.count)
        }
        guard fsync(target) == 0 else { throw FileError(errno, at: filePath) }
    }

    private func perform(_ step: Storage.RepairPlan.Step, _ backupFolder: Int32) throws(FileError) {
        let name = step.file.description
        if case .moveAside = step {
            guard unsafe renameat(descriptor, name, backupFolder, name) == 0 else { throw FileError(errno, at: path) }
            return
        }
        let target = unsafe openat(descriptor, name, O_RDWR | O_CLOEXEC)
        guard target >= 0 else { throw FileError(errno, at: "\(path)/\(name)") }
        defer { _ = close(target) }
        switch step {
        case .moveAside: break
        case .cut(_, at: let offset, byteCount: let count):
            try FileLane.writeZeros(to: target, from: offset, upTo: offset + count, "\(path)/\(name)")
        case .writeHeader(let file, let header):
            try FileLane.writeAll(header.bytes(for: file), to: target, at: 0, "\(path)/\(name)")
        }
        guard fsync(target) == 0 else { throw FileError(errno, at: "\(path)/\(name)") }
    }
}
