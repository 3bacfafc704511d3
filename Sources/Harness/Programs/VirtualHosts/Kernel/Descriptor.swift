/// What identifies a file.
struct FileID: Hashable {
    var device: Int
    var inode: Int
}

/// The result of `stat`.
struct FileStatus {
    let id: FileID
    let kind: FileKind
    let permissions: Int
    let owner: Owner
    let linkCount: Int
    let size: Int
    /// The major and minor number of a device.
    let deviceNumber: Int
    /// When its content last changed, and when that or anything else did, in real nanoseconds since 1970.
    let modificationDate: Int
    let changeDate: Int

    private init?(_ call: (_ address: Int) -> Int) {
        var words = [Int](repeating: 0, count: 18)
        guard words.updating(call) == 0 else { return nil }
        id = FileID(device: words[0], inode: words[1])
        linkCount = words[2]
        kind = FileKind(rawValue: words[3] >> 12 & 15) ?? .other
        permissions = words[3] & 0o7777
        owner = Owner(user: words[3] >> 32 & 0xffff_ffff, group: words[4] & 0xffff_ffff)
        deviceNumber = words[5]
        size = words[6]
        modificationDate = words[11] &* Time.second &+ words[12]
        changeDate = words[13] &* Time.second &+ words[14]
    }

    init?(descriptor: Int) { self.init { system(.fstat, descriptor, $0) } }

    init?(path: Path, followsLinks: Bool = true) { self.init { system(followsLinks ? .stat : .lstat, path, $0) } }
}

/// A path, whose bytes need not be UTF-8.
struct Path: Argument, Equatable, ExpressibleByStringInterpolation {
    var bytes: [UInt8]

    init(_ bytes: [UInt8]) { self.bytes = bytes }
    init(stringLiteral text: String) { bytes = Array(text.utf8) }

    func withWord(_ body: (Int) -> Int) -> Int { (bytes + [0]).withWord(body) }

    static func / (directory: Path, name: Path) -> Path { Path(directory.bytes + [slash] + name.bytes) }

    var isAbsolute: Bool { bytes.first == Self.slash }

    /// The directory and the last component.
    var parts: (directory: Path, name: Path) {
        var rest = bytes[...]
        while rest.count > 1, rest.last == Self.slash { rest.removeLast() }
        guard let index = rest.lastIndex(of: Self.slash) else { return (".", Path(Array(rest))) }
        return (Path(Array(rest[..<max(index, 1)])), Path(Array(rest[(index + 1)...])))
    }

    /// The target of a symbolic link.
    var target: Path {
        let buffer = Buffer(count: 4_096)
        return Path(buffer.prefix(system(.readlink, self, buffer, buffer.count)))
    }

    /// The content of a small file; empty if it cannot be read.
    var content: [UInt8] { Descriptor(opening: self)?.read(at: 0, count: 1 << 16) ?? [] }

    /// The content of a file of any length.
    var wholeContent: [UInt8] {
        guard let file = Descriptor(opening: self) else { return [] }
        var bytes: [UInt8] = []
        while case let part = file.read(at: bytes.count, count: max(1 << 16, bytes.count)), !part.isEmpty {
            bytes += part
        }
        return bytes
    }

    /// Creates or replaces a file, and returns whether that succeeded.
    @discardableResult
    func write(_ text: String) -> Bool {
        let file = Descriptor(opening: self, OpenFlag.writeOnly | OpenFlag.create | OpenFlag.truncate)
        return file.map { system(.write, $0, text, text.utf8.count) == text.utf8.count } ?? false
    }

    private static let slash: UInt8 = UInt8(ascii: "/")
}

/// A `pollfd`.
struct PollEntry: BitwiseCopyable {
    private let word: Int

    init(_ descriptor: Int, _ events: Int) { word = descriptor & 0xffff_ffff | (events & 0xffff) << 32 }

    /// Those of the events that the last poll found ready, and any error or hang-up.
    var ready: Int { word >> 48 & 0xffff }
    var events: Int { word >> 32 & 0xffff }
    var descriptor: Int { word.int32 }
}

extension [PollEntry] {
    /// Updates the entries without waiting.
    mutating func poll() {
        let count = count
        while updating({ system(.poll, $0, count, 0) }) == Errno.interrupted {}
    }
}

/// A file descriptor of this process, which is closed with its last reference.
final class Descriptor: Argument {
    let number: Int

    /// Takes the result of a call that returns a descriptor.
    init?(_ result: Int) {
        guard result >= 0 else { return nil }
        number = result
    }

    convenience init?(opening path: Path, _ flags: Int = 0, permissions: Int = 0o644) {
        self.init(system(.open, path, flags | OpenFlag.closeOnExec, permissions))
    }

    deinit { system(.close, number) }

    func withWord(_ body: (Int) -> Int) -> Int { withExtendedLifetime(self) { body(number) } }

    var status: FileStatus? { FileStatus(descriptor: number) }

    /// The flags of the open file, which all its descriptors share.
    var flags: Int {
        get { system(.fcntl, number, FileControl.getFlags) }
        set { system(.fcntl, number, FileControl.setFlags, newValue) }
    }

    var isBlocking: Bool { !flags.has(OpenFlag.nonblocking) }

    var offset: Int {
        get { system(.lseek, number, 0, Seek.current) }
        set { system(.lseek, number, newValue, Seek.start) }
    }

    /// A path that opens the same file, even if it has been deleted.
    var path: Path { "/proc/self/fd/\(number)" }

    /// The absolute path of the file.
    var name: Path { withExtendedLifetime(self) { path.target } }

    /// Returns those of the events that are ready, and any error or hang-up.
    func poll(_ events: Int) -> Int {
        var entries = [PollEntry(number, events)]
        entries.poll()
        return entries[0].ready
    }

    /// Runs a call with the file in non-blocking mode, which no program can notice while all are stopped.
    func withoutBlocking(_ call: () -> Int) -> Int {
        let original = flags
        guard !original.has(OpenFlag.nonblocking) else { return call() }
        flags = original | OpenFlag.nonblocking
        defer { flags = original }
        return call()
    }

    func read(at offset: Int, count: Int) -> [UInt8] {
        [UInt8](capacity: count) { system(.pread64, number, $0, count, offset) }
    }

    @discardableResult
    func write(_ bytes: [UInt8], at offset: Int) -> Int { system(.pwrite64, number, bytes, bytes.count, offset) }

    /// Writes to a socket without blocking.
    @discardableResult
    func send(_ bytes: [UInt8], count: Int = .max) -> Int {
        system(.sendto, number, bytes, min(count, bytes.count), MessageFlag.dontWait | MessageFlag.noSignal)
    }

    /// Reads from a socket without blocking.
    @discardableResult
    func receive(count: Int, flags: Int = 0) -> (result: Int, bytes: [UInt8]) {
        let buffer = Buffer(count: count)
        let result = system(.recvfrom, number, buffer, count, flags | MessageFlag.dontWait)
        return (result, buffer.prefix(min(result, count)))
    }

    /// The value of a socket option.
    func option(_ option: Int) -> [UInt8] {
        let (value, length) = (Buffer(count: 16), Buffer([UInt8](16, size: 8)))
        return system(.getsockopt, number, option >> 16, option & 0xffff, value, length) < 0
            ? [] : value.prefix(length[0])
    }

    func setOption(_ option: Int, _ value: Int) { setOption(option, [UInt8](value, size: 4)) }

    func setOption(_ option: Int, _ value: [UInt8]) {
        system(.setsockopt, number, option >> 16, option & 0xffff, value, value.count)
    }

    /// Both ends of a new pipe or pair of sockets.
    static func pair(_ call: (Buffer) -> Int) -> (Descriptor, Descriptor)? {
        let ends = Buffer(count: 8)
        guard call(ends) == 0, let first = Descriptor(ends[0].int32), let second = Descriptor(ends[0] >> 32) else {
            return nil
        }
        return (first, second)
    }
}
