public import MeshCore

extension Random.Purpose {
    static var network: Random.Purpose { Random.Purpose(0x1002) }
    @usableFromInline static var machine: Random.Purpose { Random.Purpose(0x1003) }
    /// The generator of a machine after a crash.
    @usableFromInline static var restart: Random.Purpose { Random.Purpose(0x100b) }
    /// The latency of one batch on one disk.
    @usableFromInline static var disk: Random.Purpose { Random.Purpose(0x1004) }
    /// The data that survives a torn write.
    @usableFromInline static var tear: Random.Purpose { Random.Purpose(0x1005) }
    /// The faults of a disk operation.
    static var diskFault: Random.Purpose { Random.Purpose(0x1007) }
    /// The faults of reading a disk back.
    static var diskRead: Random.Purpose { Random.Purpose(0x1008) }
    /// The time and position of a flipped durable bit.
    static var bitRot: Random.Purpose { Random.Purpose(0x1009) }
}

/// A deterministic discrete-event simulation of state machines, with virtual time and a faulty network and disks.
///
/// A simulation is a value: copies continue independently, and behave identically as long as they get the same inputs.
/// It does not depend on the machines' protocol, so any `StateMachine` can be simulated.
///
/// ```swift
/// var simulation = Simulation<Echo>(seed: 7)
/// simulation.addNode { id, random in Echo(id: id) }
/// simulation.start(NodeID(1))
/// simulation.run(until: Instant(nanoseconds: 1_000_000_000))
/// print(simulation.digest)
/// ```
///
/// - Complexity: An event costs O(log n) in the number of pending events. Memory is proportional to the pending events
///   and the links with a message in flight.
public struct Simulation<Machine: StateMachine>: Sendable {
    @usableFromInline var hosts: HostTable<Machine> = HostTable()
    @usableFromInline var queue = EventQueue<Machine.Message>()
    @usableFromInline var clogged: [EventQueue<Machine.Message>.Delivery] = []
    @usableFromInline var staleTimerCount = 0
    @usableFromInline var random: Random

    /// The network, whose conditions and faults may be changed between runs.
    public var network: Network

    /// The settings of every disk; the layout of a node's log is that at the time of ``addNode(region:_:)``.
    public var disk = DiskSettings()

    /// The disk faults so far.
    public internal(set) var diskFaultCounts = DiskFaultCounts()
    /// The active faults of each disk, by node index.
    @usableFromInline var activeDiskFaults: [ActiveDiskFaults] = []
    /// The disks that may have lost data that they reported as durable.
    @usableFromInline var damagedDisks = BitSet()
    /// Crashes scheduled for a sync.
    @usableFromInline var syncCrashes: [SyncCrash] = []
    /// The number of crashes that have been scheduled for a sync.
    public internal(set) var syncCrashCount: UInt64 = 0

    /// Whether events are replayed (see ``attachReplay(to:)``), and the pending control requests.
    @usableFromInline var isReplay = false
    @usableFromInline var controlRequests: [ControlRequest<Machine>] = []

    /// Whether machines may query fault injection points and make assertions; see ``switchFault(_:of:isOn:)``.
    public var isProbing = false
    /// The enabled fault injection points.
    @usableFromInline var codeFaults: [CodeFault] = []
    /// The probe of the last step.
    @usableFromInline var probe: Probe = Probe()
    /// The nodes that are or were Byzantine; see ``switchBehavior(_:of:isOn:signing:)``.
    @usableFromInline var byzantineNodes: [ByzantineNode<Machine>] = []

    @usableFromInline package var breakpoints: InputBreakpoints = InputBreakpoints()

    /// `nil` unless the nodes are processes.
    @usableFromInline var external: ExternalHosts<Machine.Message>?

    /// Checks encodings and recovery.
    ///
    /// Observers find a violation at the loss, the sync or the change of status that follows it.
    @usableFromInline package var integrity: IntegrityChecker = IntegrityChecker()

    @usableFromInline var currentTime = Instant.zero
    @usableFromInline var runningDigest = Digest()
    @usableFromInline var stepCount: UInt64 = 0
    @usableFromInline var sendingEvent: UInt64 = 0
    /// The node that is starting or taking a step, to which a trap belongs; 0 between steps.
    @usableFromInline package var activeNode = NodeID(0)
    /// Called for every step and effect, so that a long run is not taken for an endless loop.
    @usableFromInline package var noteProgress: (@Sendable () -> Void)?

    /// Virtual time.
    @inlinable
    public var now: Instant { currentTime }

    /// The fault injection points and assertions that the last step reached; see ``isProbing``.
    @inlinable
    public var notes: [Probe.Note] { probe.notes }

    /// The fingerprint of all events: every input with its time and node, and every effect.
    @inlinable
    public var digest: Digest { runningDigest }

    /// The number of inputs that machines have taken; it numbers the events of a run, from 1.
    @inlinable
    public var eventCount: UInt64 { stepCount }

    /// The number of the event that sent the message which an observer sees arrive or get lost.
    @inlinable
    public var cause: UInt64 { sendingEvent }

    /// The context of the current event at a node, for a checker's evidence.
    @inlinable
    @inline(__always)
    public func eventContext(at node: NodeID) -> EventContext {
        EventContext(event: stepCount, time: currentTime, node: node)
    }

    /// Creates a simulation without nodes.
    ///
    /// - Parameters:
    ///   - seed: Determines all random decisions.
    ///   - conditions: The conditions of every link.
    public init(seed: UInt64, conditions: LinkConditions = LinkConditions()) {
        self.random = Random(seed: seed)
        self.network = Network(base: conditions, random: Random(seed: seed).derived(.network, 0))
        self.runningDigest.mix(seed)
    }

    /// Adds a node; nodes are numbered from 1 in the order in which they are added.
    ///
    /// - Parameters:
    ///   - region: The region of the node, see ``Network/setRegions(_:count:)``.
    ///   - makeMachine: Makes the machine from its id and its own generator. A restart uses this machine again.
    /// - Returns: The id of the node, which is not started yet.
    @discardableResult
    public mutating func addNode(region: Int = 0, _ makeMachine: (NodeID, Random) -> Machine) -> NodeID {
        let (id, random) = nextNode
        let machine = makeMachine(id, random)
        add(Host(machine, .machine(machine), disk.log), region)
        return id
    }

    /// Adds a node in each of these regions, all made by the same function.
    ///
    /// The simulation keeps only that function for restarts. With ``addNode(region:_:)`` it keeps a copy of each
    /// machine, which doubles the memory of a large group.
    ///
    /// - Parameters:
    ///   - regions: The region of each new node, in order.
    ///   - make: Makes the machine from its id and its own generator, the same machine each time.
    public mutating func addNodes(in regions: [Int], made make: @escaping @Sendable (NodeID, Random) -> Machine) {
        for region in regions {
            let (id, random) = nextNode
            add(Host(make(id, random), .function(make, random), disk.log), region)
        }
    }

    /// Adds a node in each of these regions, all made by the same function, which gets a different generator after each
    /// crash.
    ///
    /// A machine that picks a random number at startup therefore picks a new one in each incarnation, as it does in
    /// production. The numbers are determined by the seed, the node and its number of starts.
    ///
    /// - Parameters:
    ///   - regions: The region of each new node, in order.
    ///   - make: Makes the machine from its id and the generator of this start.
    public mutating func addReseededNodes(
        in regions: [Int], made make: @escaping @Sendable (NodeID, Random) -> Machine
    ) {
        for region in regions {
            let (id, random) = nextNode
            noteProgress?()
            add(Host(make(id, random), .reseededFunction(make, random), disk.log), region)
        }
    }

    /// The id and the generator of the node that is added next.
    private var nextNode: (NodeID, Random) {
        let number = UInt64(UInt(bitPattern: hosts.count + 1))
        return (NodeID(number), random.derived(.machine, number))
    }

    private mutating func add(_ host: Host<Machine>, _ region: Int) {
        hosts.append(host)
        activeDiskFaults.append(ActiveDiskFaults())
        network.addNode(region: region)
    }

    /// The number of nodes.
    @inlinable
    public var nodeCount: Int { hosts.count }

    /// The ids of the nodes, in ascending order.
    @inlinable
    public var nodes: [NodeID] { nodeTable.nodes(count: hosts.count) }

    public internal(set) var nodeTable = NodeTable()

    /// The number of pending events, including stale timers, which make up at most a quarter of them.
    public var pendingCount: Int { queue.count }

    /// Whether the simulation has a node of this id.
    @inlinable
    @inline(__always)
    public func hasNode(_ id: NodeID) -> Bool {
        guard nodeTable.ids.isEmpty else { return nodeTable.index(of: id) >= 0 }
        return id.rawValue >= 1 && id.rawValue <= UInt64(UInt(bitPattern: hosts.count))
    }

    /// The machine of a node; after a crash, its last state.
    ///
    /// Always inlined: a call would allocate a frame and copy the node for every access.
    @inlinable
    public subscript(id: NodeID) -> Machine {
        @inline(__always) _read { yield hosts[position(id)].machine }
    }

    /// Whether a node is absent, running, paused or crashed.
    @inlinable
    @inline(__always)
    public func status(of id: NodeID) -> HostStatus { hosts[position(id)].status }

    /// The durable state of a node.
    @inlinable
    @inline(__always)
    public func stable(of id: NodeID) -> Machine.Stable { hosts[position(id)].log.stable }

    /// A copy of a node's disk, byte for byte; changing it does not affect the simulation.
    public func disk(of id: NodeID) -> ByteDisk { hosts[position(id)].disk }

    /// The time on a node's own clock.
    public func localTime(of id: NodeID) -> Instant { hosts[position(id)].clock.local(at: now) }

    /// The zero-based index of a node.
    @inlinable
    @inline(__always)
    func position(_ id: NodeID) -> Int {
        invariant(hasNode(id), "a simulation only knows its own nodes")
        return nodeTable.index(of: id)
    }

    /// The id of the node at a zero-based index.
    @inlinable
    func id(_ position: Int) -> NodeID { nodeTable.node(at: position) }
}
