/// A part of a file on the disk that a process shares through its memory.
struct FileMapping {
    let extent: DiskLog.Extent
    let path: Path

    /// `nil` if the file has been deleted.
    var file: Descriptor? { Descriptor(opening: path, OpenFlag.path) }
}

/// The shared mappings of files, through which programs write without a call.
extension Tracer {
    func map(_ thread: TracedThread) -> Outcome {
        guard let file = thread.file, let status = file.status, file.flags.has(OpenFlag.readWrite) else { return .pass }
        // No stop tells of a write, so the date changes when one becomes possible, and at each `msync`.
        if thread[.protection].has(MemoryFlag.writable) { identities.touch(status.id, at: clock.date) }
        guard let disk, disk.holds(status) else { return .pass }
        if thread[.protection].has(MemoryFlag.writable) {
            disk.log.willMap(file, status)
        } else if case let address = execute(thread), address > 0 {
            // Many databases only read through a mapping, and must not pay for a comparison at each sync.
            protectedMappings[address] = max(protectedMappings[address] ?? 0, thread[.count])
        }
        return .pass
    }

    /// Handles an `mprotect` that allows writing.
    func willUnprotect(_ thread: TracedThread) {
        guard let addresses = Range(offset: thread[.memory], count: thread[.count]),
            protectedMappings.contains(where: { addresses.overlaps($0..<$0 + $1) })
        else { return }
        for file in mappings(at: addresses, of: thread).compactMap(\.file) {
            guard let status = file.status else { continue }
            disk?.log.willMap(file, status)
            identities.touch(status.id, at: clock.date)
        }
    }

    /// What a pending `msync` waits for.
    func syncedMappings(of thread: TracedThread) -> [FileMapping] {
        let synchronous = 4
        guard thread[.flags].has(synchronous), thread[.memory].isMultiple(of: Page.size), thread[.count] > 0,
            let addresses = Range(offset: thread[.memory], count: thread[.count])
        else { return [] }
        return mappings(at: addresses, of: thread)
    }

    private func mappings(at addresses: Range<Int>, of thread: TracedThread) -> [FileMapping] {
        guard let list = Descriptor(opening: "/proc/\(thread.id)/maps") else { return [] }
        let space = UInt8(ascii: " ")
        var mappings: [FileMapping] = []
        var position = 0
        // Each read returns about a page of whole lines: "START-END rw-s OFFSET DEVICE INODE PATH".
        while case let lines = list.read(at: position, count: 1 << 16), !lines.isEmpty {
            position += lines.count
            for line in lines.split(separator: 10) {
                let range = line.prefix { $0 != space }.split(separator: UInt8(ascii: "-"))
                let bounds = range.compactMap { Int(String(decoding: $0, as: UTF8.self), radix: 16) }
                guard bounds.count == 2, bounds[0] < addresses.upperBound else { return mappings }
                guard addresses.lowerBound < bounds[1] else { continue }
                let fields = line.split(separator: space, maxSplits: 5).map { Array($0.drop { $0 == space }) }
                guard fields.count == 6, fields[1].last == UInt8(ascii: "s"), mounts.isOnDisk(Path(fields[5])),
                    let offset = Int(fields[2].text, radix: 16), let inode = Int(fields[4].text)
                else { continue }
                let part = addresses.clamped(to: bounds[0]..<bounds[1])
                let start = offset + (part.lowerBound - bounds[0])
                mappings.append(FileMapping(extent: (inode, start..<start + part.count), path: Path(fields[5])))
            }
        }
        return mappings
    }
}
