/// The disk of a host: real files in memory, a log of what is not durable yet, and faults.
final class Disk {
    private static let root: Path = "\(HostSettings.diskFolder)"

    var conditions: HostConditions = HostConditions()
    private(set) var log: DiskLog
    private let device: Int?
    private let sectorSize: Int
    private var random: RandomStream
    /// For ``PowerFailure/progress``.
    private var progress: RandomStream
    private var faults: [StorageFault] = []
    private var syncCount: Int = 0

    init(_ settings: HostSettings) {
        log = DiskLog(isExt4: settings.fileSystem == .ext4, now: 0)
        device = FileStatus(path: Self.root)?.id.device
        sectorSize = settings.sectorSize
        random = RandomStream(seed: settings.seed, purpose: 4)
        progress = RandomStream(seed: settings.seed, purpose: 7)
    }

    func holds(_ status: FileStatus) -> Bool { status.id.device == device }
    func holdsEntry(_ path: Path) -> Bool { FileStatus(path: path.parts.directory).map(holds) ?? false }

    /// Returns the entry that a path names, if it is on this disk.
    func entry(_ path: Path) -> Journal.Name? {
        let (directory, name) = path.parts
        guard let parent = Descriptor(opening: directory, OpenFlag.path), let status = parent.status, holds(status)
        else {
            return nil
        }
        return Journal.Name(path: parent.name.onDisk / name, directory: status.id.inode)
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
        guard let pattern else { return flipBit(in: paths) { $0.dataRanges(in: .wholeFile) } }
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

    // MARK: Syncs

    /// Starts to sync some extents, or everything, and returns the number of the sync.
    func beginSync(of extents: [DiskLog.Extent]?) -> Int {
        syncCount += 1
        log.beginSync(syncCount, of: extents)
        return syncCount
    }

    /// Returns whether the sync reports success.
    func completeSync(_ number: Int) -> Bool {
        guard log.isSyncing(number) else { return true }
        let fault: StorageFault? = hits(.lyingSync) ? .lyingSync : hits(.failedSync) ? .failedSync : nil
        log.completeSync(number, fault: fault)
        return fault != .failedSync
    }

    func syncEverything() { log.completeSync(beginSync(of: nil), fault: nil) }

    /// Drops pages of a file from the page cache, and starts to write those that are dirty.
    func evict(_ range: Range<Int>, of status: FileStatus) {
        guard holds(status), range.lowerBound < status.size else { return }
        log.files[status.id.inode]?.evict(range.upperBound < status.size ? range : range.lowerBound..<Int.max)
        log.startWriteBack(of: (status.id.inode, range))
    }

    // MARK: Losses

    /// Returns what has happened to each file.
    func losePower(tears: Bool) -> [String] {
        var failure = PowerFailure(log: log, tears: tears, sectorSize: sectorSize, random: random, progress: progress)
        let phrases = failure.perform()
        random = failure.random
        progress = failure.progress
        forgetChanges()
        return phrases
    }

    private func forgetChanges() { log = DiskLog(isExt4: log.isExt4, now: log.now) }

    func wipe() {
        forgetChanges()
        for name in FileTree.names(in: Self.root) { FileTree.remove(Self.root / name) }
    }
}
