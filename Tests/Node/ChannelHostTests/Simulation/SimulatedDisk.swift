import MeshCore
import MeshPortable

/// A node's folder in a scenario, and an earlier copy to which it can be rolled back.
struct SimulatedDisk: StableState {
    /// The files and the logs of a folder.
    struct Folder: Sendable {
        var files: SortedMap<Bytes, Bytes> = SortedMap()
        var logs: SortedMap<Bytes, Channel.Stable> = SortedMap()

        var records: [Record] {
            files.map { .write($0.key, $0.value) } + logs.flatMap { log in log.value.records.map { .log(log.key, $0) } }
        }
    }

    /// One durable change.
    enum Record: Traceable, FieldListable, WireCodable {
        case write(Bytes, Bytes)
        /// Removes a file or a log.
        case remove(Bytes)
        case log(Bytes, Channel.Stable.Record)
        case copy, wipe, rollBack

        static var kinds: [StaticString] { ["write", "remove", "log", "copy", "wipe", "roll-back"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .write(let path, let content): sink.tag(0, path, content)
            case .remove(let path): sink.tag(1, path)
            case .log(let name, let record): sink.tag(2, name, record)
            case .copy: sink.tag(3)
            case .wipe: sink.tag(4)
            case .rollBack: sink.tag(5)
            }
        }

        init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .write(try Bytes(from: &reader), try Bytes(from: &reader))
            case 1: self = .remove(try Bytes(from: &reader))
            case 2: self = .log(try Bytes(from: &reader), try Channel.Stable.Record(from: &reader))
            case 3: self = .copy
            case 4: self = .wipe
            case 5: self = .rollBack
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }

    private(set) var folder: Folder = Folder()
    private var earlier: Folder = Folder()

    init() {}

    var records: [Record] { earlier.records + [.copy, .wipe] + folder.records }

    mutating func apply(_ record: consuming Record) {
        switch record {
        case .write(let path, let content): folder.files[path] = content
        case .remove(let path):
            folder.files[path] = nil
            folder.logs[path] = nil
        case .log(let name, let change): folder.logs[name, default: Channel.Stable()].apply(change)
        case .copy: earlier = folder
        case .wipe: folder = Folder()
        case .rollBack: folder = earlier
        }
    }
}

/// The files of one channel on a ``SimulatedDisk``, which can be full but are never damaged.
struct SimulatedFiles: ChannelFiles, Sendable {
    struct Failure: ChannelFileFailure {
        let description: String

        static func explained(_ text: String) -> Failure { Failure(description: text) }
        static func newer(_ path: String) -> Failure { Failure(description: "\(path) is of a later build") }
    }

    private let name: Bytes
    /// Only the files of this channel are up to date.
    private var disk: SimulatedDisk
    private var isLogOpen: Bool = false
    var isFull: Bool
    /// The changes that the platform has not taken yet.
    var changes: [SimulatedDisk.Record] = []

    init(_ name: Bytes, on disk: SimulatedDisk, isFull: Bool) {
        (self.name, self.disk, self.isFull) = (name, disk, isFull)
    }

    /// The side files of a channel are named by a byte that starts no other path, and the channel's name.
    static func names(in folder: SimulatedDisk.Folder) -> [Bytes] {
        let members = folder.files.keys.filter { $0[0] == ChannelSideFile.membership.rawValue }
        return Array(SortedSet(members.map { $0.part(1..<$0.count) } + folder.logs.keys))
    }

    private func key(of file: ChannelSideFile) -> Bytes { Bytes([file.rawValue] + name.storage) }

    private mutating func write(_ records: [SimulatedDisk.Record]) throws(Failure) {
        guard !isFull else { throw Failure(description: "the disk is full") }
        for record in records { disk.apply(record) }
        changes += records
    }

    var logPath: String { name.description }
    var stable: Channel.Stable? { isLogOpen ? disk.folder.logs[name] : nil }
    var hasRecords: Bool { stable != nil }
    var hasStaleData: Bool { false }
    var isUntouched: Bool { true }

    func path(of file: ChannelSideFile) -> String { key(of: file).description }

    func read(_ file: ChannelSideFile) throws(Failure) -> [UInt8]? { disk.folder.files[key(of: file)]?.storage }

    mutating func replace(_ file: ChannelSideFile, with content: [UInt8]?) throws(Failure) {
        let path = key(of: file)
        try write([content.map { .write(path, Bytes($0)) } ?? .remove(path)])
    }

    mutating func overwriteMembership(with content: [UInt8]) throws(Failure) { try replace(.membership, with: content) }

    mutating func openLog() throws(Failure) -> ChannelLogFinding {
        isLogOpen = true
        return hasRecords ? .readable : .missing
    }

    func salvage() throws(Failure) -> Channel.Stable { disk.folder.logs[name] ?? Channel.Stable() }

    mutating func replaceLog(by stable: Channel.Stable) throws(Failure) -> String? {
        try write([.remove(name)])
        try commit(stable.records)
        return nil
    }

    func reopenLog(pendingCount: Int) throws(Failure) -> ChannelDamage? { nil }

    mutating func commit(_ records: [Channel.Stable.Record]) throws(Failure) {
        let changes: [SimulatedDisk.Record] = records.map { .log(name, $0) }
        try write(changes)
        isLogOpen = true
    }

    mutating func discard() throws(Failure) {
        try write([.remove(name), .remove(key(of: .withdrawn)), .remove(key(of: .sealed))])
    }

    // The disk keeps only the current state of a log, and has no descriptors.
    func shrink() throws(Failure) {}
    func erase() throws(Failure) {}
    func eraseDamagedCopies(olderThan time: Instant) throws(Failure) {}
    func keepDamagedCopies() throws(Failure) {}
    func isGone(_ path: String) -> Bool { true }
    func release() {}
    func close() throws(Failure) {}
    func naming(folderIn error: Failure) -> Failure { error }
}
