extension Tracer {
    /// Reports a file of which the hosts of earlier runs may have found another version.
    func checkUnedited(_ path: Path) {
        // What has changed since the host began may be its own.
        guard settings.hasDisk, let status = FileStatus(path: path), status.kind == .regular,
            status.changeDate > HostServer.start, status.changeDate < identities.realStart,
            !identities.isKernelFile(status),
            let name = Descriptor(opening: path, OpenFlag.path)?.name, mounts.isInput(name)
        else { return }
        let shown: String = name.bytes.text.replacing(HostSettings.filesFolder, with: settings.folder)
        events.append(.findsEdited(path: shown))
    }

    /// Reports, once, the name that a call takes; for a file that it reads, that shows when a link gets another target.
    func reportLookup(by thread: TracedThread, reads: Bool) {
        guard !settings.hasDisk, case let name = thread.absolutePath, !name.bytes.starts(with: "/proc/".utf8),
            lookups.insert(name.bytes + [reads ? 1 : 0]).inserted
        else { return }
        events.append(.looksUp(path: name.bytes.text))
        guard reads, let status = FileStatus(path: name), status.kind == .regular, mounts.isInput(name),
            !identities.isKernelFile(status), !identities.wasChanged(status.id)
        else { return }
        events.append(.reads(path: name.bytes.text, isOld: false))
    }

    /// Reports a call that has failed only because its file cannot be made private.
    func reportIfUnchangeable(_ result: Int, of thread: TracedThread) {
        guard [Errno.readOnly, Errno.overflow].contains(result), !settings.privateFolders.isEmpty, thread.has(.path),
            case let name = thread.absolutePath.bytes.text, !name.contains("__pycache__")
        else { return }
        events.append(.cannotChange(path: name))
    }

    /// Reports, once, a file that the host has not made itself: by its real name, and by the links that have led to it.
    func reportInput(_ path: Path, below folder: String = "/") {
        guard let file = Descriptor(opening: path, OpenFlag.path), let status = file.status, status.kind == .regular,
            case let name = file.name, name.bytes.starts(with: folder.utf8), mounts.isInput(name),
            !identities.isKernelFile(status), !identities.wasChanged(status.id)
        else { return }
        let isPlain: Bool = mounts.isInput(path) && !path.bytes.starts(with: "/proc/".utf8)
        for name in isPlain ? [name, path] : [name] where inputs.insert(name.bytes).inserted {
            events.append(.reads(path: name.bytes.text, isOld: status.changeDate < identities.realStart))
        }
    }
}

extension TracedThread {
    /// The argument ``Parameter/path``, with its links as they are.
    fileprivate var absolutePath: Path {
        let given: Path = readPath(self[.path])
        return given.isAbsolute ? given : resolve("", in: self[.directory]).target / given
    }
}
