import MeshCore
import MeshTestKit
import Simulator
import Testing

/// A log on a byte disk that completes every operation immediately.
private struct LogHarness {
    var disk = ByteDisk()
    var log: WriteAheadLog<PingMachine.Stable>
    var reported: [UInt64] = []
    var capacity = Int64.max

    init(_ settings: Storage.Settings) {
        log = WriteAheadLog(settings: settings)
        work()
    }

    /// Performs all pending operations of both lanes.
    mutating func work() {
        var isBusy = true
        while isBusy {
            isBusy = false
            for lane in Storage.Lane.allCases {
                guard let operation = log.nextOperation(in: lane) else { continue }
                isBusy = true
                do {
                    try disk.perform(operation, capacity: capacity)
                    if let ticket = log.completed(lane) { reported.append(ticket.rawValue) }
                } catch {
                    log.failed(error)
                }
            }
        }
    }

    mutating func keep(_ numbers: ClosedRange<UInt64>) {
        for number in numbers {
            log.append(PingMachine.Stable.Record(number: number), Ticket(number))
            work()
        }
    }

    /// Recovers the log from the disk.
    func read() throws(Storage.Failure) -> WriteAheadLog<PingMachine.Stable>.Recovered {
        try WriteAheadLog.recover(from: disk, settings: log.settings)
    }

    /// Restarts from the disk.
    mutating func restart() throws {
        log = try read().log
        work()
    }
}

/// A disk that does not tell where its zeros begin, like a real one.
private struct DiskWithoutHoles: StorageDirectory {
    let disk: ByteDisk

    func files() throws(Storage.Failure) -> [Storage.File] { try disk.files() }
    func byteCount(of file: Storage.File) throws(Storage.Failure) -> Int64 { try disk.byteCount(of: file) }
    func read(_ file: Storage.File, at offset: Int64, count: Int) throws(Storage.Failure) -> [UInt8] {
        try disk.read(file, at: offset, count: count)
    }
}

@Suite("A write-ahead log")
struct WriteAheadLogTests {
    private func settings(segment: Int = 1_024, snapshot: Int64 = 1 << 40) -> Storage.Settings {
        var settings = Storage.Settings()
        settings.sectorBytes = 64
        settings.segmentBytes = segment
        settings.snapshotAfterBytes = snapshot
        return settings
    }

    @Test("Skipping the reserved space changes no recovery, whichever byte is damaged", arguments: [256, 300 << 10])
    func holes(segment: Int) throws {
        var harness = LogHarness(settings(segment: segment))
        harness.keep(1...8)
        func outcome(_ directory: some StorageDirectory) -> String {
            do {
                let found = try WriteAheadLog<PingMachine.Stable>.recover(
                    from: directory, settings: harness.log.settings)
                return "\(found.log.stable.numbers) \(found.report)"
            } catch {
                return "\(error)"
            }
        }
        var outcomes: Set<String> = []
        for file in try harness.disk.files() {
            let end = try #require(harness.disk.trailingHoleOffset(of: file))
            for offset in 0...end {
                var disk = harness.disk
                disk.flipBit(Int(offset), ofByteAt: offset, in: file)
                #expect(outcome(disk) == outcome(DiskWithoutHoles(disk: disk)), "\(file) at \(offset)")
                outcomes.insert(outcome(disk))
            }
        }
        #expect(outcomes.count > 8)
    }

    @Test("Records are recovered in order, across any number of segments and restarts")
    func comesBack() throws {
        var harness = LogHarness(settings(segment: 128))
        harness.keep(1...300)
        #expect(harness.reported == Array(1...300))
        #expect(try harness.disk.files().count == 300, "a sector of header and a sector of one record each")
        for round in 1...3 as ClosedRange<UInt64> {
            try harness.restart()
            #expect(harness.log.stable.numbers == Array(1...(300 + (round - 1) * 10)))
            harness.keep((300 + (round - 1) * 10 + 1)...(300 + round * 10))
        }
    }

    @Test("Many records share one write and one sync")
    func groups() {
        var log = WriteAheadLog<PingMachine.Stable>(settings: settings(segment: 1 << 20))
        while let operation = log.nextOperation(in: .log) {
            if operation == .syncDirectory { #expect(!log.isReady) }
            _ = log.completed(.log)
        }
        for number in 1...500 as ClosedRange<UInt64> { log.append(.init(number: number), Ticket(number)) }
        guard case .write(_, at: 64, let bytes) = log.nextOperation(in: .log) else {
            Issue.record("a write comes first")
            return
        }
        #expect(bytes.count % 64 == 0 && bytes.count >= 500 * 32)
        #expect(log.nextOperation(in: .log) == .sync(.segment(1)))
        #expect(log.nextOperation(in: .log) == nil)
        log.append(.init(number: 501), Ticket(501))
        #expect(log.nextOperation(in: .log) == nil, "a record appended during a batch waits for the next one")
        #expect(log.completed(.log) == nil && log.stable.numbers.isEmpty)
        #expect(log.completed(.log) == Ticket(500))
        #expect(log.stable.numbers.count == 500 && log.isIdle == false)
    }

    @Test("A record without a ticket neither hides an earlier ticket of its batch nor repeats one of the last batch")
    func withoutTicket() {
        var log = WriteAheadLog<PingMachine.Stable>(settings: settings(segment: 1 << 20))
        func commit(_ tickets: [UInt64]) -> Ticket? {
            for ticket in tickets { log.append(.init(number: 1), Ticket(ticket)) }
            var last: Ticket?
            while log.nextOperation(in: .log) != nil { last = log.completed(.log) }
            return last
        }
        #expect(commit([]) == nil)
        #expect(commit([7, 0]) == Ticket(7))
        #expect(commit([0]) == Ticket(0))
    }

    @Test("A snapshot lets older segments be deleted, and recovery starts from it")
    func snapshots() throws {
        var harness = LogHarness(settings(segment: 256, snapshot: 4_096))
        harness.keep(1...500)
        let files = try harness.disk.files()
        #expect(files.count < 200, "segments that a snapshot covers are removed")
        #expect(files.contains { if case .image = $0 { true } else { false } })
        let found = try harness.read()
        #expect(found.log.stable.numbers == Array(1...500))
        #expect(found.report.snapshotSequence > 0 && found.report.logRecords == 500 - found.report.snapshotSequence)
    }

    @Test("A record larger than a segment gets a segment of its own size")
    func largeRecords() throws {
        var log = WriteAheadLog<Gossip.Stable>(settings: settings(segment: 128))
        var disk = ByteDisk()
        let version = Gossip.Version(stamp: Gossip.Stamp(milliseconds: 5, counter: 0), origin: NodeID(1))
        let large = Bytes([UInt8](repeating: 7, count: 100_000))
        log.append(.put(Gossip.Entry(key: "k", value: large, version: version)), Ticket(1))
        while let operation = log.nextOperation(in: .log) {
            try disk.perform(operation, capacity: Int64.max)
            _ = log.completed(.log)
        }
        let found = try WriteAheadLog<Gossip.Stable>.recover(from: disk, settings: settings(segment: 128))
        #expect(found.log.stable.count == 1)
    }

    @Test("Any flipped bit is harmless, rejected, or in the last batch, which is then truncated")
    func rot() throws {
        var harness = LogHarness(settings(segment: 512))
        harness.keep(1...20)
        var rejections = 0
        var cuts = 0
        for file in try harness.disk.files() {
            for offset in 0..<(try harness.disk.byteCount(of: file)) {
                var damaged = harness
                damaged.disk.flipBit(Int(offset % 8), ofByteAt: offset, in: file)
                do {
                    let numbers = try damaged.read().log.stable.numbers
                    #expect(numbers == Array(1...20) || numbers == Array(1...19), "\(file) \(offset)")
                    if numbers.count == 19 { cuts += 1 }
                } catch {
                    guard case .damaged(file, _, _) = error else {
                        Issue.record("\(error) is not the damage of \(file)")
                        continue
                    }
                    rejections += 1
                }
            }
        }
        #expect(rejections >= 19 * 25 && cuts == 25, "a frame of 24 bytes and a byte of payload, then padding")
    }

    @Test("In a cleanly closed log nothing is treated as a torn write: missing data is rejected")
    func closed() throws {
        var harness = LogHarness(settings(segment: 512))
        for last in [12, 20] as [UInt64] {
            harness.keep((last == 12 ? 1 : 13)...last)
            harness.log.close()
            harness.work()
            #expect(try harness.disk.files().filter { if case .closed = $0 { true } else { false } } == [.closed(last)])
            try harness.restart()
            #expect(harness.log.stable.numbers == Array(1...last))
        }
        var rejections = 0
        for file in try harness.disk.files() {
            for offset in 0..<(try harness.disk.byteCount(of: file)) {
                var damaged = harness
                damaged.disk.flipBit(Int(offset % 8), ofByteAt: offset, in: file)
                do { #expect(try damaged.read().log.stable.numbers == Array(1...20)) } catch { rejections += 1 }
            }
            guard case .segment = file else { continue }
            var incomplete = harness
            try incomplete.disk.perform(.delete(file), capacity: .max)
            if let numbers = try? incomplete.read().log.stable.numbers { #expect(numbers == Array(1...20), "\(file)") }
        }
        #expect(rejections >= 20 * 25)
        // Later writes can be torn as usual.
        harness.keep(21...21)
        let newest = try #require(try harness.disk.files().last { if case .segment = $0 { true } else { false } })
        harness.disk.flipBit(0, ofByteAt: 64, in: newest)
        #expect(try harness.read().log.stable.numbers == Array(1...20))
    }

    @Test("A truncated newest segment is rejected, unless the log ends before the truncation")
    func truncated() throws {
        var harness = LogHarness(settings())
        harness.keep(1...5)
        let size = try harness.disk.byteCount(of: .segment(1))
        #expect(size == 1_024)
        for length in 0..<size {
            var cut = harness
            cut.disk.truncate(.segment(1), to: length)
            // A sector of header and one for each record; the next one would begin with a frame of 24 bytes.
            if length >= 64 * 6 + 24 {
                try cut.restart()
                cut.keep(6...6)
                #expect(try cut.read().log.stable.numbers == Array(1...6), "cut at \(length)")
            } else {
                let damage = length < 48 ? Storage.Damage.header : .truncated(from: size)
                #expect(throws: Storage.Failure.damaged(.segment(1), at: length < 48 ? 0 : length, damage)) {
                    try cut.read()
                }
            }
        }
    }

    @Test("A log without recorded segment sizes opens, as does one with an unfinished next segment")
    func withoutSizes() throws {
        var harness = LogHarness(settings())
        harness.keep(1...5)
        let header = Storage.FileHeader(number: 1, sequence: 1).encodedForTests
        let checksum = Checksum.crc32c(header, count: 32)
        let sum = (0..<4).map { UInt8(truncatingIfNeeded: checksum >> UInt32(8 * $0)) }
        let old = header[..<32] + sum + [UInt8](repeating: 0, count: 28)
        try harness.disk.perform(.write(.segment(1), at: 0, Array(old)), capacity: Int64.max)
        try harness.disk.perform(.create(.segment(2), byteCount: 0), capacity: Int64.max)
        harness.disk.flush()
        let found = try harness.read()
        #expect(found.log.stable.numbers == Array(1...5))
        #expect(found.report.leftovers.map { $0.file } == [.segment(2)])
        // New segments record their size, and older ones still need none.
        try harness.restart()
        harness.keep(6...9)
        #expect(try harness.read().log.stable.numbers == Array(1...9))
        harness.disk.truncate(.segment(3), to: 64 * 3)
        #expect(throws: Storage.Failure.damaged(.segment(3), at: 192, .truncated(from: 1_024))) { try harness.read() }
    }

    @Test("A damaged snapshot is rejected unless an older snapshot and the segments can replace it")
    func damagedSnapshot() throws {
        var harness = LogHarness(settings(segment: 256))
        harness.keep(1...10)
        harness.log.beginSnapshot()
        harness.work()
        let snapshot = Storage.File.image(10)
        let isFlipped = harness.disk.flipBit(0, ofByteAt: 70, in: snapshot)
        #expect(isFlipped)
        #expect(throws: Storage.Failure.self) { try harness.read() }
    }

    @Test("A damaged snapshot is not mistaken for an empty disk when it is the only file")
    func onlySnapshot() throws {
        var harness = LogHarness(settings(segment: 256))
        harness.keep(1...10)
        harness.log.beginSnapshot()
        harness.work()
        for case .segment(let number) in try harness.disk.files() {
            try harness.disk.perform(.delete(.segment(number)), capacity: Int64.max)
        }
        #expect(try harness.read().log.stable.numbers == Array(1...10))
        harness.disk.flipBit(0, ofByteAt: 70, in: .image(10))
        #expect(throws: Storage.Failure.damaged(.image(10), at: 64, .image)) { try harness.read() }
    }

    @Test("Bit rot is detected even if the next intact batch directly follows a frame after the damage")
    func adjacentBatches() throws {
        var harness = LogHarness(settings())
        // Two records of 32 bytes fill a sector, so the next batch starts directly after the second.
        harness.log.append(.init(number: 1), Ticket(1))
        harness.log.append(.init(number: 2), Ticket(2))
        harness.work()
        harness.keep(3...3)
        let isFlipped = harness.disk.flipBit(0, ofByteAt: 64 + 24, in: .segment(1))
        #expect(isFlipped)
        #expect(throws: Storage.Failure.damaged(.segment(1), at: 64, .rot(sequence: 1))) { try harness.read() }
    }

    @Test("An unknown format version is rejected with its number")
    func version() throws {
        var harness = LogHarness(settings())
        harness.keep(1...3)
        var header = Storage.FileHeader(number: 1, sequence: 1).encodedForTests
        header[8] = 9
        let checksum = Checksum.crc32c(header, count: 32)
        for index in 0..<4 { header[32 + index] = UInt8(truncatingIfNeeded: checksum >> UInt32(8 * index)) }
        try harness.disk.perform(.write(.segment(1), at: 0, header), capacity: Int64.max)
        harness.disk.flush()
        #expect {
            try harness.read()
        } throws: { error in
            (error as? Storage.Failure)?.description
                == "log-0000000000000001 was written by a newer mesh: this build does not know format 9; run that one"
        }
    }

    @Test("A full disk stops the log, and records reported as durable are recovered")
    func fullDisk() throws {
        var harness = LogHarness(settings(segment: 512))
        harness.capacity = 3_000
        harness.keep(1...100)
        #expect(harness.log.failure == .full)
        let reported = harness.reported.last ?? 0
        #expect(reported > 10 && reported < 100)
        let found = try harness.read()
        #expect(UInt64(found.log.stable.numbers.count) >= reported)
    }

    @Test("File names round-trip, and unrelated names are not recognized")
    func names() {
        for file in [Storage.File.segment(42), .newSegment(7), .image(UInt64(Int64.max)), .newImage(0), .closed(1)] {
            #expect(Storage.File(name: Bytes(file.description)) == file)
        }
        for name in [
            "log-", "log-000000000000002A", "image-2a", "lock", "log-000000000000002a.old", "log-ffffffffffffffff",
        ] {
            #expect(Storage.File(name: Bytes(name)) == nil)
        }
    }

    @Test("Invalid settings are rejected")
    func settingsAreChecked() {
        var settings = Storage.Settings()
        #expect(throws: Never.self) { try settings.check() }
        settings.sectorBytes = 500
        #expect(throws: Storage.SettingsError.sector) { try settings.check() }
        settings.sectorBytes = 512
        settings.segmentBytes = 512
        #expect(throws: Storage.SettingsError.segment) { try settings.check() }
    }
}

extension Storage.FileHeader {
    /// The header's bytes, laid out by hand.
    fileprivate var encodedForTests: [UInt8] {
        var bytes = Array("meshlog1".utf8) + [1, 0, 0, 0, 0, 0, 0, 0]
        for value in [number, sequence] {
            for index in 0..<8 { bytes.append(UInt8(truncatingIfNeeded: value >> UInt64(8 * index))) }
        }
        return bytes + [0, 0, 0, 0]
    }
}
