/// The device numbers, inode numbers and times of files as programs see them.
struct FileIdentities {
    private var numbers: [FileID: Int] = [:]
    /// How many numbers each device has used.
    private var counts: [Int: Int] = [:]
    private var devices: [Int: Int] = [:]
    /// The dates of the changes that programs have made.
    private var dates: [FileID: Int] = [:]
    /// The files whose times programs have set.
    private var explicit: Set<FileID> = []
    private let kernelDevices: [Int] = ["/proc", "/sys", "/sys/fs/cgroup"].compactMap {
        FileStatus(path: $0)?.id.device
    }
    /// The real date at the start, from the clock that stamps files.
    private let realStart: Int = {
        let (time, coarseClock) = (Buffer(count: 16), 5)
        system(.clock_gettime, coarseClock, time)
        return time[0] * Time.second + time[1]
    }()

    func isKernelFile(_ status: FileStatus) -> Bool { kernelDevices.contains(status.id.device) }

    /// Returns the identity that programs see, whose numbers are in the order of first use.
    mutating func visible(_ id: FileID) -> FileID {
        if numbers[id] == nil { renumber(id) }
        if devices[id.device] == nil { devices[id.device] = devices.count + 1 }
        return FileID(device: devices[id.device] ?? 0, inode: numbers[id] ?? 0)
    }

    private mutating func renumber(_ id: FileID) {
        counts[id.device, default: 0] += 1
        numbers[id] = counts[id.device]
    }

    /// Notes a new file, which may have the real number of a deleted one.
    mutating func renew(_ id: FileID, at date: Int) {
        renumber(id)
        touch(id, at: date)
    }

    mutating func touch(_ id: FileID, at date: Int) { dates[id] = date }

    mutating func useRealTime(of id: FileID) {
        dates[id] = nil
        explicit.insert(id)
    }

    /// Returns the time of a file's last change, which is the real one only for a regular file from before the run.
    func date(of id: FileID, mode: Int, real: Int) -> Int {
        let isOld = mode >> 12 == FileKind.regular.rawValue && real < realStart && !kernelDevices.contains(id.device)
        return dates[id] ?? (isOld || explicit.contains(id) ? real : HostConditions().epoch)
    }
}

/// The calls that tell about files.
extension Tracer {
    func emulateMetadataCall(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .stat, .fstat, .lstat: return writeStatus(at: thread[1], isOfDescriptor: call == .fstat, thread)
        case .newfstatat:
            let emptyPath = 0x1000
            let isOfDescriptor = thread[3].int32 == emptyPath && thread.read(thread[1], 1) == [0]
            return writeStatus(at: thread[2], isOfDescriptor: isOfDescriptor, thread)
        case .statx: return rewriteResult(at: thread[4], count: 256, thread) { hideExtendedStatus(&$0) }
        case .statfs, .fstatfs: return rewriteResult(at: thread[1], count: 120, thread) { hideUsage(&$0) }
        case .getdents, .getdents64: return listDirectory(thread)
        case .utime, .utimes: return setTimes(of: thread.resolve(thread[0]), isExplicit: thread[1] != 0)
        case .futimesat, .utimensat:
            let (unchanged, present) = ((1 << 30) - 2, (1 << 30) - 1)
            let fraction = thread[2] == 0 ? present : thread.readWord(thread[2] + 24)
            guard fraction != unchanged else { return .pass }
            return setTimes(of: thread.resolve(thread[1], in: thread[0]), isExplicit: fraction != present)
        case _: return nil
        }
    }

    /// The tracer's copy of a descriptor saves a second stop; a path may mean another file in the program.
    private func writeStatus(at address: Int, isOfDescriptor: Bool, _ thread: TracedThread) -> Outcome {
        let fields = Buffer(count: 144)
        guard isOfDescriptor, address != 0, let file = thread.descriptor(thread[0]), system(.fstat, file, fields) == 0
        else { return rewriteResult(at: address, count: fields.count, thread) { hideStatus(&$0) } }
        var status = fields.prefix(fields.count)
        hideStatus(&status)
        return .result(thread.write(status, at: address))
    }

    private func rewriteResult(
        at address: Int, count: Int, _ thread: TracedThread, _ change: (inout [UInt8]) -> Void
    ) -> Outcome {
        let result = execute(thread)
        var fields = result == 0 ? thread.read(address, count) : []
        guard fields.count == count else { return .result(result) }
        change(&fields)
        return .result(thread.write(fields, at: address))
    }

    private func hideStatus(_ fields: inout [UInt8]) {
        let id = FileID(device: fields.field(at: 0), inode: fields.field(at: 8))
        let date = identities.date(of: id, mode: fields.field(at: 24, size: 4), real: fields.time(at: 88) ?? 0)
        let visible = identities.visible(id)
        fields.replaceSubrange(0..<16, with: [UInt8](words: [visible.device, visible.inode]))
        for offset in [72, 88, 104] { fields.replaceSubrange(offset..<offset + 16, with: [UInt8](time: date)) }
    }

    private func hideExtendedStatus(_ fields: inout [UInt8]) {
        let (major, minor) = (fields.field(at: 136, size: 4), fields.field(at: 140, size: 4))
        let id = FileID(device: minor & 0xff | major << 8 | (minor & ~0xff) << 12, inode: fields.field(at: 32))
        let date = identities.date(of: id, mode: fields.field(at: 28, size: 2), real: fields.time(at: 112) ?? 0)
        let visible = identities.visible(id)
        fields.setField(at: 32, to: visible.inode)
        // The major and the minor number, and the number of the mount.
        fields.replaceSubrange(136..<152, with: [UInt8](words: [visible.device << 32, visible.device]))
        for offset in [64, 80, 96, 112] { fields.replaceSubrange(offset..<offset + 16, with: [UInt8](time: date)) }
    }

    /// Makes every file system 64 GiB large and half full, except a disk with a capacity or without space.
    private func hideUsage(_ fields: inout [UInt8]) {
        let blockSize = max(fields.field(at: 8), 1)
        fields.replaceSubrange(40..<64, with: [UInt8](words: [1 << 24, 1 << 23, 0]))
        guard settings.capacity == 0 || abs(fields.field(at: 16) * blockSize - settings.capacity) >= blockSize else {
            return
        }
        let blocks = (64 << 30) / blockSize
        let free = disk?.isFull == true ? 0 : blocks / 2
        fields.replaceSubrange(16..<40, with: [UInt8](words: [blocks, free, free]))
    }

    private func listDirectory(_ thread: TracedThread) -> Outcome {
        guard let device = thread.descriptor(thread[0])?.status?.id.device else { return .pass }
        let result = execute(thread)
        var entries = thread.read(thread[1], result)
        var offset = 0
        while offset < entries.count {
            entries.setField(
                at: offset, to: identities.visible(FileID(device: device, inode: entries.field(at: offset))).inode)
            offset += max(entries.field(at: offset + 16, size: 2), 1)
        }
        thread.write(entries, at: thread[1])
        return .result(result)
    }

    private func setTimes(of path: Path, isExplicit: Bool) -> Outcome {
        guard let id = FileStatus(path: path)?.id else { return .pass }
        if isExplicit { identities.useRealTime(of: id) } else { identities.touch(id, at: clock.date) }
        return .pass
    }
}
