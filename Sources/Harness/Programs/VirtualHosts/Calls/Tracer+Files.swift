/// The calls that change files and their names, which the ``Disk`` must know of to undo them.
extension Tracer {
    func emulateFileCall(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        func path(_ index: Int) -> Path { thread.resolve(thread[index]) }
        func path(in index: Int) -> Path { thread.resolve(thread[index + 1], in: thread[index]) }
        switch call {
        case .open: return openFile(thread, flagsIndex: 1) { path(0) }
        case .openat: return openFile(thread, flagsIndex: 2) { path(in: 0) }
        case .creat: return openFile(thread, flagsIndex: nil) { path(0) }
        case .mkdir, .mknod: return create(path(0), thread)
        case .mkdirat, .mknodat: return create(path(in: 0), thread)
        case .link, .symlink: return create(path(1), thread)
        case .linkat: return create(path(in: 2), thread)
        case .symlinkat: return create(path(in: 1), thread)
        case .unlink, .rmdir: return remove(path(0), thread)
        case .unlinkat: return remove(path(in: 0), thread)
        case .rename: return rename(path(0), to: path(1), thread)
        case .renameat, .renameat2: return rename(path(in: 0), to: path(in: 2), thread)
        case .truncate: return resize(Descriptor(opening: path(0), OpenFlag.path), to: thread[1], thread)
        case .ftruncate: return resize(thread.descriptor(thread[0]), to: thread[1], thread)
        case .fallocate: return allocate(thread)
        case .fadvise64:
            let dontNeed = 4
            if thread[3].int32 == dontNeed, let status = thread.descriptor(thread[0])?.status,
                let range = Range(offset: thread[1], count: thread[2])
            {
                disk?.evict(range, of: status)
            }
            return .pass
        case .mmap: return map(thread)
        case .fsync, .fdatasync, .sync, .syncfs, .msync: return sync(call, thread)
        case _: return observe(call, thread) ? .pass : emulateMetadataCall(call, thread)
        }
    }

    private func openFile(_ thread: TracedThread, flagsIndex: Int?, _ path: () -> Path) -> Outcome {
        let flags = flagsIndex.map { thread[$0] } ?? OpenFlag.writeOnly | OpenFlag.create | OpenFlag.truncate
        disk?.log.noticeCloses()
        if !settings.privateFolders.isEmpty { reportUse(of: path(), flags: flags) }
        guard hasNamedPipes || flags.has(OpenFlag.create | OpenFlag.truncate | OpenFlag.append) else { return .pass }
        let path = path()
        if disk == nil, path == "\(HostSettings.assertionsFile)" { return .result(openAssertions(thread)) }
        guard let status = FileStatus(path: path) else {
            guard flags.has(OpenFlag.create) else { return .pass }
            if let disk, disk.holdsEntry(path), disk.hits(.full) { return .result(Errno.noSpace) }
            let number = execute(thread)
            if number >= 0, let file = thread.descriptor(number) { didCreate(file.path.target) }
            return .result(number)
        }
        if status.kind == .pipe, let flagsIndex, !flags.has(OpenFlag.nonblocking | OpenFlag.path) {
            // A reader need not wait for a writer, because its first read does.
            let number = execute(thread, nil, thread.arguments.prefix(flagsIndex) + [flags | OpenFlag.nonblocking])
            if number >= 0 { thread.descriptor(number)?.flags &= ~OpenFlag.nonblocking }
            return number == Errno.noReader ? .wait(.anything(since: progress)) : .result(number)
        }
        return flags.has(OpenFlag.truncate) ? resize(Descriptor(opening: path, OpenFlag.path), to: 0, thread) : .pass
    }

    private func reportUse(of path: Path, flags: Int) {
        guard let access = FileUse.Access(flags: flags),
            let directory = Descriptor(opening: path.parts.directory, OpenFlag.path),
            case let name = (directory.name / path.parts.name).bytes.text,
            settings.privateFolders.contains(where: name.hasPrefix)
        else { return }
        events.append(.opens(path: name, access, size: access == .appends ? FileStatus(path: path)?.size ?? 0 : 0))
    }

    private func create(_ path: Path, _ thread: TracedThread) -> Outcome {
        if let disk, disk.holdsEntry(path), FileStatus(path: path) == nil, disk.hits(.full) {
            return .result(Errno.noSpace)
        }
        let result = execute(thread)
        if result == 0 { didCreate(path, isLink: thread.call.number == .link || thread.call.number == .linkat) }
        return .result(result)
    }

    private func didCreate(_ path: Path, isLink: Bool = false) {
        guard let status = FileStatus(path: path, followsLinks: false) else { return }
        if status.kind == .pipe { hasNamedPipes = true }
        if !isLink { identities.renew(status.id, at: clock.date) }
        didChangeDirectory(of: path)
        if let entry = disk?.entry(path) { disk?.log.record(.created(entry)) }
    }

    private func didChangeDirectory(of path: Path) {
        if let status = FileStatus(path: path.parts.directory) { identities.touch(status.id, at: clock.date) }
    }

    private func remove(_ path: Path, _ thread: TracedThread) -> Outcome {
        let (entry, file) = (disk?.entry(path), Descriptor(opening: path, OpenFlag.path | OpenFlag.noFollow))
        let result = execute(thread)
        guard result == 0 else { return .result(result) }
        didChangeDirectory(of: path)
        if let entry, let file { disk?.log.record(.removed(entry, file)) }
        return .result(0)
    }

    private func rename(_ source: Path, to target: Path, _ thread: TracedThread) -> Outcome {
        let exchanges = thread.call.number == .renameat2 && thread[4].has(2)
        let (from, to) = (disk?.entry(source), disk?.entry(target))
        let replaced = Descriptor(opening: target, OpenFlag.path | OpenFlag.noFollow)
        let isSameFile = replaced?.status?.id == FileStatus(path: source, followsLinks: false)?.id
        var result = execute(thread)
        if result == Errno.otherDevice, !settings.privateFolders.isEmpty,
            withoutTimer({ Overlays.makeMovable(source, to: target) })
        {
            let (here, flags) = (OpenFlag.workingDirectory, thread.call.number == .renameat2 ? thread[4] : 0)
            result = system(.renameat2, here, source, here, target, flags)
        }
        guard result == 0, !isSameFile else { return .result(result) }
        for path in [source, target] { didChangeDirectory(of: path) }
        if let from, let to {
            disk?.log.record(exchanges ? .exchanged(from, to) : .renamed(from, to, replacing: replaced))
        }
        return .result(0)
    }

    private func resize(_ file: Descriptor?, to size: Int, _ thread: TracedThread) -> Outcome {
        guard let file, let status = file.status, status.kind == .regular, size >= 0 else { return .pass }
        identities.touch(status.id, at: clock.date)
        guard let disk, disk.holds(status) else { return .pass }
        _ = disk.log.free(file, status, min(size, status.size)..<Int.max) { execute(thread) }
        return .pass
    }

    private func allocate(_ thread: TracedThread) -> Outcome {
        guard let disk, let file = thread.descriptor(thread[0]), let status = file.status, disk.holds(status),
            (0..<1 << 50).contains(thread[2]), (1..<1 << 50).contains(thread[3])
        else { return .pass }
        let (mode, end, keepSize) = (thread[1].int32, thread[2] + thread[3], 1)
        let onlyReserves = mode == 0 || mode == keepSize
        if onlyReserves, disk.hits(.full) { return .result(Errno.noSpace) }
        guard onlyReserves else {
            _ = disk.log.free(file, status, thread[2]..<end) { execute(thread) }
            return .pass
        }
        let grows = mode == 0 && end > status.size
        func reserve() -> Int {
            // The disk is memory, which reserving space would really use.
            guard settings.capacity > 0 else { return grows ? system(.ftruncate, file, end) : 0 }
            return system(.fallocate, file, mode, thread[2], thread[3])
        }
        func attempt() -> Int { grows ? disk.log.free(file, status, status.size..<Int.max, reserve) : reserve() }
        if attempt() == 0 { return .result(0) }
        disk.log.reclaimSpace()
        let result = attempt()
        if result == Errno.noSpace { disk.note(.full) }
        return .result(result)
    }

    /// Tells the disk of a call that is in ``CallFilter/observed``, and returns whether it is one.
    func observe(_ call: SystemCall, _ thread: TracedThread) -> Bool {
        switch call {
        case .chmod: willSetPermissions(of: thread.resolve(thread[0]), to: thread[1])
        case .fchmod: willSetPermissions(of: thread.resolve(0, in: thread[0]), to: thread[1])
        case .fchmodat, .fchmodat2: willSetPermissions(of: thread.resolve(thread[1], in: thread[0]), to: thread[2])
        case .mprotect, .pkey_mprotect: willUnprotect(thread)
        case .sync_file_range:
            let writes = 2
            guard thread[3].has(writes), let disk, let status = thread.descriptor(thread[0])?.status,
                disk.holds(status), let range = Range(offset: thread[1], count: thread[2])
            else { break }
            disk.log.startWriteBack(of: (status.id.inode, range))
        case _: return false
        }
        return true
    }

    private func willSetPermissions(of path: Path, to mode: Int) {
        guard let disk, let file = Descriptor(opening: path, OpenFlag.path), let status = file.status,
            disk.holds(status), status.permissions != mode & 0o7777
        else { return }
        disk.log.record(.changedPermissions(file, from: status.permissions))
    }

    private func sync(_ call: SystemCall, _ thread: TracedThread) -> Outcome {
        guard let disk else { return .pass }
        guard call != .sync, call != .syncfs else { return wait(for: disk.beginSync(of: nil), result: 0) }
        guard call != .msync else {
            let extents = syncedMappings(of: thread).map(\.extent)
            return extents.isEmpty ? .pass : wait(for: disk.beginSync(of: extents), result: 0)
        }
        guard let status = thread.descriptor(thread[0])?.status, disk.holds(status) else { return .pass }
        return wait(for: disk.beginSync(of: [(status.id.inode, .wholeFile)]), result: 0)
    }

    func wait(for sync: Int, result: Int) -> Outcome {
        events.append(.sync(sync))
        return .wait(.sync(sync, result: result))
    }

    func completeSync(_ number: Int) {
        let succeeds = disk?.completeSync(number) ?? true
        for thread in threads {
            guard case .sync(number, let result)? = thread.wait else { continue }
            if !conditions.stopsAfter.isEmpty, let access = watchedAccess(of: thread) { stop(after: access) }
            thread.finishCall(succeeds ? result : Errno.io)
        }
    }
}
