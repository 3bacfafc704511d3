import CSQLite
import FoundationEssentials
import MeshCore
import MeshFollowers
import SQLitePages
import Testing

@Suite("One writer and its followers")
struct FollowerTests {
    private let cluster: Cluster
    private var writer: Cluster.Machine { cluster.machines[0] }
    private var follower: Cluster.Machine { cluster.machines[1] }

    init() throws {
        cluster = try Cluster(seed: 1, size: 2)
        try Application(writer.path).run("CREATE TABLE notes (text); INSERT INTO notes VALUES ('first')")
    }

    private func notes(in path: String) throws -> [String] { try Application(path).run("SELECT text FROM notes") }

    @Test(
        "A follower refuses every kind of write, also while it is not attached",
        arguments: ["INSERT INTO notes VALUES (1)", "DROP TABLE notes", "VACUUM", "PRAGMA user_version = 3"])
    func refusal(sql: String) throws {
        try cluster.settle()
        follower.replica = nil
        let failure = #expect(throws: Application.Failure.self) { try Application(follower.path).run(sql) }
        #expect(failure?.text == "attempt to write a readonly database")
    }

    @Test("A file's own contents are kept before it follows, and an open connection notices the other schema")
    func ownContents() throws {
        let reader = Application(follower.path)
        // It has had as many changes of its schema as the writer's file.
        try reader.run("CREATE TABLE mine (a, b); INSERT INTO mine VALUES ('x', 'y')")
        try cluster.settle()
        #expect(try reader.run("SELECT * FROM notes") == ["first"])
        #expect(throws: Application.Failure.self) { try reader.run("SELECT * FROM mine") }
        #expect(try follower.keptCopies.map { try Application($0).run("SELECT * FROM mine") } == [["x", "y"]])
    }

    @Test("A hand-over waits for the writer's transaction, and then ends the writes of its open connections")
    func handOver() throws {
        try cluster.settle()
        let application = Application(writer.path)
        try application.run("BEGIN; INSERT INTO notes VALUES ('last')")
        try follower.replica?.takeOver(forcing: false, at: cluster.now)
        try cluster.run(steps: 12)
        #expect(writer.saved.isWriter && !follower.saved.isWriter)
        try application.run("COMMIT")
        try cluster.settle()
        #expect(throws: Application.Failure.self) { try application.run("INSERT INTO notes VALUES ('late')") }
        try Application(follower.path).run("INSERT INTO notes VALUES ('next')")
        try cluster.settle()
        #expect(try notes(in: writer.path) == ["first", "last", "next"])
        #expect(writer.keptCopies.isEmpty && follower.keptCopies.isEmpty)
    }

    @Test("Without an answer only a forced hand-over succeeds, and the unsent changes are kept apart")
    func forced() throws {
        try cluster.settle()
        writer.isCutOff = true
        try Application(writer.path).run("INSERT INTO notes VALUES ('unsent')")
        for forcing in [false, true] {
            try follower.replica?.takeOver(forcing: forcing, at: cluster.now)
            while follower.replica?.isTakingOver == true { try cluster.step() }
            #expect(follower.saved.isWriter == forcing)
        }
        try cluster.settle()
        #expect(try notes(in: writer.path) == ["first"] && notes(in: follower.path) == ["first"])
        #expect(try writer.keptCopies.map(notes) == [["first", "unsent"]] && writer.notices.contains(.deposed))
    }

    @Test("A forced take-over first fetches from the newest follower")
    func newestFollower() throws {
        let cluster = try Cluster(seed: 2, size: 3)
        let (writer, stale, newest) = (cluster.machines[0], cluster.machines[1], cluster.machines[2])
        try Application(writer.path).run("CREATE TABLE notes (text); INSERT INTO notes VALUES ('first')")
        try cluster.settle()
        stale.isCutOff = true
        try Application(writer.path).run("INSERT INTO notes VALUES ('second')")
        try cluster.run(steps: 20)
        (writer.isCutOff, stale.isCutOff) = (true, false)
        try stale.replica?.takeOver(forcing: true, at: cluster.now)
        while stale.replica?.isTakingOver == true { try cluster.step() }
        #expect(try stale.saved.isWriter && notes(in: stale.path) == ["first", "second"])
        try cluster.settle()
        #expect(try notes(in: newest.path) == ["first", "second"] && cluster.machines.flatMap(\.keptCopies).isEmpty)
    }

    @Test("A follower that has its first copy from another follower answers the writer")
    func copyFromFollower() throws {
        let cluster = try Cluster(seed: 3, size: 3)
        let (writer, late) = (cluster.machines[0], cluster.machines[2])
        try Application(writer.path).run("CREATE TABLE notes (text)")
        for machine in cluster.machines where machine !== late { try cluster.start(machine) }
        try cluster.run(steps: 60)
        writer.isCutOff = true
        try cluster.start(late)
        try cluster.run(steps: 60)
        #expect(late.notices.contains(.caughtUpWithFollower))
        writer.isCutOff = false
        let question = try #require(try writer.replica?.verify(at: cluster.now))
        try cluster.run(steps: 200)
        #expect(writer.replica?.isVerified(question) == true && writer.replica?.members.count == 2)
    }

    @Test("A follower that returns at once without its files is not waited for twice")
    func lostFollower() throws {
        try cluster.settle()
        try follower.stop(cleanly: false)
        for suffix in ["", "-wal", "-shm"] { try? FileManager.default.removeItem(atPath: follower.path + suffix) }
        follower.saved = RoleRecord(member: 9)
        try cluster.settle()
        let question = try #require(try writer.replica?.verify(at: cluster.now))
        try cluster.run(steps: 120)
        #expect(writer.replica?.isVerified(question) == true && writer.replica?.members.count == 1)
    }

    @Test("A crash that has lost nothing leaves no copy", arguments: [0, 1, 30])
    func crash(idleSteps: Int) throws {
        try cluster.settle()
        let application = Application(writer.path)
        for round in 1...3 {
            try application.run("UPDATE notes SET text = 'sent \(round)'")
            try cluster.run(steps: idleSteps)
            try writer.stop(cleanly: false)
            try application.run("UPDATE notes SET text = 'unsent \(round)'")
            try cluster.settle()
        }
        #expect(try notes(in: follower.path) == ["unsent 3"] && follower.keptCopies.isEmpty)
    }

    @Test("The followers keep their contents if the writer goes back to a state from before its last restart")
    func setBackAcrossRestart() throws {
        try cluster.settle()
        try writer.stop(cleanly: true)
        try Application(writer.path).run("PRAGMA wal_checkpoint(TRUNCATE)")
        try FileManager.default.copyItem(atPath: writer.path, toPath: cluster.folder + "/backup")
        try cluster.settle()
        try Application(writer.path).run("INSERT INTO notes VALUES ('second')")
        try cluster.settle()
        try writer.stop(cleanly: true)
        try cluster.settle()
        try writer.stop(cleanly: true)
        try writer.restore(cluster.folder + "/backup")
        try cluster.settle()
        #expect(try follower.keptCopies.map(notes) == [["first", "second"]])
    }

    @Test("An idle file has all its commits without its log")
    func idleFile() throws {
        try cluster.settle()
        try Application(writer.path).run("INSERT INTO notes VALUES ('second')")
        try cluster.run(steps: 20)
        for machine in cluster.machines {
            try FileManager.default.copyItem(atPath: machine.path, toPath: machine.path + ".copy")
            #expect(try notes(in: machine.path + ".copy") == ["first", "second"])
        }
    }

    @Test(
        "A writer whose file has moved on its node writes again, unless a follower is ahead", arguments: [false, true])
    func movedWriter(isOutdated: Bool) throws {
        try cluster.settle()
        try cluster.run(steps: 120)
        try writer.stop(cleanly: true)
        let (backup, record) = (cluster.folder + "/backup", writer.saved)
        try Application(writer.path).run("PRAGMA wal_checkpoint(TRUNCATE)")
        try FileManager.default.copyItem(atPath: writer.path, toPath: backup)
        if isOutdated {
            try cluster.settle()
            try Application(writer.path).run("INSERT INTO notes VALUES ('second')")
            try cluster.settle()
            try writer.stop(cleanly: true)
        }
        try writer.restore(backup)
        writer.saved = record
        try cluster.start(writer, isSameFile: false)
        try cluster.run(steps: 300)
        #expect(writer.saved.isWriter == !isOutdated && follower.keptCopies.isEmpty)
        #expect(try notes(in: writer.path) == (isOutdated ? ["first", "second"] : ["first"]))
    }

    @Test("A follower that has never had the contents cannot become the writer")
    func emptyFollower() throws {
        try cluster.start(follower)
        try follower.replica?.takeOver(forcing: true, at: cluster.now)
        try cluster.run(steps: 200)
        #expect(!follower.saved.isWriter)
    }

    @Test("Two databases of one name stay apart, and say so")
    func strangers() throws {
        follower.saved = RoleRecord(member: 2, founding: 78)
        try Application(follower.path).run("CREATE TABLE notes (text); INSERT INTO notes VALUES ('other')")
        for machine in cluster.machines { try cluster.start(machine) }
        try cluster.run(steps: 60)
        #expect(try notes(in: writer.path) == ["first"] && notes(in: follower.path) == ["other"])
        #expect(writer.notices == [.foreign(on: follower.node)] && follower.notices == [.foreign(on: writer.node)])
    }

    @Test("A damaged follower is repaired before it becomes the writer, and cannot be forced to be it")
    func damagedFollower() throws {
        try cluster.settle()
        try follower.damage()
        for isCutOff in [true, false] {
            writer.isCutOff = isCutOff
            try follower.replica?.takeOver(forcing: isCutOff, at: cluster.now)
            while follower.replica?.isTakingOver == true { try cluster.step() }
            #expect(follower.saved.isWriter == !isCutOff)
        }
        #expect(try notes(in: follower.path) == ["first"])
    }

    @Test("If the writer's file changes without a commit, a verification fails and the followers keep their contents")
    func damagedWriter() throws {
        try cluster.settle()
        try writer.damage()
        #expect(try writer.replica?.verify(at: cluster.now) == nil)
        try cluster.settle()
        #expect(try follower.keptCopies.map(notes) == [["first"]])
    }

    @Test("The followers keep their contents if a backup is copied over the running writer", arguments: [true, false])
    func overwrittenWriter(commits: Bool) throws {
        let backup = cluster.folder + "/backup"
        try cluster.settle()
        for isBackup in [true, false] {
            if !isBackup { try Application(writer.path).run("INSERT INTO notes VALUES ('second')") }
            try cluster.settle()
            try writer.stop(cleanly: true)
            try Application(writer.path).run("PRAGMA wal_checkpoint(TRUNCATE)")
            if isBackup { try FileManager.default.copyItem(atPath: writer.path, toPath: backup) }
            try cluster.settle()
        }
        try writer.overwrite(with: backup)
        if commits { try Application(writer.path).run("INSERT INTO notes VALUES ('third')") }
        try cluster.step()
        try writer.stop(cleanly: true)
        try cluster.settle()
        #expect(try follower.keptCopies.map(notes) == [["first", "second"]])
    }

    @Test("The followers keep their contents if the writer's file is damaged while it is stopped")
    func damagedWhileStopped() throws {
        try cluster.settle()
        try writer.stop(cleanly: true)
        try writer.damageStructure()
        try cluster.settle()
        #expect(try writer.replica?.verify(at: cluster.now) == nil)
        #expect(try follower.keptCopies.map(notes) == [["first"]])
    }

    @Test("A replica stops if its log is deleted, after which applications would write to another one")
    func deletedLog() throws {
        try cluster.settle()
        try FileManager.default.removeItem(atPath: writer.path + "-wal")
        let failure = #expect(throws: PageFailure.self) { try cluster.step() }
        #expect(failure?.isFinal == true)
    }

    @Test("A damaged page is not installed")
    func damage() throws {
        try cluster.settle()
        try Application(writer.path).run("INSERT INTO notes VALUES ('second')")
        cluster.tamper = { if $0.count > 4_096 { $0[$0.count - 1] ^= 1 } }
        try cluster.run(steps: 20)
        #expect(try notes(in: follower.path) == ["first"] && follower.notices.contains(.damagedTransfer))
        cluster.tamper = { _ in }
        try cluster.settle()
        #expect(try notes(in: follower.path) == ["first", "second"])
    }

    @Test("Cut and altered messages do not make a replica trap or change a file wrongly")
    func garbage() throws {
        try cluster.settle()
        // A valid message with another term would be obeyed, as the members trust each other.
        cluster.tamper = { [unowned cluster] content in
            if cluster.draw(4) == 0 { return content.removeLast(cluster.draw(content.count)) }
            if content.count > 51 { content[50 + cluster.draw(min(40, content.count - 50))] = UInt8(cluster.draw(256)) }
        }
        let application = Application(writer.path)
        for _ in 0..<50 {
            try application.run("INSERT INTO notes VALUES ('more')")
            try cluster.run(steps: 40)
        }
        cluster.tamper = { _ in }
        try cluster.settle()
        #expect(try notes(in: follower.path).count == 51)
    }

    @Test("The logs stay short under constant writes, and a long transaction spans several regions of their index")
    func longLogs() throws {
        try cluster.settle()
        let application = Application(writer.path)
        try application.run("PRAGMA synchronous = OFF; INSERT INTO notes VALUES (randomblob(40000000))")
        try cluster.settle()
        #expect(try Application(follower.path).run("PRAGMA integrity_check") == ["ok"])
        try application.run("DELETE FROM notes")
        for _ in 0..<60 {
            try application.run("DELETE FROM notes; INSERT INTO notes VALUES (randomblob(400000))")
            try cluster.run(steps: 6)
        }
        try cluster.settle()
        for machine in cluster.machines {
            let frames = try Application(machine.path).run("PRAGMA wal_checkpoint")[1]
            #expect(try #require(Int(frames)) < 3_000)
        }
    }

    @Test("A copy of the log that a crash has left is recovered by SQLite with all that was installed")
    func recovery() throws {
        try cluster.settle()
        for number in 0..<3 {
            try Application(writer.path).run("INSERT INTO notes VALUES (\(number))")
            try cluster.settle()
        }
        let crashed = cluster.folder + "/crashed.db"
        for suffix in ["", "-wal"] {
            try FileManager.default.copyItem(atPath: follower.path + suffix, toPath: crashed + suffix)
        }
        #expect(try notes(in: crashed) == ["first", "0", "1", "2"])
    }
}
