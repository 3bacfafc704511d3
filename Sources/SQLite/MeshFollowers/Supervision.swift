package import MeshCore

/// Decides when the application of an attachment runs: once the file is usable, and anew in each role.
///
/// Connections that were opened on a follower stay read-only, so only a restart lets an application write.
package struct Supervision: Sendable {
    package enum Role: String, Sendable { case writer, follower }

    package enum Action: Equatable, Sendable {
        case start(Role)
        /// Asks the application to end, and after ``Supervision/grace`` forces it to.
        case terminate, kill
        /// The attachment ends with this status.
        case finish(Int32)
    }

    /// The time that an application gets to end; that of Docker.
    private static var grace: Interval { .seconds(10) }
    private static var pauses: (first: Interval, last: Interval) { (.seconds(1), .seconds(30)) }

    private var running: Role?
    private var killTime: Instant?
    private var retry: (time: Instant, pause: Interval) = (.zero, Self.pauses.first)
    private var status: Int32?

    package init() {}

    /// Takes the exit status of the application.
    ///
    /// One that fails on a follower may need to write, or the writer's next migration, so it is tried again.
    package mutating func noteExit(_ code: Int32, role: Role?, at now: Instant) {
        let (former, wasAsked): (Role?, Bool) = (running.take(), killTime.take() != nil)
        guard !wasAsked, former == role else { return }
        guard former == .follower, code != 0 else { return status = code }
        retry = (now + retry.pause, min(retry.pause * 2, Self.pauses.last))
    }

    /// - Parameter role: `nil` while the file is not usable.
    package mutating func step(role: Role?, isStopping: Bool, at now: Instant) -> Action? {
        guard let running else {
            if status != nil || isStopping { return .finish(status ?? 0) }
            guard let role, role == .writer || now >= retry.time else { return nil }
            self.running = role
            return .start(role)
        }
        if let killTime { return now >= killTime ? .kill : nil }
        guard isStopping || role ?? running != running else { return nil }
        killTime = now + Self.grace
        return .terminate
    }
}

extension Replica {
    /// The role in which an application can use the file; a follower first gets the latest contents that it can.
    ///
    /// - Parameter uptime: The time since this member has started.
    package func usableRole(after uptime: Interval, at now: Instant) -> Supervision.Role? {
        if record.isWriter { return store.isWritable ? .writer : nil }
        let isCurrent: Bool = syncedAt != nil || uptime > Self.silence && source(at: now) == nil
        return record.hasContents && isCurrent && !record.isSuccessor ? .follower : nil
    }
}
