extension Tracer {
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
