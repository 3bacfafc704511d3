import CSQLite
import FoundationEssentials
import Glibc
import MeshCore
import MeshFollowers
import SQLitePages
import Testing

/// Replicas of real files, with a virtual clock and a network that loses, repeats and reorders messages.
final class Cluster {
    final class Machine {
        let node: NodeID
        let path: String
        var saved: RoleRecord
        var replica: Replica<SQLiteStore>?
        var notices: [ReplicaNotice] = []
        var isCutOff = false
        /// The nodes that its replicas have known, in all their runs.
        var acquaintances: Set<NodeID> = []
        /// A connection that stays open, with whatever it has cached.
        var reader: Application?

        init(_ number: Int, in folder: String) {
            node = NodeID(UInt64(number))
            path = "\(folder)/\(number).db"
            saved = number == 1 ? RoleRecord(member: 1, founding: 77) : RoleRecord(member: UInt64(number))
        }

        /// Overwrites the end of the last page behind SQLite's back, as a failing disk does.
        func damage() throws {
            try Application(path).run("PRAGMA wal_checkpoint")
            try replica?.advance(at: .zero)
            let file = unsafe open(path, O_WRONLY)
            // Closing it would release the locks of this process.
            #expect(unsafe pwrite(file, "damaged", 7, lseek(file, -7, SEEK_END)) == 7)
        }

        /// Damages the file without a trace in its times, as a disk does.
        func rot() throws {
            try Application(path).run("PRAGMA wal_checkpoint")
            try replica?.advance(at: .zero)
            var before = stat()
            let file = unsafe open(path, O_WRONLY)
            unsafe fstat(file, &before)
            #expect(unsafe pwrite(file, "damaged", 7, lseek(file, -7, SEEK_END)) == 7)
            #expect(unsafe futimens(file, [before.st_atim, before.st_mtim]) == 0)
        }

        /// Gives the first table's root page a type that SQLite does not know.
        func damageStructure() throws {
            let application = Application(path)
            try application.run("PRAGMA wal_checkpoint(TRUNCATE)")
            let sizes = try application.run("PRAGMA page_size; SELECT rootpage FROM sqlite_schema LIMIT 1").compactMap {
                Int($0)
            }
            #expect(unsafe pwrite(open(path, O_WRONLY), "X", 1, sizes[0] * (sizes[1] - 1)) == 1)
        }

        /// Overwrites the file in place while the replica runs; all its pages must be in the file.
        func overwrite(with backup: String) throws {
            // The time of a file advances in ticks of up to 10 ms.
            usleep(20_000)
            let bytes = [UInt8](try Data(contentsOf: URL(fileURLWithPath: backup)))
            #expect(unsafe pwrite(open(path, O_WRONLY | O_TRUNC), bytes, bytes.count, 0) == bytes.count)
        }

        func stop(cleanly: Bool) throws {
            if cleanly { #expect(try replica?.stop(at: .zero) != false) }
            replica = nil
        }

        /// Overwrites the file in place, as `cp` does.
        func restore(_ backup: String) throws {
            reader = nil
            for suffix in ["-wal", "-shm"] { try? FileManager.default.removeItem(atPath: path + suffix) }
            try Data(contentsOf: URL(fileURLWithPath: backup)).write(to: URL(fileURLWithPath: path))
        }

        var keptCopies: [String] {
            notices.compactMap { if case .keptCopy(let name) = $0 { name } else { nil } }
        }
    }

    let folder = FileManager.default.temporaryDirectory.path + "/mesh-followers-\(UUID())"
    private(set) var machines: [Machine] = []
    private(set) var now = Instant.zero
    var lossPercent = 0
    /// Changes a message on its way.
    var tamper: (inout [UInt8]) -> Void = { _ in }
    private var inFlight: [(content: [UInt8], from: Machine, to: Machine)] = []
    private let random: Random
    private var drawCount: UInt64 = 0

    init(seed: UInt64, size: Int) throws {
        random = Random(seed: seed)
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        machines = (1...size).map { Machine($0, in: folder) }
    }

    deinit {
        for machine in machines { (machine.replica, machine.reader) = (nil, nil) }
        try? FileManager.default.removeItem(atPath: folder)
    }

    func draw(_ bound: Int) -> Int {
        drawCount += 1
        return Int(Random.number(below: UInt64(bound), from: random.bits(1, drawCount)))
    }

    func pick<Element>(_ elements: [Element]) -> Element { elements[draw(elements.count)] }

    func start(_ machine: Machine, isSameFile: Bool = true) throws {
        guard machine.replica == nil else { return }
        let store = try SQLiteStore(machine.path) { [unowned machine] in machine.saved = $0 }
        machine.replica = try Replica(store, record: machine.saved, isSameFile: isSameFile, at: now)
    }

    func step() throws {
        now = now + .milliseconds(50)
        for message in exchange(&inFlight, with: []) where !message.from.isCutOff && !message.to.isCutOff {
            let fate = draw(100)
            // A message that stays in flight is late, or arrives twice.
            if (lossPercent..<3 * lossPercent).contains(fate) { inFlight.append(message) }
            guard fate >= 2 * lossPercent else { continue }
            var content = message.content
            tamper(&content)
            try message.to.replica?.receive(content, from: message.from.node, at: now)
        }
        for machine in machines {
            try machine.replica?.advance(at: now)
            machine.acquaintances.formUnion(machine.replica?.members.map(\.node) ?? [])
            machine.notices += machine.replica?.notices ?? []
            for (content, node) in machine.replica?.outgoing ?? [] {
                inFlight += machines.filter { $0.node == node ?? $0.node }.map { (content, machine, $0) }
            }
            machine.replica?.notices = []
            machine.replica?.outgoing = []
        }
    }

    func run(steps: Int) throws { for _ in 0..<steps { try step() } }

    /// Starts and connects all machines, and runs until all have the contents of one writer.
    func settle(sourceLocation: SourceLocation = #_sourceLocation) throws {
        for machine in machines {
            machine.isCutOff = false
            try start(machine)
        }
        for _ in 0..<2_000 {
            try step()
            let isEqual = Set(machines.map { $0.replica?.checksum }).count == 1
            let isOpen = machines.contains { $0.replica?.isTakingOver == true || $0.saved.hasOwnChanges }
            if isEqual, !isOpen, machines.count(where: \.saved.isWriter) == 1 { return }
        }
        Issue.record("no agreement: \(machines.map(\.saved))", sourceLocation: sourceLocation)
    }
}
