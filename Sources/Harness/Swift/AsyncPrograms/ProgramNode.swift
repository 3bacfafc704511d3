public import MeshCore

/// A program's handle to its node: clock, disk, network and clients.
///
/// Any task of the program may use it.
public final class ProgramNode<Running: NodeProgram>: Sendable {
    public let id: NodeID
    /// All nodes of the cluster, in order.
    public let nodes: [NodeID]
    /// The settings, as configured by the scenario.
    public let settings: Running.Settings
    /// Incoming messages with their senders; each is delivered to one reader.
    public let messages: Inbox<(Running.Message, NodeID)>
    /// Incoming client requests; each is delivered to one reader.
    public let commands: Inbox<Running.Command>
    public let clock: ProgramClock
    public let disk: ProgramDisk<Running>
    let backend: any ProgramBackend<Running>

    package init(
        _ id: NodeID, of nodes: [NodeID], _ settings: Running.Settings, _ restored: Records<Running.Record>,
        _ backend: any ProgramBackend<Running>
    ) {
        self.id = id
        self.nodes = nodes
        self.settings = settings
        messages = Inbox(Mailbox())
        commands = Inbox(Mailbox())
        clock = ProgramClock(backend)
        disk = ProgramDisk(restored.elements, backend)
        self.backend = backend
    }

    /// All nodes but this one.
    public var peers: [NodeID] { nodes.filter { $0 != id } }

    /// Sends a message, which may be lost, delayed or duplicated.
    ///
    /// The message leaves the node only after all previously appended records are durable.
    public func send(_ message: Running.Message, to peer: NodeID) { backend.send(message, to: peer) }

    /// Sends a message to all nodes but this one.
    public func broadcast(_ message: Running.Message) { for peer in peers { backend.send(message, to: peer) } }

    /// Emits an output: a reply to a client, or an event for a checker.
    ///
    /// Like ``send(_:to:)``, it takes effect only after earlier records are durable.
    public func output(_ output: Running.Output) { backend.output(output) }

    /// A random number generator, which is seeded deterministically in a simulation.
    public var random: ProgramRandom { ProgramRandom(backend) }
}

extension ProgramNode {
    /// Delivers a message to the program.
    package func deliver(_ message: Running.Message, from sender: NodeID) { messages.mailbox.put((message, sender)) }

    /// Delivers a client request to the program.
    package func deliver(_ command: Running.Command) { commands.mailbox.put(command) }

    /// Closes both inboxes.
    package func close() {
        messages.mailbox.close()
        commands.mailbox.close()
    }
}

// MARK: - Facts, faults and assertions

extension ProgramNode {
    /// Publishes a number to the viewer, the debugger and scenario conditions.
    ///
    /// - Parameter name: One of ``NodeProgram/facts``.
    public func show(_ name: StaticString, _ number: Int) { backend.show(name, .number(Int64(number))) }

    /// Publishes a string; see ``show(_:_:)-(_,Int)``.
    public func show(_ name: StaticString, _ word: String) { backend.show(name, .word(Bytes(word))) }

    /// Writes a line with the node and the time: to the trace in a simulation, and to standard error in production.
    public func log(_ text: String) { backend.log(text, from: id) }

    /// Declares the node leader of a term, making it the target of `crash leader`; pass `nil` to step down.
    public func lead(_ term: UInt64?) { backend.lead(term) }

    /// Returns whether to inject the named fault at this point; always false in production.
    public func fault(_ name: StaticString) -> Bool { backend.fault(name) }

    /// Asserts that a condition holds every time this point is reached; a violation fails the run.
    public func always(_ condition: Bool, _ name: StaticString) { backend.note(.always, name, condition) }

    /// Asserts that a condition holds at this point at least once in a campaign.
    public func sometimes(_ condition: Bool, _ name: StaticString) { backend.note(.sometimes, name, condition) }
}

/// A node's random number generator, which is seeded deterministically in a simulation.
public struct ProgramRandom: RandomNumberGenerator {
    private let source: any TimeAndRandomSource

    init(_ source: any TimeAndRandomSource) { self.source = source }

    public mutating func next() -> UInt64 { source.bits() }
}
