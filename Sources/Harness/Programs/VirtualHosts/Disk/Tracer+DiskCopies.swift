import MeshCore

/// Copies of the disk that programs cannot tell from the original: a saved one, and a ``PreparedDisk``.
extension Tracer {
    private static let root: Path = "\(HostSettings.diskFolder)"
    private static let snapshot: Path = "/run/mesh/snapshot"
    /// The file of a copy with the last process id, and the inode numbers and the dates of the other files.
    private static let index: Path = ".mesh-identities"
    private static let lastProcessID: Path = "/proc/sys/kernel/ns_last_pid"

    func saveDisk() {
        FileTree.remove(Self.snapshot)
        system(.mkdir, Self.snapshot, 0o700)
        withoutTimer { FileTree.mirror(Self.root, to: Self.snapshot, except: Self.index) }
        writeIndex(in: Self.snapshot)
    }

    func restoreDisk() { FileStatus(path: Self.snapshot) == nil ? wipeDisk() : load(Self.snapshot) }

    func wipeDisk() {
        disk?.wipe()
        mounts.fillDisk()
        remountVolumes()
    }

    /// Fails unless a copy of the disk is all that the setup has left.
    func endSetup() {
        guard !mounts.hasChangedMemory, !hasSystemVObjects else { return fail("the setup has left more than a disk") }
        writeIndex(in: Self.root)
    }

    func reuseSetup() {
        guard let preparedDisk else { return }
        load(preparedDisk.folder.path)
        Self.lastProcessID.write("\((preparedDisk.folder.path / Self.index).content.field(at: 0))")
        digest.mix(preparedDisk.result.digest)
        setupEnd = preparedDisk.result.wakeTime
    }

    /// Ends the setup when the real one has ended.
    func reportReusedSetup() {
        setupEnd = nil
        events += preparedDisk?.result.events ?? []
    }

    private var diskFiles: [FileStatus] {
        ([Self.root] + FileTree.entries(in: Self.root)).compactMap { FileStatus(path: $0, followsLinks: false) }
    }

    private func writeIndex(in copy: Path) {
        let last: Int = Int(Self.lastProcessID.content.text.dropLast()) ?? 0
        let bytes: [UInt8] = [UInt8](words: [last]) + diskFiles.flatMap { identities.record(of: $0.id) }
        let file: Descriptor? = Descriptor(opening: copy / Self.index, OpenFlag.writeOnly | OpenFlag.create)
        if file?.write(bytes, at: 0) != bytes.count { fail("cannot copy the disk") }
    }

    private func load(_ copy: Path) {
        disk?.wipe()
        withoutTimer { FileTree.mirror(copy, to: Self.root, except: Self.index) }
        let bytes: [UInt8] = Array((copy / Self.index).wholeContent.dropFirst(8))
        let (files, size) = (diskFiles, FileIdentities.recordSize)
        guard bytes.count == files.count * size else { return fail("the copy of the disk does not fit on it") }
        for (position, file) in files.enumerated() {
            identities.restore(file.id, from: Array(bytes[position * size..<(position + 1) * size]))
            if file.kind == .pipe { hasNamedPipes = true }
        }
        remountVolumes()
    }

    private func remountVolumes() {
        do { try mounts.mountVolumes() } catch { fail(error.text) }
    }
}
