import MeshCore
import MeshCryptography
package import MeshServices

/// Describes a protocol that a ``ServiceHost`` runs.
package struct ServiceDefinition<Machine: ServiceMachine>: AnyServiceDefinition {
    let data: ServiceData
    /// The byte that identifies the service in frames; incompatible messages need another one.
    let tag: UInt8
    /// Whether its members are all trusted nodes, and not only those of the node's own cluster.
    var spansClusters: Bool = false
    /// Creates the machine, on the service's thread; the host then restores it from its log.
    let makeMachine: @Sendable (ServiceContext) -> Machine
    /// Sees the machine on the service's thread once it is restored, and whenever all its effects are released.
    var observe: (@Sendable (Machine, ServiceHost) -> Void)?
    /// Returns the command that tells a service with replicas over which regions it spreads them.
    var layoutCommand: (@Sendable (Regions.Layout) -> Machine.Command)?
    /// Returns whether the machine may see a peer's message; it runs on the service's thread, and must not block.
    var admits: (@Sendable (Machine.Message, _ peer: NodeID) -> Bool)?
    /// Returns the size of the new data in a command; `nil` if a nearly full disk allows it.
    var newByteCount: (@Sendable (Machine.Command) -> Int?)?
    /// Is called on the service's thread while the disk is tight, for a machine that must act to drop its garbage.
    var reclaim: (@Sendable (Machine, Machine.Stable, DiskSpace) -> Void)?
    /// Whether each peer has its own limit of queued frames, so that none can crowd out the others.
    var limitsEachPeer: Bool = false
    /// Gets the failure of a log that the node cannot do without, which includes its deletion or replacement.
    ///
    /// Such a service does not start again.
    var onFatalFailure: (@Sendable (FileError) -> Void)?

    /// The name in messages, which is also that of the log's directory in the node's folder.
    package var name: String {
        switch data {
        case .replicated(let log): log.rawValue
        case .store(let name), .local(let name): name
        }
    }

    /// What the next snapshot of a log of this size may write.
    func snapshotReserve(logBytes: Int64) -> Int64 {
        if case .store = data { DiskSpace.snapshotBytes(ofStoreLog: logBytes, replaced: 0) } else { logBytes }
    }

    /// Returns the definition with this ``newByteCount``.
    func countingNewData(_ count: @escaping @Sendable (Machine.Command) -> Int?) -> Self {
        var definition: Self = self
        definition.newByteCount = count
        return definition
    }

    /// Returns the definition with this ``layoutCommand``.
    func spreading(_ command: @escaping @Sendable (Regions.Layout) -> Machine.Command) -> Self {
        var definition: Self = self
        definition.layoutCommand = command
        return definition
    }

    /// Returns the definition with this ``observe``.
    func observing(_ observe: @escaping @Sendable (Machine, ServiceHost) -> Void) -> Self {
        var definition: Self = self
        definition.observe = observe
        return definition
    }

    var keepsLog: Bool { !Machine.Stable.keepsNothing }

    func makeService(in host: ServiceHost) -> any AnyService { Service(self, host) }
}

/// Says which `ReplicatedData` answers for what a service stores, so that no backup, audit or departure overlooks it.
enum ServiceData: Sendable {
    /// Data of its own, for which the implementation of ``ServiceLog/kind`` answers.
    case replicated(ServiceLog)
    /// The replicated store, for which `StoreData` answers.
    case store(name: String)
    /// Nothing that must outlive this node.
    case local(name: String)
}

/// What a service's machine is created from.
struct ServiceContext: Sendable {
    /// The node's id and key.
    let node: KeyedNode
    /// A random seed, new at each start, for choices that need not be secret.
    let seed: UInt64
    let configuration: Mesh.Configuration
}

/// A ``ServiceDefinition`` of any machine.
protocol AnyServiceDefinition: Sendable {
    var name: String { get }
    var tag: UInt8 { get }
    var keepsLog: Bool { get }
    func makeService(in host: ServiceHost) -> any AnyService
}

/// A ``Service`` of any machine, as its host sees it.
protocol AnyService: AnyObject, Sendable {
    var spansClusters: Bool { get }
    func wake()
    /// Starts the thread unless it is running.
    func start()
    func receive(_ frame: [UInt8], from peer: NodeID)
    func update(members: [KeyedNode])
    /// Stops the thread, and waits until it has released its files.
    func close()
}

extension AnyService {
    func wake() {}
}

extension Mesh.Problem.Kind {
    /// The DHT, the vault or another service cannot use its log.
    public static let serviceFailed: Self = Self("service-failed")
    /// The log of a service was damaged, and the records after the damage are lost.
    public static let serviceLogDamaged: Self = Self("service-log-damaged")
}
