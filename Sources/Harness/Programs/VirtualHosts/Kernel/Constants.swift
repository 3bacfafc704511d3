// The constants of Linux on x86-64. They are spelled out so that the module compiles on every platform.

/// An error, as the negative result of a system call.
enum Errno {
    static let noChild: Int = -10, otherDevice: Int = -18, illegalSeek: Int = -29, deadlock: Int = -35
    static let noOption: Int = -92, aborted: Int = -103, removed: Int = -43, readOnly: Int = -30, overflow: Int = -75
    static let permission: Int = -1, noEntry: Int = -2, noProcess: Int = -3, interrupted: Int = -4, io: Int = -5
    static let noReader: Int = -6, badDescriptor: Int = -9, again: Int = -11, access: Int = -13, fault: Int = -14
    static let invalid: Int = -22, noSpace: Int = -28, brokenPipe: Int = -32, notImplemented: Int = -38
    static let noMessage: Int = -42, destinationRequired: Int = -89, messageSize: Int = -90, noProtocol: Int = -93
    static let notSupported: Int = -95, noFamily: Int = -97, addressInUse: Int = -98, noAddress: Int = -99
    static let noNetwork: Int = -101, reset: Int = -104, connected: Int = -106, notConnected: Int = -107
    static let timedOut: Int = -110, refused: Int = -111, already: Int = -114, inProgress: Int = -115
    /// The kernel repeats the call after a signal, unless a handler without `SA_RESTART` runs.
    static let restart: Int = -512
    /// The kernel repeats the call after a signal, unless any handler runs.
    static let restartUnlessHandled: Int = -514
}

enum Signal {
    static let kill: Int = 9, segmentationFault: Int = 11, pipe: Int = 13, alarm: Int = 14, terminate: Int = 15
    static let illegalInstruction: Int = 4, virtualAlarm: Int = 26, profile: Int = 27
    static let child: Int = 17, resume: Int = 18, stop: Int = 19, quit: Int = 3, trap: Int = 5, abort: Int = 6
    /// `SIGCHLD`, `SIGCONT`, `SIGURG` and `SIGWINCH`.
    static let ignoredByDefault: Int = bit(17) | bit(18) | bit(23) | bit(28)
    /// The signals with which a program crashes.
    static let crashNames: [Int: String] = [
        4: "SIGILL", 5: "SIGTRAP", 6: "SIGABRT", 7: "SIGBUS", 8: "SIGFPE", 11: "SIGSEGV", 31: "SIGSYS",
    ]

    /// The bit of a signal in a set of signals.
    static func bit(_ signal: Int) -> Int { 1 &<< (signal - 1) }
}

enum OpenFlag {
    static let writeOnly: Int = 1, readWrite: Int = 2, create: Int = 0x40, truncate: Int = 0x200, append: Int = 0x400
    static let nonblocking: Int = 0x800, dataSync: Int = 0x1000, noFollow: Int = 0x20000, closeOnExec: Int = 0x80000
    static let exclusive: Int = 0x80, direct: Int = 0x4000, directory: Int = 0x10000, path: Int = 0x200000
    /// The directory argument that means the working directory.
    static let workingDirectory: Int = -100
}

enum FileKind: Int {
    case other = 0
    case pipe = 1
    case device = 2
    case directory = 4
    case regular = 8
    case link = 10
    case socket = 12
}

enum PollEvent {
    static let readable: Int = 1, urgent: Int = 2, writable: Int = 4, error: Int = 8, hangUp: Int = 16
    static let invalid: Int = 32, peerClosed: Int = 0x2000
}

enum MessageFlag {
    static let peek: Int = 2, truncated: Int = 0x20, dontWait: Int = 0x40, waitAll: Int = 0x100
    static let urgent: Int = 1, controlTruncated: Int = 8, errorQueue: Int = 0x2000, noSignal: Int = 0x4000
    static let more: Int = 0x8000, fastOpen: Int = 0x2000_0000
}

enum SocketKind {
    static let unix: Int = 1, internet: Int = 2, internet6: Int = 10, netlink: Int = 16
    static let stream: Int = 1, datagram: Int = 2, raw: Int = 3, packets: Int = 5
    /// The bits of the type, beside which `socket` takes flags.
    static let type: Int = 15
    static let tcp: Int = 6, udp: Int = 17, routing: Int = 0, diagnostics: Int = 4
}

enum ResourceLimit {
    static let processorTime: Int = 0, infinity: Int = -1
}

enum Shutdown {
    static let reading: Int = 0, writing: Int = 1, both: Int = 2
}

/// The flags of the calls that take a directory and a path.
enum PathFlag {
    static let noFollow: Int = 0x100, emptyPath: Int = 0x1000
}

enum MountFlag {
    static let bind: Int = 0x1000, recursive: Int = 0x4000, makePrivate: Int = 0x4_0000
}

enum MemoryFlag {
    static let writable: Int = 2, shared: Int = 1, anonymous: Int = 0x20
}

enum FutexFlag {
    static let operation: Int = 127, isPrivate: Int = 128, usesDate: Int = 256
    /// The parts of the word of a futex with priority inheritance.
    static let owner: Int = 0x3fff_ffff, hasWaiters: Int = 0x8000_0000
}

enum CloneFlag {
    static let memory: Int = 0x100, thread: Int = 0x1_0000, untraced: Int = 0x80_0000
}

enum WaitFlag {
    static let noHang: Int = 1, stopped: Int = 2, allChildren: Int = 0x4000_0000
}

enum WaitStatus {
    /// The lowest byte of the status of a thread that has not ended.
    static let stopped: Int = 0x7f

    static func hasEnded(_ status: Int) -> Bool { status & 0xff != stopped }
}

enum FileControl {
    static let getFlags: Int = 3, setFlags: Int = 4, waitForLock: Int = 7, waitForFileLock: Int = 38
    static let setLease: Int = 1_024
}

enum Seek {
    static let start: Int = 0, current: Int = 1
}

enum ClockID {
    static let date: Int = 0, monotonic: Int = 1, process: Int = 2, thread: Int = 3, coarseDate: Int = 5
    static let alarmDate: Int = 8, atomicDate: Int = 11
    /// The flag of a sleep or a timer whose time is not a length.
    static let isAbsolute: Int = 1
}

/// The commands of `ioctl` that count the bytes in a socket.
enum SocketControl {
    static let countUnsent: Int = 0x5411, countUnread: Int = 0x541b
}

/// The commands of `ioctl` that ask for the address, the peer, the broadcast address and the netmask of an interface.
enum InterfaceRequest {
    static let addressQueries: [Int] = [0x8915, 0x8917, 0x8919, 0x891b]
    static let getIndex: Int = 0x8933
    /// The size of an `ifreq`, and of the name with which it begins.
    static let byteCount: Int = 40, nameSize: Int = 16
}

/// The requests and the events of `ptrace`.
enum Trace {
    static let traceMe: Int = 0, peekText: Int = 1, peekUser: Int = 3, pokeText: Int = 4, pokeUser: Int = 6
    static let resume: Int = 7, getRegisters: Int = 12, detach: Int = 17, resumeUntilCall: Int = 24
    static let setOptions: Int = 0x4200, getEventMessage: Int = 0x4201, peekSignals: Int = 0x4209
    static let getSignalMask: Int = 0x420a, setSignalMask: Int = 0x420b, getCallInformation: Int = 0x420e
    static let singleStep: Int = 9, setRegisters: Int = 13, getSignalInformation: Int = 0x4202
    /// Marks the stops at calls, follows forks, threads and `exec`, obeys the filter, and kills with the tracer.
    static let options: Int = 0x10_009f
    static let forkEvent: Int = 1, vforkEvent: Int = 2, cloneEvent: Int = 3, execEvent: Int = 4, filterEvent: Int = 7
}

/// Lengths of time in nanoseconds, the unit of all times on a host.
enum Time {
    static let microsecond: Int = 1_000, millisecond: Int = 1_000_000, second: Int = 1_000_000_000
    /// About 70 years; a longer timeout never ends.
    static let never: Int = Int.max / 4
    /// The size of a `timespec` or a `timeval`.
    static let byteCount: Int = 16
}

extension Int {
    /// Whether any of these flags is set.
    func has(_ flags: Int) -> Bool { self & flags != 0 }
}
