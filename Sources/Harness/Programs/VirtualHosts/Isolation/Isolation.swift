import CTracer

/// A private view of all files and a private network, for processes that outlive each other or are not traced.
///
/// A host without programs holds its namespaces.
package final class Isolation: @unchecked Sendable {
    private let host: HostConnection
    private let handle: Descriptor
    private let memory: Descriptor
    /// The free inodes of that memory while nothing had changed.
    private let pristine: Int

    /// Why this machine cannot keep the files private.
    package struct Failure: Error { package let reason: String }

    /// - Parameter folders: See ``Overlays/folders(for:)``.
    package init(of folders: [String], workingDirectory: String) throws(Failure) {
        var settings: HostSettings = HostSettings(
            address: HostAddress.node(1), seed: 0, hosts: [], hasDisk: false, folder: workingDirectory, environment: [])
        (settings.privateFolders, settings.hiddenSockets) = (folders, Self.sockets)
        host = HostConnection(settings)
        for case .failed(let reason) in host.exchange(HostRequest(time: 0, actions: [])).events {
            throw Failure(reason: reason)
        }
        guard let handle = Descriptor(system(.pidfd_open, host.tracerID)), let memory = host.memory else {
            throw Failure(reason: "too many open files")
        }
        (self.handle, self.memory, pristine) = (handle, memory, memory.freeInodes)
    }

    /// The paths of this machine's Unix sockets; those under an overlay do not answer anyway.
    private static let sockets: [String] = {
        let bound: [String] = Path("/proc/net/unix").wholeContent.text.split(separator: "\n").compactMap { line in
            line.firstIndex(of: "/").map { String(line[$0...]) }
        }
        return Set(bound + Overlays.mounts.map(\.folder)).filter { FileStatus(path: "\($0)")?.kind == .socket }.sorted()
    }()

    /// For ``HostSettings/isolation``.
    package var id: Int { host.tracerID }
    /// The folder in which this process sees the private files.
    package var root: String { host.root }
    package var changes: FileChanges { memory.freeInodes == pristine ? FileChanges() : host.changes }

    /// Starts `/bin/sh` in a process group of its own, and returns its id or the negated error number.
    ///
    /// - Parameter streams: Its standard input, output and error.
    package func spawn(script: String, environment: [String], streams: [Int]) -> Int {
        let strings: [[Buffer]] = [["/bin/sh", "-c", script], environment].map {
            $0.map { Buffer(Array($0.utf8) + [0]) }
        }
        let lists: [Buffer] = (strings.map { $0.map(\.address) + [0] } + [streams]).map { Buffer([UInt8](words: $0)) }
        defer { withExtendedLifetime((strings, lists)) {} }
        return handle.withWord { mesh_spawn_within($0, lists[0].address, lists[1].address, lists[2].address) }
    }

    /// Makes the files as they really are, while programs may still run; returns whether that has succeeded.
    ///
    /// - Parameter kept: The folders whose changes stay.
    package func undoChanges(except kept: [String]) -> Bool {
        let paths: [Path] = changes.excluding(kept).changes.map(\.path)
        for path in paths {
            let copy: Path = Path(Array(root.utf8) + path.bytes)
            FileTree.remove(copy)
            FileTree.copy(path, to: copy, keepsDates: true)
        }
        return paths.isEmpty || changes.excluding(kept).isEmpty
    }
}

extension Descriptor {
    fileprivate var freeInodes: Int {
        let (usage, field): (Buffer, Int) = (Buffer(count: 120), 6)
        return system(.fstatfs, self, usage) == 0 ? usage[field] : 0
    }
}
