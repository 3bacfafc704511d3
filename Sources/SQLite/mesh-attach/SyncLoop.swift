import FoundationEssentials
import Glibc
import MeshCore
import MeshTables

/// Runs an attachment: it exchanges changes, verifies the tables, logs, and answers `--status` and `--verify`.
final class SyncLoop {
    /// The seconds without a commit by the application, after which bookkeeping may take the write lock.
    private static let quietTime: Double = 2
    /// The seconds for which an application that never pauses can postpone bookkeeping.
    private static let bookkeepingDelayLimit: Double = 600

    private(set) var database: SharedDatabase
    private let path: String
    /// The file to which the path led when the database was opened, and all such files, whose locks are still held.
    private var target: String
    private var lockedTargets: Set<String>
    private let group: DatabaseGroup
    private let channel: SyncChannel
    private var exchange: Exchange
    private let verifier: Verifier
    private let log: StatusLog = StatusLog()
    private var socket: ControlSocket?
    /// The clients that wait for the current verification, and those that wait for the next one.
    private var verifyingClients: [ControlSocket.Client] = []
    private var queuedClients: [ControlSocket.Client] = []

    private var commitTime: Double = Clocks.now
    private var bookkeepingTime: Double = Clocks.now
    private var stepTime: Double = 0
    /// Whether the application has committed since the last step.
    private var hasCommits: Bool = false
    private var wasPaused: Bool = false
    private var progress: SyncProgress = SyncProgress()

    init(_ database: SharedDatabase, path: String, group: DatabaseGroup, channel: SyncChannel, verifyInterval: Double) {
        self.database = database
        self.path = URL(fileURLWithPath: path).standardizedFileURL.path
        self.target = Self.target(of: path) ?? path
        self.lockedTargets = [target]
        (self.group, self.channel) = (group, channel)
        self.exchange = Exchange(database, path: self.path, channel: channel)
        self.verifier = Verifier(interval: verifyInterval)
    }

    /// Runs until the process is told to stop.
    func run() {
        listen()
        loop()
        socket?.remove()
    }

    private func listen() {
        socket?.remove()
        do {
            socket = try ControlSocket(node: channel.folder, database: path)
        } catch {
            Console.print("--status and --verify cannot reach this process: \(error)")
        }
    }

    /// Returns a path without symbolic links, or `nil` if it leads to no file.
    private static func target(of path: String) -> String? {
        guard let resolved = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }

    private func loop() {
        Termination.handleSignals()
        // The first poll reports a change, which would count as unexplained and start a scan.
        _ = try? database.hasChanged()
        while !Termination.isRequested {
            do {
                try poll()
            } catch {
                log.report(error)
                stepTime = Clocks.now + 1
            }
            verifier.expire()
            serveClients()
            usleep(20_000)
        }
        // The file is then complete without its journal, so that it can be copied or moved alone.
        do { try database.flushBookkeeping() } catch { log.report(error) }
    }

    // MARK: - Steps

    private func poll() throws {
        do {
            if try exchange.read() { stepTime = 0 }
            if try database.hasChanged() {
                (hasCommits, commitTime) = (true, Clocks.now)
                // A rebuilt table needs its triggers again at once, even while nothing can be sent.
                if try database.hasNewSchema { _ = try database.pauseReason }
            }
            guard Clocks.now >= stepTime || hasCommits && log.error == nil else { return }
            guard Self.target(of: path) == target else { throw TablesError.replaced }
            guard exchange.maySend else { return }
            stepTime = Clocks.now + 1
            try step()
            log.clearError()
        } catch TablesError.replaced {
            // Opening a missing file would create an empty one.
            guard let new = Self.target(of: path) else { throw TablesError.replaced }
            let opened = try SharedDatabase.deferring(path)
            guard lockedTargets.contains(new) || Attach.lock(path) else { throw AlreadyAttached(path: new) }
            lockedTargets.insert(new)
            if new != target, socket != nil { listen() }
            opened.logProgress()
            (database, target) = (opened, new)
            Console.print("\(path) was replaced; continuing with the new file")
            restartExchange()
        }
    }

    private func step() throws {
        defer { for notice in database.takeNotices() { Console.print(notice) } }
        // The file may have been replaced by one of another group.
        let remembered = try database.group
        if let name = remembered?.name, name != group.name { throw OtherGroup(own: group.name, other: name) }
        if remembered != group { try database.join(group) }
        try exchange.admitPeers()
        if let reason = try database.pauseReason {
            wasPaused = true
            // The pause matters more to the operator than a node that is down, and the next step tries again.
            try? exchange.announcePause()
            throw TablesError.paused(reason)
        }
        if Swift.exchange(&wasPaused, with: false) { Console.print("syncing goes on") }
        try exchange.detectRestore()
        // Local changes are sent even if remote ones cannot be applied.
        let application = Result { try exchange.applyReceived() }
        let new = try database.progress
        guard exchange.isCurrent else { return restartExchange() }
        if hasCommits || new != progress {
            verifier.tablesChanged(isUnexplained: hasCommits && new[database.author] == progress[database.author])
            log.tablesChanged()
        }
        (progress, hasCommits) = (new, false)
        try verifier.step(database, exchange)
        if try !exchange.send() { stepTime = 0 }
        try application.get()
        let now = Clocks.now
        if now - commitTime > Self.quietTime || now - bookkeepingTime > Self.bookkeepingDelayLimit {
            bookkeepingTime = now
            if database.hasDeferredBookkeeping { try database.flushBookkeeping() }
            try exchange.compactIfDue()
        }
        try log.update(database)
        log.update(exchange.peers)
        if try database.sharedTables.isEmpty { throw NoSharedTable() }
    }

    private struct AlreadyAttached: Error, CustomStringConvertible {
        let path: String
        var description: String { "another \"mesh attach\" is running for \(path)" }
    }

    private struct OtherGroup: Error, CustomStringConvertible {
        let own: String
        let other: String
        var description: String {
            "the file now belongs to \(other) instead of \(own), and is not synced; "
                + "restart with the --name that you mean"
        }
    }

    private struct NoSharedTable: Error, CustomStringConvertible {
        var description: String { "the file has no shared table; restart with --tables" }
    }

    /// Reads the channel again from the start, because a restored file has lost what it had received.
    private func restartExchange() {
        exchange = Exchange(database, path: path, channel: channel)
        verifier.fileChanged()
        log.tablesChanged()
        stepTime = 0
    }

    // MARK: - Clients

    private func serveClients() {
        while let (request, client) = socket?.accept() {
            switch request {
            case .verify:
                if let reason = try? database.pauseReason {
                    client.send(Console.lines(of: "\(TablesError.paused(reason))").map(Console.escaped))
                    client.finish(false)
                } else {
                    queuedClients.append(client)
                }
            case .takeOver:
                client.send(["this database has several writers, so there is no role to take over"])
                client.finish(false)
            case .status(let format):
                do {
                    client.send(try status().lines(format))
                    client.finish(true)
                } catch {
                    client.send(AttachmentStatus.lines(format, failure: "\(path): \(error)"))
                    client.finish(format == .metrics)
                }
            }
        }
        for line in verifier.takeLines() {
            if line.isLogged { Console.print(line.text) }
            for client in verifyingClients { client.send([Console.escaped(line.text)]) }
        }
        if let result = verifier.takeResult() {
            for client in verifyingClients { client.finish(result) }
            verifyingClients = []
        }
        if verifyingClients.isEmpty, !queuedClients.isEmpty {
            swap(&verifyingClients, &queuedClients)
            verifier.start()
            stepTime = 0
        }
    }

    private func status() throws -> AttachmentStatus {
        var counts: RowCounts = try log.rowCounts(database)
        // The counts may lag, but an operator who has just dismissed conflicts expects to see that.
        counts.conflicts = try database.conflictCount
        var status = try AttachmentStatus(database, counts)
        status.isAttached = true
        status.error = log.error
        status.strangers = exchange.admission.strangers
        status.missedChanges = verifier.missedChanges
        status.differingRows = verifier.differingRows
        let (progress, tables) = (try database.progress, try database.sharedTables)
        let isReadable = try database.unreadableTables.isEmpty
        status.peers = try exchange.peers.statuses.sorted { $0.key < $1.key }.map { id, peer in
            let backlog = try database.backlog(for: peer.progress(of: id, knownTo: progress))
            let age = backlog.oldest.map { Int(Clocks.unixTime) - Int($0.milliseconds / 1_000) } ?? 0
            var record = verifier.records[id] ?? VerificationRecord()
            // A table may have been shared, renamed or paused since.
            record.isEqual = record.isEqual && isReadable && !peer.isPaused && record.equalTables.isSuperset(of: tables)
            return AttachmentStatus.Peer(
                id: id, location: "\(peer.location)", batches: backlog.batches, lag: max(0, age),
                incompatibility: peer.incompatibility, clockLead: exchange.peers.clockLead(of: id), verification: record
            )
        }
        return status
    }
}
