import CTracer

/// The memory that the tracer shares with all programs of a host: their vDSO, and a page with the time that it reads.
struct ClockPage {
    /// Where the arguments are that the tracer adds to a program's call.
    static let scratchOffset: Int = 4_096 + 256
    static let size: Int = 8_192
    /// Where ``passes`` is; a ``CounterStub`` keeps a register in the next word.
    static let passesOffset: Int = 4_096 + 64
    /// The monotonic clock of a host that has just booted; programs take 0 for a time that was never set.
    private static let bootTime: Int = 10 * Time.second

    /// The words of the second page, which `VDSO.c` reads too.
    private static let nowWord: Int = 512, limitWord: Int = 513, epochWord: Int = 514, uptimeWord: Int = 515

    /// The System V segment, which a program attaches with one call and without a file.
    let segment: Int
    let memory: Buffer

    init(now: Int) throws(SetupError) {
        segment = try SetupError.check(system(.shmget, 0, Self.size, 0o700), "make shared memory")
        let address: Int = try SetupError.check(system(.shmat, segment), "attach shared memory")
        memory = Buffer(mapped: address, count: Self.size)
        mesh_write_vdso(memory.address)
        self.now = now
        memory[Self.uptimeWord] = Self.bootTime - now
    }

    /// The time of the host, which programs advance by reading it.
    var now: Int {
        get { memory[Self.nowWord] }
        nonmutating set { memory[Self.nowWord] = newValue }
    }

    /// The time from which a read of the clock stops the program.
    var limit: Int {
        get { memory[Self.limitWord] }
        nonmutating set { memory[Self.limitWord] = newValue }
    }

    /// How often the running thread may pass a ``Counter`` before it stops.
    var passes: Int {
        get { memory[Self.passesOffset / 8] }
        nonmutating set { memory[Self.passesOffset / 8] = newValue }
    }

    /// The date at time 0.
    var epoch: Int {
        get { memory[Self.epochWord] }
        nonmutating set { memory[Self.epochWord] = newValue }
    }

    var date: Int { now + epoch }
    var uptime: Int { now + memory[Self.uptimeWord] }

    static func tellsDate(_ clock: Int) -> Bool {
        [ClockID.date, ClockID.coarseDate, ClockID.alarmDate, ClockID.atomicDate].contains(clock)
    }

    static func countsProcessorTime(_ clock: Int) -> Bool {
        clock < 0 || clock == ClockID.process || clock == ClockID.thread
    }

    /// The deadline at which a clock shows a time.
    func deadline(at time: Int, of clock: Int) -> Deadline {
        Self.tellsDate(clock) ? .date(time) : .time(time - memory[Self.uptimeWord])
    }

    func time(of deadline: Deadline) -> Int {
        switch deadline {
        case .time(let time): time
        case .date(let date): date - epoch
        }
    }
}

/// When a wait or a timer ends.
enum Deadline {
    case time(Int)
    /// A date, which comes earlier or later if the clock jumps.
    case date(Int)
}

extension [UInt8] {
    /// A `timespec`, or a `timeval` with the unit of microseconds.
    init(time: Int, unit: Int = 1) { self.init(words: [time / Time.second, time % Time.second / unit]) }

    /// Reads a `timespec` or a `timeval`; `nil` if it is invalid.
    func time(at offset: Int = 0, unit: Int = 1) -> Int? {
        let (seconds, fraction) = (field(at: offset), field(at: offset + 8))
        guard count >= offset + 16, seconds >= 0, fraction >= 0, fraction < (unit == 1 ? Time.second : 1 << 32) else {
            return nil
        }
        return seconds >= Time.never / Time.second ? Time.never : seconds * Time.second + fraction * unit
    }
}
