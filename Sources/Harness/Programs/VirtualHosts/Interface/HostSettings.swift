package import MeshCore

/// What a virtual host is made from.
package struct HostSettings: Equatable, Sendable {
    /// The rules for what a disk keeps in a power failure.
    package enum FileSystem: UInt8, Sendable, CaseIterable {
        case posix, ext4
    }

    /// The working directory of a host with a disk.
    package static let diskFolder: String = "/run/mesh/disk"
    /// Where such a host sees the folder that ``folder`` names.
    package static let filesFolder: String = "/run/mesh/files"
    /// The file whose lines are reported as ``HostEvent/Stream/assertions``.
    package static let assertionsFile: String = "/run/mesh/assertions"
    /// The same on a host without a disk; it does not exist, but its folder must, or an SDK turns itself off.
    package static let assertionsPath: String = "/dev/shm/mesh-assertions"

    package var address: Int
    package var seed: UInt64
    /// The addresses of all hosts, whose names this one resolves.
    package var hosts: [Int]
    /// Whether the host has a simulated disk and can only read other files; otherwise it uses the real file system.
    package var hasDisk: Bool
    /// The working directory of a host without a disk, or the folder that one with a disk sees at ``filesFolder``.
    package var folder: String
    /// The variables of programs, as `NAME=VALUE`.
    package var environment: [String]
    /// The size of the disk in bytes; 0 for no limit.
    package var capacity: Int = 0
    /// The unit in which a power failure tears writes.
    package var sectorSize: Int = 512
    package var fileSystem: FileSystem = .posix
    /// For how many seconds a thread may compute without a call; the default is ample for a compiler's pass.
    package var spinLimit: Int = 10
    /// Whether a step ends at each output, and at a read of standard input, which waits for ``HostAction/input(_:)``.
    package var isInteractive: Bool = false
    /// The number after which the ids of its processes begin, where the kernel allows that; 0 for the usual ones.
    package var lastProcessID: Int = 0
    /// The nanoseconds by which every call takes longer than usual.
    package var addedCallTime: Int = 0
    /// How many processors its programs see; they still run one thread at a time.
    package var processorCount: Int = 1
    package var preemptions: [Preemption] = []
    /// The one of those at which a step ends.
    package var haltingPreemption: Preemption?
    /// Whether it reports ``ThreadEvent/sample(_:)`` and ``ThreadEvent/stalled(isCertain:)``.
    package var takesSamples: Bool = false
    package var reportsStalls: Bool = false
    /// For a host without a disk: the real folders that ``Overlays`` cover; with none, it changes the real files.
    package var privateFolders: [String] = []
    /// The ``Isolation/id`` whose files it shares instead; 0 for none.
    package var isolation: Int = 0
    /// For the host of an ``Isolation``: the sockets to cover, since no tracer checks the connections of its processes.
    var hiddenSockets: [String]?
    /// For a host with a disk: the folder that is its root, with an ``ImageLayout``; `nil` for that of the machine.
    package var image: String?
    /// What ``HostAction/reuseSetup`` takes; it travels with that action.
    package var preparedDisk: PreparedDisk?

    package init(address: Int, seed: UInt64, hosts: [Int], hasDisk: Bool, folder: String, environment: [String]) {
        self.address = address
        self.seed = seed
        self.hosts = hosts
        self.hasDisk = hasDisk
        self.folder = folder
        self.environment = environment
    }
}

extension HostSettings: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.integer(address)
        writer.number(seed)
        writer.items(hosts) { $0.integer($1) }
        writer.flag(hasDisk)
        writer.text(folder)
        writer.items(environment) { $0.text($1) }
        for number in [capacity, sectorSize, spinLimit, lastProcessID, addedCallTime] { writer.integer(number) }
        writer.flag(isInteractive)
        writer.byte(fileSystem.rawValue)
        writer.integer(processorCount)
        writer.items(preemptions) { $1.encode(into: &$0) }
        writer.integer(preemptions.firstIndex { $0 == haltingPreemption } ?? preemptions.count)
        for flag in [takesSamples, reportsStalls] { writer.flag(flag) }
        writer.items(privateFolders) { $0.text($1) }
        writer.flag(hiddenSockets != nil)
        if let hiddenSockets { writer.items(hiddenSockets) { $0.text($1) } }
        writer.optionalText(image)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(
            address: reader.integer(), seed: reader.number(), hosts: reader.integers(), hasDisk: reader.flag(),
            folder: reader.text(), environment: reader.texts())
        capacity = try reader.integer()
        sectorSize = try reader.integer()
        spinLimit = try reader.integer()
        lastProcessID = try reader.integer()
        addedCallTime = try reader.integer()
        isInteractive = try reader.flag()
        fileSystem = try reader.choice()
        processorCount = try reader.integer()
        for _ in 0..<(try reader.integer()) { preemptions.append(try Preemption(from: &reader)) }
        haltingPreemption = preemptions.dropFirst(try reader.integer()).first
        (takesSamples, reportsStalls) = try (reader.flag(), reader.flag())
        privateFolders = try reader.texts()
        hiddenSockets = try reader.flag() ? reader.texts() : nil
        image = try reader.optionalText()
    }
}
