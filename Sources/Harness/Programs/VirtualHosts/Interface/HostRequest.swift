package import MeshCore

/// One step of a virtual host: it performs the actions, and then runs its threads for a moment.
package struct HostRequest: Equatable, Sendable {
    /// The nanoseconds that have passed on the host's clock, without its jumps.
    package var time: Int
    package var conditions: HostConditions
    package var actions: [HostAction]

    package init(time: Int, conditions: HostConditions = HostConditions(), actions: [HostAction]) {
        self.time = time
        self.conditions = conditions
        self.actions = actions
    }
}

/// The circumstances of a host, which the simulation changes.
package struct HostConditions: Equatable, Sendable {
    /// The date at time 0, in nanoseconds since 1970.
    package var epoch: Int = 1_600_000_000 * Time.second
    /// How many times as long as usual each call takes.
    package var slowdown: Int = 1
    /// How many times as long as usual programs may compute before the host asks for a ``Counter``.
    var limitFactor: Int = 1
    package var reportsCalls: Bool = false
    /// Whether the host reports the files of the machine that programs use, as ``HostEvent/reads(path:isOld:)``.
    package var reportsInputs: Bool = false
    /// Whether the host reports ``HostEvent/diskCall(_:path:)``, which changes nothing else.
    package var reportsDiskCalls: Bool = false
    /// The calls right before which a step ends, with ``HostEvent/stopped(_:path:isBefore:)``.
    package var stopsBefore: [DiskCall] = []
    /// The calls right after which a step ends; for a sync, that is the step that completes it.
    package var stopsAfter: [DiskCall] = []
    package var transferFaults: [TransferFault] = []
    /// Whether threads are preempted at random, between their calls.
    package var preempts: Bool = false
    /// The faults that hit the next operation of their kind.
    package var nextFaults: [StorageFault] = []
    /// The share of operations that each fault hits, in millionths and by its raw value; empty for none.
    package var faultShares: [Int] = []

    package init() {}
}

/// A kind of call that changes a host's disk.
package enum DiskCall: UInt8, Sendable, CaseIterable {
    /// Also `mkdir`, `link` and `symlink`.
    case create
    case write
    /// Also `fallocate`, and `O_TRUNC` of an existing file.
    case truncate
    case sync, rename
    /// Also `rmdir`.
    case unlink
}

/// A fault of a host's disk.
package enum StorageFault: UInt8, Sendable, CaseIterable {
    case full, failedWrite, flippedWrite, misdirectedWrite, failedRead, flippedRead, misdirectedRead
    case failedSync, lyingSync
    /// The host stops during a write, and waits for ``HostAction/powerFailure(tears:)``.
    case tornWrite
}

/// A fault of the reads and writes of a host's programs.
package enum TransferFault: UInt8, Sendable, CaseIterable {
    /// Calls transfer fewer bytes than they could.
    case short
    /// Connections to other nodes are reset at random.
    case reset

    /// What follows `fault` in a scenario.
    package var name: StaticString { self == .short ? "short transfers" : "connections break" }
}

/// Something that happens to a host.
package enum HostAction: Equatable, Sendable {
    /// Runs `/bin/sh` with these arguments; events name the command by its number.
    case launch(Int, arguments: [String])
    /// Sends `SIGTERM` to the process group of a command.
    case terminate(Int)
    case packet(Packet)
    /// More standard input for the first command; empty at its end.
    case input([UInt8])
    /// Completes a ``HostEvent/sync(_:)``.
    case completeSync(Int)
    /// Kills all processes, while the kernel keeps running.
    case kill
    case powerFailure(tears: Bool)
    /// Makes everything on the disk durable.
    case syncDisk
    case wipeDisk
    case saveDisk
    /// Replaces the disk by what ``saveDisk`` saved.
    case restoreDisk
    /// Flips a random bit of a file.
    case corruptDisk
    /// Stops tracing, and leaves all processes stopped for a debugger.
    case detach
    /// Sends `SIGTERM` to every process, as systemd does to stop a service.
    case terminateAll
    /// Kills a random process whose command line contains this text, and reports ``HostEvent/killed(_:)``.
    case killProcess(String)
    /// Flips a bit of a file whose path matches this pattern, and reports ``HostEvent/corrupted(path:offset:)``.
    case corruptFile(String)
    /// Reports ``ThreadEvent/described(_:)`` for each thread, and runs none.
    case describeThreads
    /// Asks the runtime of the thread with this id, or with 0 of every process, to print its stacks.
    case dumpStacks(Int)
    /// Adds to ``HostSettings/preemptions``.
    case preempt(Preemption)
    case count(Counter)
    /// Resets the connections to other hosts, so that a program stops waiting for them.
    case resetConnections
    /// Stands for the launch of a setup: copies ``HostSettings/preparedDisk``, and reports what that setup did.
    case reuseSetup
    /// Makes the disk a ``PreparedDisk``, or fails.
    case endSetup
}

extension HostRequest: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for number in [time, conditions.epoch, conditions.slowdown, conditions.limitFactor] { writer.integer(number) }
        writer.flag(conditions.reportsCalls)
        writer.flag(conditions.reportsInputs)
        writer.flag(conditions.reportsDiskCalls)
        writer.flag(conditions.preempts)
        writer.items(conditions.stopsBefore) { $0.byte($1.rawValue) }
        writer.items(conditions.stopsAfter) { $0.byte($1.rawValue) }
        writer.items(conditions.transferFaults) { $0.byte($1.rawValue) }
        writer.items(conditions.nextFaults) { $0.byte($1.rawValue) }
        writer.items(conditions.faultShares) { $0.integer($1) }
        writer.items(actions) { $1.encode(into: &$0) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(time: try reader.integer(), actions: [])
        conditions.epoch = try reader.integer()
        conditions.slowdown = try reader.integer()
        conditions.limitFactor = try reader.integer()
        conditions.reportsCalls = try reader.flag()
        conditions.reportsInputs = try reader.flag()
        conditions.reportsDiskCalls = try reader.flag()
        conditions.preempts = try reader.flag()
        for _ in 0..<(try reader.integer()) { conditions.stopsBefore.append(try reader.choice()) }
        for _ in 0..<(try reader.integer()) { conditions.stopsAfter.append(try reader.choice()) }
        for _ in 0..<(try reader.integer()) { conditions.transferFaults.append(try reader.choice()) }
        for _ in 0..<(try reader.integer()) { conditions.nextFaults.append(try reader.choice()) }
        conditions.faultShares = try reader.integers()
        for _ in 0..<(try reader.integer()) { actions.append(try HostAction(from: &reader)) }
    }
}

extension HostAction: WireCodable {
    /// The actions without operands, whose tags follow those of the others.
    private static let plain: [HostAction] = [
        .kill, .powerFailure(tears: false), .powerFailure(tears: true), .syncDisk, .wipeDisk, .saveDisk, .restoreDisk,
        .corruptDisk, .detach, .terminateAll, .describeThreads, .resetConnections, .reuseSetup, .endSetup,
    ]

    package func encode(into writer: inout WireWriter) {
        switch self {
        case .launch(let number, let arguments):
            writer.tag(0, number)
            writer.items(arguments) { $0.text($1) }
        case .terminate(let number): writer.tag(1, number)
        case .completeSync(let number): writer.tag(2, number)
        case .packet(let packet):
            writer.byte(3)
            packet.encode(into: &writer)
        case .input(let bytes):
            writer.byte(4)
            writer.bytes(Bytes(bytes))
        case .killProcess(let text): writer.tag(5, text: text)
        case .corruptFile(let pattern): writer.tag(6, text: pattern)
        case .dumpStacks(let id): writer.tag(7, id)
        case .preempt(let preemption):
            writer.byte(8)
            preemption.encode(into: &writer)
        case .count(let counter):
            writer.byte(9)
            counter.encode(into: &writer)
        case .kill, .powerFailure, .syncDisk, .wipeDisk, .saveDisk, .restoreDisk, .corruptDisk, .detach, .terminateAll,
            .describeThreads, .resetConnections, .reuseSetup, .endSetup:
            writer.byte(UInt8(10 + Self.plain.prefix { $0 != self }.count))
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = try .launch(reader.integer(), arguments: reader.texts())
        case 1: self = .terminate(try reader.integer())
        case 2: self = .completeSync(try reader.integer())
        case 3: self = .packet(try Packet(from: &reader))
        case 4: self = .input(try reader.data())
        case 5: self = .killProcess(try reader.text())
        case 6: self = .corruptFile(try reader.text())
        case 7: self = .dumpStacks(try reader.integer())
        case 8: self = .preempt(try Preemption(from: &reader))
        case 9: self = .count(try Counter(from: &reader))
        case let tag: self = Self.plain[Int(tag) - 10]
        }
    }
}
