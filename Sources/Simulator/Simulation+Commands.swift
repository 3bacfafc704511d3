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
        guard hosts[host].isFree(at: now.nanoseconds) else {
            hosts[host].backlog.append(.command(command))
            scheduleWake(host)
            return true
        }
        digestInput(DigestTag.command, host, 0, 0)
        command.digest(into: &runningDigest)
        var outbox = Outbox<Effect<Machine>>()
        perform(.command(command), at: host, &outbox, &observer)
        return true
    }

    /// Gives a machine a command, without an observer.
    @inlinable
    @discardableResult
    public mutating func command(_ command: Machine.Command, at node: NodeID) -> Bool {
        var noObserver = NoObserver<Machine>()
        return self.command(command, at: node, observing: &noObserver)
    }
}
