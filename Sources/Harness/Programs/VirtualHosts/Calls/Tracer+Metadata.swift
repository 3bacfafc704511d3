/// The calls that tell about files.
extension Tracer {
    /// The positions of the fields of a `stat` and of a `statx`, with the access time first among the times.
    private struct StatusLayout {
        let size: Int, inode: Int, mode: Int, modificationTime: Int, changeTime: Int
        let times: [Int]

        static let plain: StatusLayout = StatusLayout(
            size: 144, inode: 8, mode: 24, modificationTime: 88, changeTime: 104, times: [72, 88, 104])
        static let extended: StatusLayout = StatusLayout(
            size: 256, inode: 32, mode: 28, modificationTime: 112, changeTime: 96, times: [64, 80, 96, 112])
    }

    /// The values in a time of `utimensat` that leave it, and that set it to the present.
    private static let unchangedTime: Int = (1 << 30) - 2, presentTime: Int = (1 << 30) - 1

    func emulateMetadataCall(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        let (place, usageSize) = (thread[.buffer], 120)
        // A script may depend on a file of its own that it only looks for.
        if conditions.reportsInputs, thread.has(.path) {
            if settings.hasDisk {
                reportInput(thread.path, below: HostSettings.filesFolder)
            } else {
                reportLookup(by: thread, reads: false)
            }
        }
        switch call {
        case .stat, .fstat, .lstat, .newfstatat: return writeStatus(thread)
        case .statx:
            return rewriteResult(at: place, count: StatusLayout.extended.size, thread) { hideExtendedStatus(&$0) }
        case .statfs, .fstatfs: return rewriteResult(at: place, count: usageSize, thread) { hideUsage(&$0) }
        case .getdents, .getdents64: return listDirectory(thread)
        case .readlink, .readlinkat: return readLink(thread)
        case .utime, .utimes, .futimesat, .utimensat: return setTimes(thread)
        case _: return nil
        }
    }

    private func writeStatus(_ thread: TracedThread) -> Outcome {
        let fields = Buffer(count: StatusLayout.plain.size)
        guard thread[.buffer] != 0, let result = getStatus(for: thread, into: fields) else {
            return rewriteResult(at: thread[.buffer], count: fields.count, thread) { hideStatus(&$0) }
        }
        guard result == 0 else { return .result(result) }
        var status = fields.prefix(fields.count)
        hideStatus(&status)
        return .result(thread.write(status, at: thread[.buffer]))
    }

    /// Saves a second stop; returns `nil` if the tracer might find another file than the program, or have other rights.
    private func getStatus(for thread: TracedThread, into fields: Buffer) -> Int? {
        let (path, flags) = (thread.readPath(thread[.path]), thread[.flags].int32)
        if thread.has(.descriptor) || path.bytes.isEmpty && flags == PathFlag.emptyPath {
            return thread.descriptor(thread[thread.has(.descriptor) ? .descriptor : .directory]).map {
                system(.fstat, $0, fields)
            }
        }
        guard flags & ~PathFlag.noFollow == 0, mounts.isReadOnly(path) else { return nil }
        // A link may lead to /proc/self.
        let (withoutLinks, argumentSize) = (4, 24)
        let how = [OpenFlag.path | OpenFlag.closeOnExec, 0, withoutLinks]
        let result = system(.openat2, OpenFlag.workingDirectory, path, how, argumentSize)
        return result == Errno.noEntry ? result : Descriptor(result).map { system(.fstat, $0, fields) }
    }

    /// Gives the sockets and pipes in `/proc/self/fd` the numbers that `stat` shows.
    private func readLink(_ thread: TracedThread) -> Outcome {
        guard Int(thread.readPath(thread[.path]).parts.name.bytes.text) != nil else { return .pass }
        let length = execute(thread)
        let parts = thread.read(thread[.buffer], length).text.split(separator: ":[")
        guard parts.count == 2, ["socket", "pipe"].contains(parts[0]), let inode = Int(parts[1].dropLast()) else {
            return .result(length)
        }
        let id = FileID(device: parts[0] == "pipe" ? identities.pipeDevice : identities.socketDevice, inode: inode)
        let text = Array("\(parts[0]):[\(identities.visible(id).inode)]".utf8.prefix(thread[.count].int32))
        thread.write(text + [UInt8](zeros: max(length - text.count, 0)), at: thread[.buffer])
        return .result(text.count)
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
        fields.setField(at: 0, to: hideIdentity(in: &fields, .plain, device: fields.field(at: 0)))
    }

    private func hideExtendedStatus(_ fields: inout [UInt8]) {
        let (majorField, minorField, mountField) = (136, 140, 144)
        let (major, minor) = (fields.field(at: majorField, size: 4), fields.field(at: minorField, size: 4))
        let device = hideIdentity(in: &fields, .extended, device: minor & 0xff | major << 8 | (minor & ~0xff) << 12)
        fields.setField(at: majorField, to: device << 32)
        fields.setField(at: mountField, to: device)
    }

    /// Replaces the inode and the times, and returns the device that programs see.
    private func hideIdentity(in fields: inout [UInt8], _ layout: StatusLayout, device: Int) -> Int {
        let id = FileID(device: device, inode: fields.field(at: layout.inode))
        let isRegular = fields.field(at: layout.mode, size: 2) >> 12 == FileKind.regular.rawValue
        let real = Array(fields[layout.modificationTime..<layout.modificationTime + Time.byteCount])
        let (date, visible) = (identities.date(of: id, isRegular: isRegular, real: real), identities.visible(id))
        fields.setField(at: layout.inode, to: visible.inode)
        for offset in layout.times {
            let time: [UInt8]? =
                offset == layout.times[0]
                ? identities.accessDates[id] : offset == layout.changeTime ? identities.changeDates[id] : nil
            fields.replaceSubrange(offset..<offset + Time.byteCount, with: time ?? date)
        }
        return visible.device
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
        guard let device = thread.file?.status?.id.device else { return .pass }
        let result = execute(thread)
        var entries = thread.read(thread[.buffer], result)
        var offset = 0
        while offset < entries.count {
            entries.setField(
                at: offset, to: identities.visible(FileID(device: device, inode: entries.field(at: offset))).inode)
            offset += max(entries.field(at: offset + 16, size: 2), 1)
        }
        thread.write(entries, at: thread[.buffer])
        return .result(result)
    }

    private func setTimes(_ thread: TracedThread) -> Outcome {
        // Go dates each file of its cache that it uses, only to trim that cache, and an overlay would copy them all.
        if !settings.privateFolders.isEmpty, thread.process.name == "go", thread.path.bytes.contains("/go-build/".utf8)
        {
            return .result(0)
        }
        let followsLinks = !thread[.flags].has(PathFlag.noFollow)
        let times = thread.call.number == .utimensat ? thread.read(thread[.times], 2 * Time.byteCount) : []
        let (access, modification) =
            thread[.times] == 0 ? (Self.presentTime, Self.presentTime) : (times.field(at: 8), times.field(at: 24))
        let (result, fields) = (execute(thread), Buffer(count: StatusLayout.plain.size))
        guard result == 0, system(followsLinks ? .stat : .lstat, thread.path, fields) == 0 else {
            return .result(result)
        }
        func date(_ request: Int, at field: Int) -> [UInt8] {
            request == Self.presentTime
                ? [UInt8](time: clock.date) : Array(fields.prefix(field + Time.byteCount).suffix(Time.byteCount))
        }
        let (id, layout) = (FileID(device: fields[0], inode: fields[1]), StatusLayout.plain)
        identities.changeDates[id] = [UInt8](time: clock.date)
        if access != Self.unchangedTime { identities.accessDates[id] = date(access, at: layout.times[0]) }
        if modification != Self.unchangedTime { identities.dates[id] = date(modification, at: layout.modificationTime) }
        return .result(0)
    }
}
