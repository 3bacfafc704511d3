/// The disk of a host: real files in memory, with a record of what is not durable yet.
///
/// It promises what POSIX does and no more. A sync of a file makes its content durable, but not its name; that takes a
/// sync of its directory. Changes of names become durable in order, as in a journal.
final class Disk {
    /// A name in a directory.
    struct Entry {
        var path: Path
        var directory: Int
    }

    enum NameChange {
        case created(Entry)
        case removed(Entry, Descriptor)
        case renamed(Entry, Entry, replacing: Descriptor?)
        case exchanged(Entry, Entry)

        var removedFile: Descriptor? {
            switch self {
            case .removed(_, let file): file
            case .renamed(_, _, let replaced): replaced
            case .created, .exchanged: nil
            }
        }

        var directories: [Int] { entries.map(\.directory) }

        var entries: [Entry] {
            switch self {
            case .created(let entry), .removed(let entry, _): [entry]
            case .renamed(let first, let second, _), .exchanged(let first, let second): [first, second]
            }
        }
    }

    private static let root: Path = "\(HostSettings.diskFolder)"
    private static let snapshot: Path = "/run/mesh/snapshot"
    /// The most changes of names that stay open, as a journal is finite too; each may keep a deleted file in memory.
    private static let nameLimit: Int = 512

    var conditions: HostConditions = HostConditions()
    private let device: Int?
    private let sectorSize: Int
    private var random: RandomStream
    private var faults: [StorageFault] = []
    /// By inode.
    private var files: [Int: UnsyncedFile] = [:]
    /// The number of files at which to look for deleted ones.
    private var fileLimit: Int = 16
    private var names: [NameChange] = []
    private var durableNameCount: Int = 0
    /// The syncs in progress, with the number of name changes and the files that each covers.
    private var syncs: [Int: (nameCount: Int, inodes: [Int])] = [:]
    private var syncCount: Int = 0

    init(_ settings: HostSettings) {
        device = FileStatus(path: Self.root)?.id.device
        sectorSize = settings.sectorSize
        random = RandomStream(seed: settings.seed, purpose: 4)
    }

    func holds(_ status: FileStatus) -> Bool { status.id.device == device }
    func holdsEntry(_ path: Path) -> Bool { FileStatus(path: path.parts.directory).map(holds) ?? false }

    /// Returns the entry that a path names, if it is on this disk.
    func entry(_ path: Path) -> Entry? {
        let (directory, name) = path.parts
        guard let parent = Descriptor(opening: directory, OpenFlag.path), let status = parent.status, holds(status)
        else {
            return nil
        }
        return Entry(path: parent.path.target / name, directory: status.id.inode)
    }

    // MARK: Faults

    private func share(of fault: StorageFault) -> Int {
        conditions.faultShares.isEmpty ? 0 : conditions.faultShares[Int(fault.rawValue)]
    }

    var isFull: Bool { share(of: .full) > 0 }

    /// Decides whether a fault hits the present operation.
    func hits(_ fault: StorageFault) -> Bool {
        let share = share(of: fault)
        guard conditions.nextFaults.contains(fault) || share > 0 && random.number(below: 1_000_000) < share else {
            return false
        }
        conditions.nextFaults.removeAll { $0 == fault }
        note(fault)
        return true
    }

    func note(_ fault: StorageFault) { faults.append(fault) }

    func takeFaults() -> [StorageFault] {
        defer { faults = [] }
        return faults
    }

    func flippingBit(_ bytes: [UInt8]) -> [UInt8] {
        var bytes = bytes
        if !bytes.isEmpty { bytes[random.number(below: bytes.count)] ^= 1 << random.number(below: 8) }
        return bytes
    }

    func randomOffset(in status: FileStatus) -> Int { random.number(below: status.size / sectorSize) * sectorSize }

    /// Flips a bit, if there is any, and says where.
    ///
    /// Without a pattern, each byte that is not part of a hole is equally likely. With one, each matching file is, and
    /// the zeros that pad it are spared.
    func corrupt(matching pattern: String?) -> (path: String, offset: Int)? {
        var paths = FileTree.files(in: Self.root)
        guard let pattern else { return flipBit(in: paths) { $0.dataRanges(in: 0..<Int.max) } }
        let wildcards: [UInt8?] = pattern.utf8.map { $0 == UInt8(ascii: "*") ? nil : $0 }
        paths.removeAll { !Array($0.shortText.utf8).matches(pattern: wildcards) }
        while !paths.isEmpty {
            let path = paths.remove(at: random.number(below: paths.count))
            if let byte = flipBit(in: [path], ranges: \.unpaddedRanges) { return byte }
        }
        return nil
    }

    private func flipBit(in paths: [Path], ranges: (Descriptor) -> [Range<Int>]) -> (path: String, offset: Int)? {
        let files = paths.compactMap { Descriptor(opening: $0, OpenFlag.readWrite) }
        let parts = files.flatMap { file in ranges(file).map { (file: file, range: $0) } }
        var position = random.number(below: parts.reduce(0) { $0 + $1.range.count })
        for (file, range) in parts {
            let offset = range.lowerBound + position
            if range.contains(offset) {
                file.write(flippingBit(file.read(at: offset, count: 1)), at: offset)
                return (file.name.shortText, offset)
            }
            position -= range.count
        }
        return nil
    }

    // MARK: Changes

    private func unsynced(_ descriptor: Descriptor, _ status: FileStatus) -> UnsyncedFile? {
        guard holds(status), status.kind == .regular else { return nil }
        if files.count > fileLimit { forgetDeletedFiles() }
        if files[status.id.inode] == nil { files[status.id.inode] = UnsyncedFile(descriptor) }
        return files[status.id.inode]
    }

    func willChange(_ descriptor: Descriptor, _ status: FileStatus, _ range: Range<Int>, onlyData: Bool = false) {
        unsynced(descriptor, status)?.willChange(range, onlyData: onlyData)
    }

    func willMap(_ descriptor: Descriptor, _ status: FileStatus) { unsynced(descriptor, status)?.willMap() }

    func mappedFile(_ inode: Int) -> Descriptor? { files[inode]?.file }

    func record(_ change: NameChange) {
        names.append(change)
        if names.count > Self.nameLimit { commitNames(until: durableNameCount + 1) }
    }

    private func commitNames(until count: Int) {
        guard count > durableNameCount else { return }
        names.removeFirst(count - durableNameCount)
        durableNameCount = count
    }

    /// Forgets the files that have no name, and that no power failure can bring back.
    private func forgetDeletedFiles() {
        let restorable = Set(names.compactMap { $0.removedFile?.status?.id.inode })
        files = files.filter { restorable.contains($0.key) || $0.value.file.status?.linkCount != 0 }
        fileLimit = 2 * files.count + 16
    }

    /// Frees the space of deleted files by making their removal durable, as a file system does before it is full.
    func reclaimSpace() {
        commitNames(until: durableNameCount + (names.lastIndex { $0.removedFile != nil } ?? -1) + 1)
        forgetDeletedFiles()
    }

    // MARK: Syncs

    /// Starts to sync a file, a directory or everything, and returns the number of the sync.
    func beginSync(of status: FileStatus?) -> Int {
        syncCount += 1
        let inodes = status.map { [$0.id.inode] } ?? Array(files.keys)
        let lastName = names.lastIndex { change in status.map { change.directories.contains($0.id.inode) } ?? true }
        for inode in inodes { files[inode]?.beginSync(syncCount) }
        syncs[syncCount] = (lastName.map { durableNameCount + $0 + 1 } ?? 0, inodes)
        return syncCount
    }

    /// Returns whether the sync reports success.
    func completeSync(_ number: Int) -> Bool {
        guard syncs[number] != nil else { return true }
        defer { syncs[number] = nil }
        if hits(.lyingSync) { return true }
        let fails = hits(.failedSync)
        apply(number, fails: fails)
        return !fails
    }

    private func apply(_ number: Int, fails: Bool) {
        guard let sync = syncs.removeValue(forKey: number) else { return }
        if !fails { commitNames(until: sync.nameCount) }
        for inode in sync.inodes {
            files[inode]?.completeSync(number, fails: fails)
            if files[inode]?.isDurable == true { files[inode] = nil }
        }
    }

    func syncEverything() { apply(beginSync(of: nil), fails: false) }

    /// Drops pages of a file from the page cache; a count of 0 reaches to its end.
    func evict(from offset: Int, count: Int, of status: FileStatus) {
        guard holds(status), (0..<status.size).contains(offset), count >= 0 else { return }
        files[status.id.inode]?.evict(offset..<(count == 0 || count >= status.size - offset ? .max : offset + count))
    }

    // MARK: Losses

    /// Returns what has happened to each file.
    func losePower(tears: Bool) -> [String] {
        var comparison = FileComparison(files.values.map(\.file.path.target) + names.flatMap(\.entries).map(\.path))
        for inode in files.keys.sorted() {
            comparison.revertedBytes[inode] = files[inode]?.losePower(tears: tears, sectorSize: sectorSize, &random)
        }
        for change in names.dropFirst(tears ? random.number(below: names.count + 1) : 0).reversed() { undo(change) }
        forgetChanges()
        return comparison.changes
    }

    private func undo(_ change: NameChange) {
        func restore(_ file: Descriptor, at path: Path) {
            let (here, followsLinks) = (OpenFlag.workingDirectory, 0x400)
            if system(.linkat, here, file.path, here, path, followsLinks) < 0 { FileTree.recreate(file, at: path) }
        }
        switch change {
        case .created(let entry): FileTree.remove(entry.path)
        case .removed(let entry, let file): restore(file, at: entry.path)
        case .renamed(let source, let target, let replaced):
            system(.rename, target.path, source.path)
            if let replaced { restore(replaced, at: target.path) }
        case .exchanged(let first, let second):
            let (here, exchange) = (OpenFlag.workingDirectory, 2)
            system(.renameat2, here, first.path, here, second.path, exchange)
        }
    }

    private func forgetChanges() {
        durableNameCount += names.count
        (files, names, syncs) = ([:], [], [:])
    }

    func wipe() {
        forgetChanges()
        for name in FileTree.names(in: Self.root) { FileTree.remove(Self.root / name) }
    }

    func save() {
        FileTree.remove(Self.snapshot)
        system(.mkdir, Self.snapshot, 0o700)
        FileTree.copyContent(of: Self.root, to: Self.snapshot)
    }

    func restore() {
        wipe()
        FileTree.copyContent(of: Self.snapshot, to: Self.root)
    }
}
