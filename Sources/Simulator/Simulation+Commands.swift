public import MeshCore

extension Simulation {
    /// Gives a machine a command; a node that is down ignores it.
    ///
    /// - Returns: Whether the node takes the command, at once or when it is free.
    @inlinable
    @discardableResult
    public mutating func command<Watcher: Observer>(
        _ command: Machine.Command, at node: NodeID, observing observer: inout Watcher
    ) -> Bool where Watcher.Machine == Machine {
        let host = position(node)
        guard hosts[host].status == .running || hosts[host].status == .paused else { return false }
        if isReplay {
            controlRequests.append(.command(command, at: node))
            return true
        }
        if !byzantineNodes.isEmpty { offerToTwin(command, of: host) }
        submit(command, to: host, &observer)
        return true
    }

    /// Performs a command at a node that is up, or queues it until the node is free.
    @inlinable
    @inline(__always)
    mutating func submit<Watcher: Observer>(_ command: Machine.Command, to host: Int, _ observer: inout Watcher)
    where Watcher.Machine == Machine {
        guard hosts[host].isFree(at: now.nanoseconds) else {
            hosts[host].backlog.append(.command(command))
            return scheduleWake(host)
        }
        digestInput(DigestTag.command, host, 0, 0)
        command.digest(into: &runningDigest)
        var outbox = Outbox<Effect<Machine>>(capacity: Outbox<Effect<Machine>>.smallCapacity)
        perform(.command(command), at: host, &outbox, &observer)
    }

    /// Gives a machine a command, without an observer.
    @inlinable
    @discardableResult
    public mutating func command(_ command: Machine.Command, at node: NodeID) -> Bool {
        var noObserver = NoObserver<Machine>()
        return self.command(command, at: node, observing: &noObserver)
    }
}
