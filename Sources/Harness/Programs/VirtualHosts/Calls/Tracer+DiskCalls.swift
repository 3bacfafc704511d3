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
        func path(_ index: Int) -> Path { thread.resolve(thread[index]) }
        func path(in index: Int) -> Path { thread.resolve(thread[index + 1], in: thread[index]) }
        switch number {
        case .write, .writev, .pwrite64, .pwritev, .pwritev2, .sendfile:
            return access(.write, file: thread.descriptor(thread[0]))
        case .open: return access(opening: path(0), flags: thread[1])
        case .openat: return access(opening: path(in: 0), flags: thread[2])
        case .creat: return access(opening: path(0), flags: OpenFlag.create | OpenFlag.truncate)
        case .mkdir, .mknod: return access(.create, name: path(0))
        case .mkdirat, .mknodat: return access(.create, name: path(in: 0))
        case .link, .symlink: return access(.create, name: path(1))
        case .linkat: return access(.create, name: path(in: 2))
        case .symlinkat: return access(.create, name: path(in: 1))
        case .unlink, .rmdir: return access(.unlink, name: path(0))
        case .unlinkat: return access(.unlink, name: path(in: 0))
        case .rename: return access(.rename, name: path(0))
        case .renameat, .renameat2: return access(.rename, name: path(in: 0))
        case .truncate: return access(.truncate, file: Descriptor(opening: path(0), OpenFlag.path))
        case .ftruncate, .fallocate: return access(.truncate, file: thread.descriptor(thread[0]))
        case .fsync, .fdatasync: return access(.sync, file: thread.descriptor(thread[0]))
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
        return DiskAccess(call: call, path: file.name.shortText)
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
