public import MeshCore

extension Scenario {
    /// An operator's action on the host of a process.
    public enum HostOperation: Equatable, Sendable {
        /// Runs a shell command, which must end with `status` and print `output`, where those are given.
        case run(Bytes, status: UInt64?, output: Bytes?)
        /// Restarts the node with another command.
        case restart(with: Bytes)
        /// Saves a copy of the disk.
        case saveDisk
        /// Restarts the node from the last copy of its disk, or from the disk as its setup left it.
        case rollBackDisk
        /// Sends `SIGTERM`, and starts the node again once its processes have ended.
        case restartGracefully
        /// Kills one process whose command line contains this text.
        case killProcess(Bytes)
        /// Flips a bit in one file whose path matches this pattern.
        case corruptFile(Bytes)
        /// Preempts a thread once it reaches this point, which is written as for `mesh run --preempt`.
        case preempt(Bytes)
    }

    /// What the hosts of `run process` do.
    package struct Processes: Equatable, Sendable {
        /// A shell command for some nodes; `nil` means all.
        package struct Command: Equatable, Sendable {
            package var text: Bytes
            package var target: Target?
        }

        /// How to tell that a node is ready, or that it leads.
        package struct Probe: Equatable, Sendable {
            package enum Test: Equatable, Sendable {
                /// A shell command on the node ends with status 0.
                case command(Bytes)
                /// The node prints a line that contains this text.
                case prints(Bytes)
            }

            package var test: Test
            package var target: Target?
        }

        /// The name after `run`.
        package static var name: Bytes { "process" }
        /// The name of the fault that preempts threads at random points.
        package static var preemptionFault: Bytes { "preempted threads" }

        /// A later command replaces an earlier one.
        package var commands: [Command] = []
        /// The commands that prepare an empty disk, in order.
        package var setups: [Command] = []
        /// The lines `ready` and `leader`; a later one replaces an earlier one.
        package var readyProbes: [Probe] = []
        package var leaderProbes: [Probe] = []
        /// The folder that hosts see as `$MESH_FILES`, relative to the scenario's file.
        package var files: Bytes?
        /// The archives of container images, relative to the scenario's file; a later one replaces an earlier one.
        package var images: [Command] = []
        /// The date at the start, as `mesh run --date` takes it.
        package var date: Bytes?
        /// For how long in real time a thread may run without a system call.
        package var spinLimit: Interval?
    }

    /// Whether the nodes are hosts that run unmodified programs.
    package var runsProcesses: Bool { cluster.custom?.processes != nil }
}

extension Scenario.HostOperation {
    /// Whether the node is killed and started at once.
    package var restartsNode: Bool {
        switch self {
        case .restart, .rollBackDisk: true
        case .run, .saveDisk, .restartGracefully, .killProcess, .corruptFile, .preempt: false
        }
    }

    var kind: Scenario.ActionKind {
        switch self {
        case .run, .saveDisk: .hostCommand
        case .restart: .hostRestart
        case .restartGracefully, .rollBackDisk: .faultyRestart
        case .killProcess: .killProcess
        case .corruptFile: .corruptFile
        case .preempt: .preempt
        }
    }
}

extension StatementCoder {
    mutating func operation(
        _ operation: Scenario.HostOperation, on target: Scenario.Target
    ) throws(Failure) -> Scenario.Action {
        switch operation {
        case .restart, .restartGracefully: return try restart(target, as: operation)
        case .killProcess(let part):
            let part: Bytes = try text(part, "a part of a command line", after: "kill process")
            return try .operate(.killProcess(part), on: self.target(target, after: "on"))
        case .corruptFile(let pattern):
            let pattern: Bytes = try text(pattern, "a pattern of files", after: "bit-rot in")
            if pattern.isEmpty { try reject("the pattern cannot be empty; \"*\" matches every file") }
            return try .operate(.corruptFile(pattern), on: self.target(target, after: "on"))
        case .preempt(let point):
            let point: Bytes = try text(point, "a point", after: "preempt")
            return try .operate(.preempt(point), on: self.target(target, after: "on"))
        case .saveDisk: return try .operate(operation, on: self.target(target, after: "save disk on"))
        case .rollBackDisk: return try .operate(operation, on: self.target(target, after: "roll back disk on"))
        case .run(let command, let status, let output):
            let command = try text(command, "a command", after: "run")
            let target = try self.target(target, after: "on")
            var expected: UInt64? = 0
            if try option("status", status != 0) {
                expected = try option("any", status == nil) ? nil : number(status ?? 0, "an exit status or \"any\"")
            }
            let printed = try option("output", output != nil) ? text(output ?? Bytes(), "a part of the output") : nil
            return .operate(.run(command, status: expected, output: printed), on: target)
        }
    }

    mutating func restart(_ target: Scenario.Target, as operation: Scenario.HostOperation?) throws(Failure)
        -> Scenario.Action
    {
        let target = try self.target(target, after: "restart")
        if try option("gracefully", operation == .restartGracefully) { return .operate(.restartGracefully, on: target) }
        let command: Bytes? = if case .restart(let command)? = operation { command } else { nil }
        guard try option("with", command != nil) else { return .restart(target) }
        return try .operate(.restart(with: text(command ?? Bytes(), "a command")), on: target)
    }
}
