/// The device numbers, inode numbers and times of files as programs see them; a date is a `timespec`.
struct FileIdentities {
    /// The bytes of an inode number and three dates.
    static let recordSize: Int = 8 + 3 * Time.byteCount

    private var numbers: [FileID: Int] = [:]
    /// How many numbers each device has used.
    private var counts: [Int: Int] = [:]
    private var devices: [Int: Int] = [:]
    /// The modification, access and change times that programs have caused; as with `noatime`, a read causes none.
    var dates: [FileID: [UInt8]] = [:]
    var accessDates: [FileID: [UInt8]] = [:]
    var changeDates: [FileID: [UInt8]] = [:]
    /// The devices of all sockets and of all unnamed pipes.
    let socketDevice: Int = Descriptor(system(.socket, SocketKind.unix, SocketKind.stream))?.status?.id.device ?? 0
    let pipeDevice: Int = Descriptor.pair { system(.pipe2, $0, 0) }?.0.status?.id.device ?? 0
    private let kernelDevices: [Int] = ["/proc", "/sys", "/sys/fs/cgroup"].compactMap {
        FileStatus(path: $0)?.id.device
    }
    let realStart: Int

    /// The real date, from the clock that stamps files.
    static var realDate: Int {
        let time = Buffer(count: Time.byteCount)
        system(.clock_gettime, ClockID.coarseDate, time)
        return time[0] * Time.second + time[1]
    }

    /// - Parameter realStart: A ``realDate`` from before the host has made any file.
    init(realStart: Int, disk: Int?) {
        self.realStart = realStart
        if let disk { devices[disk] = 1 }
    }

    func isKernelFile(_ status: FileStatus) -> Bool { kernelDevices.contains(status.id.device) }

    /// Returns the identity that programs see, whose numbers are in the order of first use.
    mutating func visible(_ id: FileID) -> FileID {
        if numbers[id] == nil { renumber(id) }
        if devices[id.device] == nil { devices[id.device] = devices.count + 1 }
        return FileID(device: devices[id.device] ?? 0, inode: numbers[id] ?? 0)
    }

    private mutating func renumber(_ id: FileID) {
        counts[id.device, default: 0] += 1
        numbers[id] = counts[id.device]
    }

    /// Notes a new file, which may have the real number of a deleted one.
    mutating func renew(_ id: FileID, at date: Int) {
        renumber(id)
        accessDates[id] = [UInt8](time: date)
        touch(id, at: date)
    }

    mutating func touch(_ id: FileID, at date: Int) {
        let time: [UInt8] = [UInt8](time: date)
        (dates[id], changeDates[id]) = (time, time)
    }

    func wasChanged(_ id: FileID) -> Bool { dates[id] != nil }

    /// Returns the time of a file's last change, which is the real one only for a regular file from before the run.
    func date(of id: FileID, isRegular: Bool, real: [UInt8]) -> [UInt8] {
        let isOld = isRegular && real.time() ?? 0 < realStart && !kernelDevices.contains(id.device)
        return dates[id] ?? (isOld ? real : [UInt8](time: HostConditions().epoch))
    }

    /// What a copy of a file on the disk needs in order to pass for it.
    mutating func record(of id: FileID) -> [UInt8] {
        let date: [UInt8] = date(of: id, isRegular: false, real: [])
        return [UInt8](words: [visible(id).inode]) + date + (accessDates[id] ?? date) + (changeDates[id] ?? date)
    }

    mutating func restore(_ id: FileID, from record: [UInt8]) {
        func date(_ index: Int) -> [UInt8] {
            Array(record.dropFirst(8 + index * Time.byteCount).prefix(Time.byteCount))
        }
        (numbers[id], dates[id], accessDates[id], changeDates[id]) = (record.field(at: 0), date(0), date(1), date(2))
        counts[id.device] = max(counts[id.device] ?? 0, record.field(at: 0))
    }
}
