public import MeshCore

extension Simulation {
    /// The part of a simulation that observers read: the nodes and the time.
    ///
    /// The simulation itself takes a kilobyte, which is copied for each function to which an observer passes it. A view
    /// takes 56 bytes and is passed by borrowing.
    public struct View: Sendable {
        @usableFromInline let hosts: HostTable<Machine>
        @usableFromInline let blocked: LinkMatrix
        public let nodeTable: NodeTable
        public let now: Instant
        /// See ``Simulation/eventCount``.
        public let eventCount: UInt64
        /// The number of the event that sent the message which arrives or is lost.
        public let cause: UInt64

        @inlinable
        init(_ simulation: borrowing Simulation) {
            hosts = simulation.hosts
            blocked = simulation.network.blocked
            nodeTable = simulation.nodeTable
            now = simulation.now
            eventCount = simulation.eventCount
            cause = simulation.cause
        }
    }

    @inlinable public var view: View { @inline(__always) get { View(self) } }
}

extension Simulation.View {
    /// The number of nodes.
    @inlinable public var nodeCount: Int { hosts.count }

    /// The ids of the nodes, in ascending order.
    @inlinable public var nodes: [NodeID] { nodeTable.nodes(count: hosts.count) }

    /// Whether the simulation has a node of this id.
    @inlinable
    public func hasNode(_ id: NodeID) -> Bool {
        let index = nodeTable.index(of: id)
        return index >= 0 && index < hosts.count
    }

    /// The machine of a node; after a crash, its last state.
    @inlinable
    public subscript(id: NodeID) -> Machine {
        @inline(__always) _read { yield hosts[nodeTable.index(of: id)].machine }
    }

    /// Whether a node is absent, running, paused or crashed.
    @inlinable
    public func status(of id: NodeID) -> HostStatus { hosts[nodeTable.index(of: id)].status }

    /// What the clock of a node shows.
    package func localTime(of id: NodeID) -> Instant { hosts[nodeTable.index(of: id)].clock.local(at: now) }

    /// The durable state of a node.
    @inlinable
    public func stable(of id: NodeID) -> Machine.Stable { hosts[nodeTable.index(of: id)].log.stable }

    /// Whether the link between two zero-based node indices is cut.
    public func isCut(from: Int, to: Int) -> Bool { blocked.contains(from: from, to: to) }
}
