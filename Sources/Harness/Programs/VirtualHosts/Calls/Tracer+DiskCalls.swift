/// A call on the disk, with the path that it concerns.
struct DiskAccess {
    let call: DiskCall
    let path: String
}

/// Reports the calls on the disk, and ends a step at them, so that a fault can land between any two.
extension Tracer {
    /// Returns what a thread's pending call does to the disk, if the conditions ask about that.
    ///
    /// A call that is sure to change nothing does not count, such as the removal of a missing file.
    func watchedAccess(of thread: TracedThread) -> DiskAccess? {
        guard conditions.reportsDiskCalls || !conditions.stopsBefore.isEmpty || !conditions.stopsAfter.isEmpty,
            let number = thread.call.number
        else { return nil }
        switch number {
        case .write, .writev, .pwrite64, .pwritev, .pwritev2, .sendfile, .splice, .copy_file_range:
            return access(.write, file: thread.file)
        case .open, .openat, .creat: return access(opening: thread.path, flags: thread.openFlags)
        case .mkdir, .mknod, .mkdirat, .mknodat: return access(.create, name: thread.path)
        case .link, .symlink, .linkat, .symlinkat: return access(.create, name: thread.newPath)
        case .unlink, .rmdir, .unlinkat: return access(.unlink, name: thread.path)
        case .rename, .renameat, .renameat2: return access(.rename, name: thread.path)
        case .truncate: return access(.truncate, file: Descriptor(opening: thread.path, OpenFlag.path))
        case .ftruncate, .fallocate: return access(.truncate, file: thread.file)
        case .fsync, .fdatasync: return access(.sync, file: thread.file)
        case .sync, .syncfs: return disk != nil && watches(.sync) ? DiskAccess(call: .sync, path: ".") : nil
        case .msync: return access(.sync, file: syncedMappings(of: thread).first?.file)
        case _: return nil
        }
    }

    /// Returns whether the call may run in this step.
    func begin(_ access: DiskAccess, of thread: TracedThread) -> Bool {
        if conditions.stopsBefore.contains(access.call), !thread.call.hasStopped {
            thread.call.hasStopped = true
            stops.append(.stopped(access.call, path: access.path, isBefore: true))
            return false
        }
        if conditions.reportsDiskCalls { events.append(.diskCall(access.call, path: access.path)) }
        return true
    }

    /// Ends the step if the conditions ask for that, and returns whether they do.
    @discardableResult
    func stop(after access: DiskAccess) -> Bool {
        guard conditions.stopsAfter.contains(access.call) else { return false }
        stops.append(.stopped(access.call, path: access.path, isBefore: false))
        return true
    }

    private func watches(_ call: DiskCall) -> Bool {
        conditions.reportsDiskCalls || conditions.stopsBefore.contains(call) || conditions.stopsAfter.contains(call)
    }

    private func access(_ call: DiskCall, file: @autoclosure () -> Descriptor?) -> DiskAccess? {
        guard watches(call), let disk, let file = file(), let status = file.status, disk.holds(status),
            status.linkCount > 0, status.kind == .regular || call == .sync
        else { return nil }
        return DiskAccess(call: call, path: file.name.onDisk.shortText)
    }

    private func access(_ call: DiskCall, name: Path) -> DiskAccess? {
        guard watches(call), let entry = disk?.entry(name) else { return nil }
        let isNew = FileStatus(path: name, followsLinks: false) == nil
        return isNew == (call == .create) ? DiskAccess(call: call, path: entry.path.shortText) : nil
    }

    private func access(opening path: @autoclosure () -> Path, flags: Int) -> DiskAccess? {
        if flags.has(OpenFlag.create), let creation = access(.create, name: path()) { return creation }
        return flags.has(OpenFlag.truncate) ? access(.truncate, file: Descriptor(opening: path(), OpenFlag.path)) : nil
    }
}
