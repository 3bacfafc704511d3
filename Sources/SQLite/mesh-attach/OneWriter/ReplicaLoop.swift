import FoundationEssentials
import Glibc
import MeshControl
import MeshCore
import MeshFollowers
import MeshRuntime
import SQLitePages

/// Drives the `Replica` of a database with one writer, and answers the operator's commands.
final class ReplicaLoop {
    /// How often the writer looks for commits, in milliseconds; a look only reads shared memory.
    private static let pollInterval: Int = 50
    /// The time between two lines about a long transfer, or about the same failure.
    private static let logIntervals: (progress: Interval, failure: Interval) = (.seconds(5), .seconds(60))
    /// How long a verification waits for a member that makes no progress; that of the other mode.
    private static let timeout: Interval = .seconds(30)
    /// How long a writer that stops waits for an application's transaction; half of the time that Docker allows.
    private static let stopTimeout: Interval = .seconds(5)

    /// How long it waits for its followers to fetch the last commits; they report that every second.
    private static let fetchTimeout: Interval = .seconds(2)

    private var replica: Replica<SQLiteStore>
    private let name: String
    private let path: String
    private let lock: LockFile
    private lazy var ownName: Bytes = Bytes("\(ProcessInfo.processInfo.hostName):\(path)")
    private var runsApplication: Bool = false
    private var notedSync: UInt64 = 0
    private let relay: RelayClient
    private let socket: ControlSocket
    private let rescanInterval: Interval
    private let startTime: Instant = SystemClock.now.elapsed
    private var nextRescan: Instant
    private var failure: (text: String, time: Instant)?
    private var loggedAt: [String: Instant] = [:]
    private var lastProgress: (received: Int, time: Instant)?
    private var takingOver: [ControlSocket.Client] = []
    private var verification: (question: UInt64, deadline: Instant, clients: [ControlSocket.Client])?
    /// Those who have asked during a verification, which may have begun before their last write.
    private var nextVerifiers: [ControlSocket.Client] = []

    init(
        _ replica: Replica<SQLiteStore>, name: String, path: String, lock: LockFile, relay: RelayClient,
        socket: ControlSocket, rescanInterval: Double
    ) {
        self.lock = lock
        self.replica = replica
        self.name = name
        self.path = path
        (self.relay, self.socket) = (relay, socket)
        self.rescanInterval = .seconds(Int64(rescanInterval))
        nextRescan = SystemClock.now.elapsed + self.rescanInterval
    }

    /// Runs until the process is told to stop or the application ends, and returns the exit status.
    func run(_ application: Application?) -> Int32 {
        runsApplication = application != nil
        Console.print("\(path) is attached as \(replica.record.isWriter ? "the writer" : "a follower") of \(name)")
        var status: Int32?
        while status == nil {
            step()
            let now: Instant = SystemClock.now.elapsed
            status =
                if let application {
                    application.advance(
                        role: replica.usableRole(after: now - startTime, at: now), isStopping: Termination.isRequested,
                        at: now)
                } else {
                    Termination.isRequested ? 0 : nil
                }
        }
        let deadline: Instant = SystemClock.now.elapsed + Self.fetchTimeout
        repeat { step() } while !replica.isFetched(at: SystemClock.now.elapsed) && SystemClock.now.elapsed < deadline
        stop()
        return status ?? 0
    }

    private func step() {
        replica.location = Location(name: ownName, address: Bytes(relay.address))
        for (content, sender) in relay.receive(waiting: Self.pollInterval) {
            attempt { now throws(PageFailure) in try replica.receive(content, from: sender, at: now) }
        }
        attempt { now throws(PageFailure) in
            if rescanInterval > .zero, now >= nextRescan {
                nextRescan = now + rescanInterval
                try replica.rescan(at: now)
            }
            try replica.advance(at: now)
        }
        noteSync(at: SystemClock.now.elapsed)
        relay.send(exchange(&replica.outgoing, with: []))
        report(at: SystemClock.now.elapsed)
        serveClients(at: SystemClock.now.elapsed)
    }

    private func stop() {
        let deadline: Instant = SystemClock.now.elapsed + Self.stopTimeout
        var isStamped: Bool?
        repeat {
            isStamped = try? replica.stop(at: SystemClock.now.elapsed)
        } while isStamped == false && SystemClock.now.elapsed < deadline
        for notice in replica.notices { Console.print(text(of: notice)) }
        guard isStamped != true else { return }
        Console.print("this file cannot be written, so the followers may keep a copy after the next start")
    }

    private func attempt(_ step: (Instant) throws(PageFailure) -> Void) {
        let now: Instant = SystemClock.now.elapsed
        do { try step(now) } catch {
            failure = ("\(error)", now)
            replica.cancelTakeOver()
            guard error.isFinal else { return }
            Console.print("mesh: \(error)", to: STDERR_FILENO)
            socket.remove()
            exit(2)
        }
    }

    private func noteSync(at now: Instant) {
        guard let time = replica.record.isWriter ? now : replica.syncedAt, now - time < .seconds(1),
            case let seconds = Clocks.unixTime, exchange(&notedSync, with: seconds) != seconds
        else { return }
        lock.note(syncTime: seconds)
    }

    // MARK: - The log

    /// A failure counts for longer than the pause before its retry.
    private func error(at now: Instant) -> String? {
        failure.flatMap { now - $0.time < .seconds(10) ? $0.text : nil }
            ?? relay.failure.map { "the node cannot be reached: \($0)" }
    }

    private func report(at now: Instant) {
        func printRarely(_ text: String) {
            loggedAt = loggedAt.filter { now - $0.value < Self.logIntervals.failure }
            if loggedAt[text] == nil { Console.print(text) }
            loggedAt[text] = loggedAt[text] ?? now
        }
        for notice in exchange(&replica.notices, with: []) {
            if case .unreadable = notice { printRarely(text(of: notice)) } else { Console.print(text(of: notice)) }
        }
        // A node that is started together with its attachment needs a moment.
        if now - startTime >= .seconds(2), let error = error(at: now) { printRarely(error) }
        guard let (received, total) = replica.progress else { return lastProgress = nil }
        guard let last = lastProgress else { return lastProgress = (received, now) }
        guard now - last.time >= Self.logIntervals.progress else { return }
        lastProgress = (received, now)
        if received > last.received { verification?.deadline = now + Self.timeout }
        let line: String = "received \(received >> 20) of \(total >> 20) MiB"
        Console.print(line)
        for client in takingOver + (verification?.clients ?? []) { client.send([line]) }
    }

    private func text(of notice: ReplicaNotice) -> String {
        switch notice {
        case .becameWriter(let isForced): "this is the writer now\(isForced ? ", by force" : "")"
        case .handedOver(let node):
            "the role of the writer has gone to "
                + (replica.members.first(where: replica.isWriter)?.location.text ?? "\(node)")
                + ", so this file is read-only now"
        case .deposed: "another machine has become the writer by force, so this file is read-only now"
        case .synced: "this file has the writer's contents"
        case .caughtUpWithFollower: "this file has the contents of the newest follower"
        case .isCopy:
            "\(path) was moved, copied or replaced, so it follows; a writer that has only moved continues once all "
                + "followers have answered"
        case .keptCopy(let name): ReplicaStatus.keptNotice(for: name)
        case .foreign(let node): ReplicaStatus.foreignNotice(on: node)
        case .unreadable(let node): "the attachment on \(node) is of another release; upgrade all machines"
        case .changedWithoutCommit where replica.record.isWriter:
            "this file has changed without a commit, so it is damaged or was overwritten; the followers keep their "
                + "contents in a copy"
        case .changedWithoutCommit: "this file has changed without a commit, and is repaired from the writer's"
        case .damagedTransfer: "the pages that have arrived do not have the writer's checksum, and are fetched again"
        }
    }

    // MARK: - Clients

    private func status(at now: Instant) -> ReplicaStatus {
        ReplicaStatus(replica, name: name, path: path, error: error(at: now), at: now)
    }

    private func serveClients(at now: Instant) {
        takingOver.removeAll(where: \.isGone)
        if takingOver.isEmpty { replica.cancelTakeOver() } else if !replica.isTakingOver { finishTakeOver(at: now) }
        while let (request, client) = socket.accept() {
            switch request {
            case .status(let format):
                client.send(status(at: now).lines(format))
                client.finish(true)
            case .verify: nextVerifiers.append(client)
            case .takeOver(let isForced):
                takingOver.append(client)
                attempt { now throws(PageFailure) in try replica.takeOver(forcing: isForced, at: now) }
            }
        }
        finishVerification(at: now)
        guard verification == nil, !nextVerifiers.isEmpty else { return }
        let clients: [ControlSocket.Client] = exchange(&nextVerifiers, with: [])
        attempt { now throws(PageFailure) in
            verification = try replica.verify(at: now).map { ($0, SystemClock.now.elapsed + Self.timeout, clients) }
        }
        if verification == nil { finish(clients, with: [error(at: now) ?? text(of: .changedWithoutCommit)], false) }
    }

    private func finish(_ clients: [ControlSocket.Client], with lines: [String], _ result: Bool) {
        for client in clients {
            client.send(lines.map(Console.escaped))
            client.finish(result)
        }
    }

    private func finishTakeOver(at now: Instant) {
        let isWriter: Bool = replica.record.isWriter && replica.store.isWritable
        let text: String =
            if isWriter {
                "\(path) is the writer; "
                    + (runsApplication
                        ? "the application is restarted" : "programs that have it open must open it again to write")
            } else if replica.record.isSuccessor {
                "the former writer has stopped writing, but its last changes have not arrived; this becomes the writer "
                    + "when they do, or with --force"
            } else if error(at: now) != nil {
                "this is not the writer; try again once this error is resolved:"
            } else if replica.isDamaged {
                "this file is damaged, so it cannot become the writer before it is repaired; choose another one"
            } else if !replica.record.hasContents {
                "this file has never had the writer's contents; only if no other copy is left, and it has rows, can "
                    + "--force make it the writer"
            } else {
                "the writer has not handed its role over: it is unreachable, or in a long transaction; try again, or "
                    + "do without its last changes with --force"
            }
        finish(exchange(&takingOver, with: []), with: [text] + (error(at: now).map { [$0] } ?? []), isWriter)
    }

    private func finishVerification(at now: Instant) {
        guard let (question, deadline, clients) = verification else { return }
        let isEqual: Bool = replica.isVerified(question)
        guard isEqual || now >= deadline else { return }
        var lines: [String] = [isEqual ? "equal to the writer's file" : "not verified: no writer has answered"]
        if replica.record.isWriter {
            lines = replica.members.map {
                let result: String = replica.hasAnswered(question, peer: $0) ? "equal" : "not verified"
                return "\($0.location.text ?? "\($0.node)"): \(result)"
            }
            if lines.isEmpty { lines = ["not verified: no follower is known"] }
        }
        verification = nil
        finish(clients, with: lines + (isEqual ? [] : error(at: now).map { [$0] } ?? []), isEqual)
    }
}
