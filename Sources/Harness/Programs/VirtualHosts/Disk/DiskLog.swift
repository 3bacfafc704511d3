/// The operations on a disk that are not durable yet, and the rules by which they become durable.
///
/// Every operation has a position in one sequence. The entries are kept where a sync finds them: those about content
/// in an ``UnsyncedFile`` each, and the others in the ``Journal``.
///
/// Under POSIX, a sync covers only its file, range or directory. Under ext4, the journal commits a prefix of the whole
/// sequence, with the truncations in it and the data whose write-back it has started.
final class DiskLog {
    /// A part of a file, or a directory.
    typealias Extent = (inode: Int, range: Range<Int>)

    private struct Sync {
        let position: Int
        let extents: [Extent]
        let isOfDisk: Bool
    }

    /// The default of the mount option `commit`.
    private static let commitInterval: Int = 5 * Time.second
    /// The defaults of `vm.dirty_expire_centisecs` and `vm.dirty_writeback_centisecs`.
    private static let writeBack: (age: Int, interval: Int) = (30 * Time.second, 5 * Time.second)

    let isExt4: Bool
    var journal: Journal = Journal()
    /// By inode.
    private(set) var files: [Int: UnsyncedFile] = [:]
    private(set) var position: Int = 0
    /// The number of files at which to look for deleted ones.
    private var fileLimit: Int = 16
    private var syncs: [Int: Sync] = [:]
    /// By inode, the fault that has hit its last sync.
    private var syncFaults: [Int: StorageFault] = [:]
    /// The files that the next commit may concern.
    private var uncommittedFiles: Set<Int> = []
    /// The open files that are written back when they are closed.
    private var closingFiles: [Int] = []
    private(set) var now: Int
    private var commitTime: Int = .max
    private var writeBackTime: Int = .max

    init(isExt4: Bool, now: Int) {
        self.isExt4 = isExt4
        self.now = now
    }

    private func nextPosition() -> Int {
        if isExt4 { commitTime = min(commitTime, now + Self.commitInterval) }
        position += 1
        return position
    }

    // MARK: Changes

    private func change(_ descriptor: Descriptor, _ status: FileStatus, _ body: (UnsyncedFile) -> Int) -> Int? {
        let inode = status.id.inode
        noticeCloses()
        if files.count > fileLimit { forgetDeletedFiles() }
        guard status.kind == .regular, let file = files[inode] ?? UnsyncedFile(descriptor, size: status.size) else {
            return nil
        }
        files[inode] = file
        if isExt4, file.writeBackTime == .max || !file.isDirty && !file.isMapped { scheduleWriteBack(of: file) }
        let result = body(file)
        if isExt4 { uncommittedFiles.insert(inode) }
        if file.flushesOnClose, !closingFiles.contains(inode), file.file.hasWriter { closingFiles.append(inode) }
        if file.needsCompaction { file.compact(keeping: syncs.values.map(\.position)) }
        if file.needsCommit { commit(through: position) }
        return result
    }

    /// Performs and logs a call that writes a range.
    func write(_ descriptor: Descriptor, _ status: FileStatus, _ range: Range<Int>, _ call: () -> Int) -> Int {
        change(descriptor, status) { $0.write(range, at: nextPosition(), call) } ?? call()
    }

    /// Performs and logs a call that punches a hole, or that sets the size if the range is unbounded.
    func free(_ descriptor: Descriptor, _ status: FileStatus, _ range: Range<Int>, _ call: () -> Int) -> Int {
        change(descriptor, status) { file in
            let result = file.free(range, at: nextPosition(), call)
            guard isExt4, result >= 0 else { return result }
            // The option auto_da_alloc protects a file that is replaced by way of a truncation.
            if file.size() == 0 { file.flushesOnClose = true }
            file.order(range, at: position, isFreed: true)
            return result
        } ?? call()
    }

    func willMap(_ descriptor: Descriptor, _ status: FileStatus) {
        _ = change(descriptor, status) { file in
            file.willMap()
            return 0
        }
    }

    func record(_ change: Journal.Change) {
        noticeCloses()
        // The option auto_da_alloc also protects a file that is replaced by way of a rename.
        if isExt4, case .renamed(_, let target, _?) = change,
            let status = FileStatus(path: target.path, followsLinks: false)
        {
            startWriteBack(of: (status.id.inode, .wholeFile))
        }
        journal.append(change, at: nextPosition())
        if journal.isFull { commit(through: journal.entries[0].position) }
    }

    /// Forgets the files that have no name, and that no power failure can bring back.
    private func forgetDeletedFiles() {
        let restorable = Set(journal.entries.compactMap { $0.change.heldFile?.status?.id.inode })
        files = files.filter { restorable.contains($0.key) || $0.value.file.status?.linkCount != 0 }
        fileLimit = 2 * files.count + 16
    }

    /// Frees the space of deleted files by making their removal durable, as a file system does before it is full.
    func reclaimSpace() {
        if let last = journal.entries.last(where: { $0.change.heldFile != nil }) { commit(through: last.position) }
        forgetDeletedFiles()
    }

    // MARK: Commits and write-back

    func commit(through last: Int) {
        journal.commit(through: last)
        uncommittedFiles = uncommittedFiles.filter { inode in
            files[inode]?.commit(through: last)
            forgetIfDurable(inode)
            return files[inode]?.awaitsCommit(after: last) == true
        }
        if last >= position { commitTime = .max }
    }

    private func forgetIfDurable(_ inode: Int) {
        if files[inode]?.canBeForgotten == true { files[inode] = nil }
    }

    /// Under ext4, lets the next commit wait for the present data of an extent.
    func startWriteBack(of extent: Extent) {
        guard isExt4, let file = files[extent.inode] else { return }
        file.mark(extent.range, at: nextPosition())
        guard file.isDirty else { return forgetIfDurable(extent.inode) }
        file.order(extent.range, at: position, isFreed: false)
        uncommittedFiles.insert(extent.inode)
        if file.needsCommit { commit(through: position) }
    }

    /// Catches up on `close`, at which programs do not stop; it must precede each operation and each `open`.
    func noticeCloses() {
        while let index = closingFiles.firstIndex(where: { files[$0]?.file.hasWriter != true }) {
            let inode = closingFiles.remove(at: index)
            files[inode]?.flushesOnClose = false
            startWriteBack(of: (inode, .wholeFile))
        }
    }

    private func scheduleWriteBack(of file: UnsyncedFile) {
        file.writeBackTime = ((now + Self.writeBack.age) / Self.writeBack.interval + 1) * Self.writeBack.interval
        writeBackTime = min(writeBackTime, file.writeBackTime)
    }

    /// Does what the kernel would have done since the last step, so that no timer has to wake the host.
    func advance(to time: Int) {
        noticeCloses()
        now = time
        var isDue = commitTime <= now
        if writeBackTime <= now {
            for (inode, file) in files where file.writeBackTime <= now {
                startWriteBack(of: (inode, .wholeFile))
                if file.isMapped { scheduleWriteBack(of: file) } else { file.writeBackTime = .max }
                isDue = true
            }
            writeBackTime = files.values.map(\.writeBackTime).min() ?? .max
        }
        if isDue { commit(through: position) }
    }

    // MARK: Syncs

    /// - Parameter extents: `nil` for the whole disk.
    func beginSync(_ number: Int, of extents: [Extent]?) {
        noticeCloses()
        let start = nextPosition()
        let covered = (extents ?? files.keys.map { ($0, .wholeFile) }).map { extent -> Extent in
            // POSIX promises the size with the data, which must not bring back what a truncation has removed.
            !isExt4 && files[extent.inode]?.lastCut != nil ? (extent.inode, .wholeFile) : extent
        }
        for (inode, range) in covered { files[inode]?.mark(range, at: start) }
        syncs[number] = Sync(position: start, extents: covered, isOfDisk: extents == nil)
    }

    func isSyncing(_ number: Int) -> Bool { syncs[number] != nil }

    func completeSync(_ number: Int, fault: StorageFault?) {
        guard let sync = syncs.removeValue(forKey: number) else { return }
        for extent in sync.extents { syncFaults[extent.inode] = fault }
        guard fault != .lyingSync else { return }
        if isExt4 || sync.isOfDisk && fault == nil { commit(through: sync.position) }
        for (inode, range) in sync.extents {
            if fault == nil { journal.commit { $0.position <= sync.position && $0.owners.contains(inode) } }
            files[inode]?.persistSize(for: isExt4 ? range : .wholeFile, through: sync.position)
            files[inode]?.persistPages(range, through: sync.position, fails: fault != nil)
            forgetIfDurable(inode)
        }
    }

    /// Completes "a sync of the file" to say why a change at a position is not durable.
    func reasonForLoss(of inode: Int, at position: Int) -> String {
        if syncFaults[inode] == .lyingSync { return "was ignored by the disk" }
        if syncFaults[inode] == .failedSync || files[inode]?.dropped.isEmpty == false { return "had failed" }
        let isCovered = syncs.values.contains { sync in
            sync.position >= position && (sync.isOfDisk || sync.extents.contains { $0.inode == inode })
        }
        return isCovered ? "had not finished" : "would have prevented this"
    }
}
