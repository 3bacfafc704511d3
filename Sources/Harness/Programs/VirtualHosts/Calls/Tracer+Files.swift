/// The calls that change files and their names, which the ``Disk`` must know of to undo them.
extension Tracer {
    func emulateFileCall(_ call: SystemCall, _ thread: TracedThread) -> Outcome? {
        switch call {
        case .open, .openat, .creat: return openFile(thread)
        case .mkdir, .mknod, .mkdirat, .mknodat: return create(thread.path, thread)
        case .link, .symlink, .linkat, .symlinkat: return create(thread.newPath, thread)
        case .unlink, .rmdir, .unlinkat: return remove(thread.path, thread)
        case .rename, .renameat, .renameat2: return rename(thread.path, to: thread.newPath, thread)
        case .truncate: return resize(Descriptor(opening: thread.path, OpenFlag.path), to: thread[.count], thread)
        case .ftruncate: return resize(thread.file, to: thread[.count], thread)
        case .fallocate: return allocate(thread)
        case .fadvise64:
            let dontNeed = 4
            if thread[.operation].int32 == dontNeed, let status = thread.file?.status,
                let range = Range(offset: thread[.offset], count: thread[.count])
            {
                disk?.evict(range, of: status)
            }
            return .pass
        case .chmod, .fchmod, .fchmodat, .fchmodat2, .chown, .lchown, .fchown, .fchownat: return setAccess(thread)
        case .mmap: return map(thread)
        case .fsync, .fdatasync, .sync, .syncfs, .msync: return sync(call, thread)
        case _: return observe(call, thread) ? .pass : emulateMetadataCall(call, thread)
        }
    }

    private func openFile(_ thread: TracedThread) -> Outcome {
        let flags = thread.openFlags
        disk?.log.noticeCloses()
        checkUnedited(thread.path)
        if conditions.reportsInputs, !flags.has(OpenFlag.writeOnly | OpenFlag.truncate) {
            reportInput(thread.path)
            reportLookup(by: thread, reads: true)
        }
        // The folders of `mesh run` may have named pipes from before.
        let mayBePipe: Bool = hasNamedPipes || settings.isInteractive && !mounts.isReadOnly(thread.path)
        guard mayBePipe || flags.has(OpenFlag.create | OpenFlag.truncate | OpenFlag.append) else { return .pass }
        let path = thread.path
        if disk == nil, path == "\(HostSettings.assertionsPath)" { return .result(openAssertions(thread)) }
        if thread.call.isRetry, FileStatus(path: path)?.kind != .pipe {
            reportLeak("waits to open a named pipe that has lost its name", by: thread)
        }
        guard let status = FileStatus(path: path) else {
            guard flags.has(OpenFlag.create) else { return .pass }
            if let disk, disk.holdsEntry(path), disk.hits(.full) { return .result(Errno.noSpace) }
            let number = execute(thread)
            if number >= 0, let file = thread.descriptor(number) { didCreate(file.path.target) }
            return .result(number)
        }
        if status.kind == .pipe, thread.has(.flags), !flags.has(OpenFlag.path) {
            return openPipe(path, status.id, thread)
        }
        if flags.has(OpenFlag.truncate) { _ = resize(Descriptor(opening: path, OpenFlag.path), to: 0, thread) }
        guard !settings.privateFolders.isEmpty, status.kind == .regular,
            flags.has(OpenFlag.writeOnly | OpenFlag.readWrite), !thread.call.wasExecuted
        else { return .pass }
        return .result(execute(thread))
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
        if isLink { didChangeStatus(status) } else { identities.renew(status.id, at: clock.date) }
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
        didChangeStatus(file?.status)
        if let entry, let file { disk?.log.record(.removed(entry, file)) }
        return .result(0)
    }

    private func rename(_ source: Path, to target: Path, _ thread: TracedThread) -> Outcome {
        let (exchange, here) = (2, OpenFlag.workingDirectory)
        let exchanges = thread[.flags].has(exchange)
        let (from, to) = (disk?.entry(source), disk?.entry(target))
        let replaced = Descriptor(opening: target, OpenFlag.path | OpenFlag.noFollow)
        let isSameFile = replaced?.status?.id == FileStatus(path: source, followsLinks: false)?.id
        var result = execute(thread)
        if result == Errno.otherDevice, !settings.privateFolders.isEmpty || settings.isolation != 0,
            withoutTimer({ Overlays.makeMovable(source, to: target) })
        {
            result = system(.renameat2, here, source, here, target, thread[.flags])
        }
        guard result == 0, !isSameFile else { return .result(result) }
        for path in [source, target] {
            didChangeDirectory(of: path)
            didChangeStatus(FileStatus(path: path, followsLinks: false))
        }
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
        let (offset, count) = (thread[.offset], thread[.count])
        guard let file = thread.file, let status = file.status, (0..<1 << 50).contains(offset),
            (1..<1 << 50).contains(count)
        else { return .pass }
        identities.touch(status.id, at: clock.date)
        guard let disk, disk.holds(status) else { return .pass }
        let (mode, end, keepSize) = (thread[.flags].int32, offset + count, 1)
        let onlyReserves = mode == 0 || mode == keepSize
        if onlyReserves, disk.hits(.full) { return .result(Errno.noSpace) }
        guard onlyReserves else {
            _ = disk.log.free(file, status, offset..<end) { execute(thread) }
            return .pass
        }
        let grows = mode == 0 && end > status.size
        func reserve() -> Int {
            // The disk is memory, which reserving space would really use.
            guard settings.capacity > 0 else { return grows ? system(.ftruncate, file, end) : 0 }
            return system(.fallocate, file, mode, offset, count)
        }
        func attempt() -> Int { grows ? disk.log.free(file, status, status.size..<Int.max, reserve) : reserve() }
        if attempt() == 0 { return .result(0) }
        disk.log.reclaimSpace()
        let result = attempt()
        if result == Errno.noSpace { disk.note(.full) }
        return .result(result)
    }

    /// Tells the disk of a call that is in ``CallFilter/observed``, and returns whether it is one.
    func observeDiskCall(_ call: SystemCall, _ thread: TracedThread) -> Bool {
        switch call {
        case .mprotect, .pkey_mprotect: willUnprotect(thread)
        case .sync_file_range:
            let writes = 2
            guard thread[.flags].has(writes), let disk, let status = thread.file?.status, disk.holds(status),
                let range = Range(offset: thread[.offset], count: thread[.count])
            else { break }
            disk.log.startWriteBack(of: (status.id.inode, range))
        case _: return false
        }
        return true
    }

    /// Changes the permissions or the owner of a file.
    private func setAccess(_ thread: TracedThread) -> Outcome {
        let path: Path = thread.has(.descriptor) ? thread.resolve(0, in: thread[.descriptor]) : thread.path
        if thread.has(.mode) { willSetPermissions(of: path, to: thread[.mode]) }
        let followsLinks: Bool = thread.call.number != .lchown && !thread[.flags].has(PathFlag.noFollow)
        let result: Int = execute(thread)
        if result == 0 { didChangeStatus(FileStatus(path: path, followsLinks: followsLinks)) }
        return .result(result)
    }

    private func didChangeStatus(_ status: FileStatus?) {
        if let status { identities.changeDates[status.id] = [UInt8](time: clock.date) }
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
            let mappings: [FileMapping] = syncedMappings(of: thread)
            for id in mappings.compactMap(\.file?.status?.id) { identities.touch(id, at: clock.date) }
            let extents = mappings.map(\.extent)
            return extents.isEmpty ? .pass : wait(for: disk.beginSync(of: extents), result: 0)
        }
        guard let status = thread.file?.status, disk.holds(status) else { return .pass }
        return wait(for: disk.beginSync(of: [(status.id.inode, .wholeFile)]), result: 0)
    }

    func wait(for sync: Int, result: Int) -> Outcome {
        events.append(.sync(sync))
        return .wait(.sync(sync, result: result))
    }

    func completeSync(_ number: Int) {
        let succeeds = disk?.completeSync(number) ?? true
        for thread in queues[.sync(number)] {
            guard case .sync(_, let result)? = thread.wait else { continue }
            if !conditions.stopsAfter.isEmpty, let access = watchedAccess(of: thread) { stop(after: access) }
            thread.finishCall(succeeds ? result : Errno.io)
        }
    }
}

extension TracedThread {
    /// The flags of `open`, `openat` or `creat`.
    var openFlags: Int { has(.flags) ? self[.flags] : OpenFlag.writeOnly | OpenFlag.create | OpenFlag.truncate }
}
