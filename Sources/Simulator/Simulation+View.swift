public import MeshCore

extension Simulation {
    /// The part of a simulation that observers read: the nodes and the time.
    ///
    /// The simulation itself takes a kilobyte, which is copied for each function to which an observer passes it. It
    /// stores its view, which observers therefore borrow without reference counting.
    public struct View: Sendable {
        @usableFromInline var hosts: HostTable<Machine> = HostTable()
        @usableFromInline var table: NodeTable = NodeTable()
        @usableFromInline var currentTime: Instant = .zero
        @usableFromInline var stepCount: UInt64 = 0
        @usableFromInline var sendingEvent: UInt64 = 0
        @usableFromInline var blocked: LinkMatrix = LinkMatrix()
    }

    @inlinable public var view: View { @inline(__always) get { world } }
}

extension Simulation.View {
    @inlinable public var nodeTable: NodeTable { table }

    @inlinable public var now: Instant { currentTime }

    /// See ``Simulation/eventCount``.
    @inlinable public var eventCount: UInt64 { stepCount }

    /// The number of the event that sent the message which arrives or is lost.
    @inlinable public var cause: UInt64 { sendingEvent }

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

    /// The durable state of a node.
    @inlinable
    public func stable(of id: NodeID) -> Machine.Stable { hosts[nodeTable.index(of: id)].log.stable }

    /// Whether the link between two zero-based node indices is cut.
    public func isCut(from: Int, to: Int) -> Bool { blocked.contains(from: from, to: to) }
}
