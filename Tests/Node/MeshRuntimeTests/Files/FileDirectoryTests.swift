import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("The folder of a log")
struct FileDirectoryTests {
    @Test("Only one process locks a folder at a time, and the second learns which one does")
    func lock() throws {
        let folder = try TemporaryFolder()
        let reader = try FileDirectory.reading(folder.path)
        do {
            let first = try FileDirectory.locking(folder.path)
            #expect(first.isLocked && first.lockOwner == nil)
            #expect(throws: FileError.locked(folder: folder.path, process: getpid())) {
                try FileDirectory.locking(folder.path)
            }
            #expect(reader.lockOwner == getpid() && !reader.isLocked)
            let second = try LogWriter(folder.path, "--records", "5").finish()
            #expect(second.status == 1)
            #expect(second.error.contains("process \(getpid()) is using this log; stop it first"))
        }
        #expect(reader.lockOwner == nil)
        #expect(try LogWriter(folder.path, "--records", "5").finish().durable == 5)
    }

    @Test("A lock ends with its process, however it ends")
    func lockOfTheDead() throws {
        let folder = try TemporaryFolder()
        let writer = try LogWriter(folder.path)
        writer.wait(for: "durable")
        #expect(throws: FileError.locked(folder: folder.path, process: writer.process.processIdentifier)) {
            try FileDirectory.locking(folder.path)
        }
        let durable = writer.kill() ?? 0
        let driver = try LogDriver<MeshNode.Stable>(opening: folder.path)
        #expect(driver.log.stable.raft.log.lastIndex.rawValue >= durable)
    }

    @Test("A hole within the content, which copies make of zeros, costs nothing")
    func holes() throws {
        let folder = try TemporaryFolder()
        let zeros = Gossip.Entry(
            key: "zeros", value: Bytes([UInt8](repeating: 0, count: 64 << 10)),
            version: Gossip.Version(stamp: Gossip.Stamp(1), origin: NodeID(1)))
        do {
            var driver = try LogDriver<MeshNode.Stable>(opening: folder.path)
            driver.append(.gossip(.put(zeros)), Ticket(1))
            driver.append(.raft(.hardState(term: Raft.Term(3), votedFor: nil)), Ticket(2))
            _ = try driver.commit()
        }
        let log = try #require(
            FileManager.default.contentsOfDirectory(atPath: folder.path).first { $0.hasPrefix("log-") })
        let copy = Process()
        copy.executableURL = URL(fileURLWithPath: "/usr/bin/fallocate")
        copy.arguments = ["--dig-holes", "\(folder.path)/\(log)"]
        try copy.run()
        copy.waitUntilExit()
        #expect(copy.terminationStatus == 0)
        let driver = try LogDriver<MeshNode.Stable>(opening: folder.path)
        #expect(driver.report.logRecords == 2 && driver.log.stable.raft.term == Raft.Term(3))
    }

    @Test("A restart leaves no unused space allocated in the segments before it")
    func restarts() throws {
        let folder = try TemporaryFolder()
        for term: UInt64 in 1...4 {
            var driver = try LogDriver<MeshNode.Stable>(opening: folder.path)
            #expect(driver.log.stable.raft.term == Raft.Term(term - 1))
            driver.append(.raft(.hardState(term: Raft.Term(term), votedFor: nil)), Ticket(1))
            _ = try driver.commit()
        }
        for number: UInt64 in 1...3 {
            var status = stat()
            let result = unsafe stat("\(folder.path)/\(Storage.File.segment(number))", &status)
            #expect(result == 0 && status.st_blocks * 512 <= 128 << 10)
        }
    }

    @Test("Foreign files are left alone and not listed as part of the log")
    func foreignFiles() throws {
        let folder = try TemporaryFolder()
        for name in ["notes.txt", "log-1", "image-zz", "log-000000000000000A"] {
            try Data("mine".utf8).write(to: URL(fileURLWithPath: "\(folder.path)/\(name)"))
        }
        do {
            var driver = try LogDriver<MeshNode.Stable>(opening: folder.path)
            driver.append(.raft(.hardState(term: Raft.Term(3), votedFor: nil)), Ticket(1))
            _ = try driver.commit()
        }
        let directory = try FileDirectory.reading(folder.path)
        #expect(try directory.files() == [.segment(1)])
        #expect(try directory.names().count == 6, "four of others, the lock and the segment")
        let read = try String(contentsOfFile: "\(folder.path)/log-1", encoding: .utf8)
        #expect(read == "mine")
    }

    @Test(
        "The cached pages of a log are evicted before it is read back",
        .enabled(if: FileManager.default.isExecutableFile(atPath: "/usr/bin/fincore"), "install util-linux-extra"))
    func cache() throws {
        let folder = try TemporaryFolder()
        do {
            var driver = try LogDriver<MeshNode.Stable>(opening: folder.path)
            let state = Bytes([UInt8](repeating: 1, count: 1 << 20))
            driver.append(
                .raft(.snapshot(index: Raft.LogIndex(1), term: Raft.Term(1), configuration: .init(), state: state)),
                Ticket(1))
            _ = try driver.commit()
        }
        func cachedBytes() throws -> Int? {
            let process = Process()
            process.executableURL = URL(fileURLWithPath: "/usr/bin/fincore")
            process.arguments = ["--bytes", "--noheadings", "--output", "RES", "\(folder.path)/log-0000000000000001"]
            let output = Pipe()
            process.standardOutput = output
            try process.run()
            let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
            process.waitUntilExit()
            return Int(text.filter { $0.isNumber })
        }
        let directory = try FileDirectory.reading(folder.path)
        #expect(try directory.read(.segment(1), at: 0, count: 1 << 20).count == 1 << 20)
        #expect(try cachedBytes() ?? 0 >= 1 << 20)
        try directory.dropPageCache()
        #expect(try cachedBytes() == 0)
    }

    @Test("Reads end with the file, and a missing file is named")
    func reads() throws {
        let folder = try TemporaryFolder()
        let bytes = (0..<1_000).map { UInt8(truncatingIfNeeded: $0) }
        try Data(bytes).write(to: URL(fileURLWithPath: "\(folder.path)/log-0000000000000001"))
        let directory = try FileDirectory.reading(folder.path)
        #expect(try directory.byteCount(of: .segment(1)) == 1_000)
        #expect(try directory.read(.segment(1), at: 990, count: 100) == Array(bytes[990...]))
        #expect(try directory.read(.segment(1), at: 5, count: 3) == [5, 6, 7])
        #expect(try directory.read(.segment(1), at: 5_000, count: 3).isEmpty)
        #expect(throws: Storage.Failure.missing(.image(1))) { try directory.read(.image(1), at: 0, count: 1) }
        #expect(throws: Storage.Failure.missing(.image(1))) { try directory.byteCount(of: .image(1)) }
    }

    @Test("A missing folder, a plain file and a nonexistent absolute path are refused with a hint")
    func wrongPaths() throws {
        let folder = try TemporaryFolder()
        let file = "\(folder.path)/file"
        try Data().write(to: URL(fileURLWithPath: file))
        #expect(throws: FileError.missing(path: "\(folder.path)/none")) {
            try FileDirectory.reading("\(folder.path)/none")
        }
        #expect(throws: FileError.notAFolder(path: file)) { try FileDirectory.reading(file) }
        #expect(throws: FileError.notAFolder(path: file)) { try FileDirectory.locking(file) }
        #expect(throws: FileError.missing(path: "\(folder.path)/none/deeper")) {
            try FileDirectory.locking("\(folder.path)/none/deeper")
        }
        #expect(throws: FileError.settings(.sector)) {
            var settings = Storage.Settings()
            settings.sectorBytes = 500
            _ = try LogDriver<MeshNode.Stable>(opening: folder.path, settings: settings)
        }
    }
}
