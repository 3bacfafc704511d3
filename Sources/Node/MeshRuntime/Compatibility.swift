// The names and signatures of released commits that have been replaced; see `docs/upgrading.md`.

public import MeshCore

@available(*, deprecated, renamed: "ObservableCRDT")
public typealias ChannelView = ObservableCRDT
@available(*, deprecated, renamed: "ListElementConvertible")
public typealias ChannelUnit = ListElementConvertible
@available(*, deprecated, renamed: "FileRecordStore")
public typealias Journal = FileRecordStore
@available(*, deprecated, renamed: "VolatileRecordStore")
public typealias VolatileJournal = VolatileRecordStore
@available(*, deprecated, renamed: "ParentProcess")
public typealias Parent = ParentProcess
@available(*, deprecated, renamed: "Wakeup")
public typealias Alarm = Wakeup

extension FileDirectory {
    @available(*, deprecated, renamed: "isLocked")
    public var isHeld: Bool { isLocked }
    @available(*, deprecated, renamed: "locking(_:)")
    public static func holding(_ path: String) throws(FileError) -> FileDirectory {
        try self.locking(path)
    }
    @available(*, deprecated, renamed: "lockOwner")
    public var holder: Int32? { lockOwner }
    @available(*, deprecated, renamed: "dropPageCache()")
    public func forgetCache() throws(FileError) {
        try self.dropPageCache()
    }
    @available(*, deprecated, renamed: "apply(_:)")
    public func carryOut(_ plan: Storage.RepairPlan) throws(FileError) -> String? {
        try self.apply(plan)
    }
}

extension LocalDiscovery {
    @available(*, deprecated, renamed: "init(_:at:settings:wakeup:)")
    @_disfavoredOverload
    public convenience init(
        _ key: PublicKey, at listener: Address, settings: LocalDiscovery.Settings = .init(), alarm: Alarm
    ) throws(TransportError) {
        try self.init(key, at: listener, settings: settings, wakeup: alarm)
    }
}

extension LogDriver {
    @available(*, deprecated, renamed: "writeSnapshot()")
    public mutating func writeImage() throws(FileError) {
        try self.writeSnapshot()
    }
    @available(*, deprecated, renamed: "isBusy")
    public var isAtWork: Bool { isBusy }
}

extension MachineNode {
    @available(*, deprecated, renamed: "run(_:store:over:onOutput:)")
    @_disfavoredOverload
    public func run<Log>(
        _ machine: Machine, journal: consuming Log, over transport: TCPTransport.Configuration,
        telling output: (Machine.Output) -> Void
    ) throws(MeshError) where Log: Journal, Machine.Stable == Log.Stable, Log: ~Copyable {
        try self.run(machine, store: journal, over: transport, onOutput: output)
    }
}

extension Mesh.Configuration {
    @available(*, deprecated, renamed: "operationTimeout")
    public var patience: Interval {
        get { operationTimeout }
        set { operationTimeout = newValue }
    }
}

extension ParentProcess {
    @available(*, deprecated, renamed: "exitWithParent()")
    public static func bindLife() {
        self.exitWithParent()
    }
}

extension SharedChannel {
    @available(*, deprecated, renamed: "setPresence(status:capabilities:)")
    public func appear(status: Bytes, capabilities: [Bytes] = []) {
        self.setPresence(status: status, capabilities: capabilities)
    }
    @available(*, deprecated, renamed: "onlineMembers")
    public var present: [Channel.Presence] { get async throws(MeshError) { try await onlineMembers } }
    @available(*, deprecated, renamed: "Durability")
    public typealias Holding = Durability
}

extension SharedChannel.Health {
    @available(*, deprecated, renamed: "onlineCount")
    public var presentCount: Int { onlineCount }
    @available(*, deprecated, renamed: "equivocators")
    public var forkers: [NodeID] { equivocators }
    @available(*, deprecated, renamed: "hasLegacySnapshot")
    public var hasUnprovenState: Bool { hasLegacySnapshot }
    @available(*, deprecated, renamed: "rejectedSnapshotCount")
    public var refusedStateCount: Int { rejectedSnapshotCount }
    @available(*, deprecated, renamed: "lastSyncTime")
    public var lastAgreement: Instant? { lastSyncTime }
}

extension SharedStream {
    @available(*, deprecated, renamed: "updates(_:)")
    public func view<View>(_ view: View.Type) -> SharedChannel.Observations<View> where View: ChannelView {
        self.updates(view)
    }
    @available(*, deprecated, renamed: "updates(_:resolving:)")
    public func view(_ view: Channel.Register.Type, resolving resolve: @escaping @Sendable ([Bytes]) -> Bytes)
        -> SharedChannel.Observations<Bytes?>
    {
        self.updates(view, resolving: resolve)
    }
}

extension TCPTransport.Limits {
    @available(*, deprecated, renamed: "idleTimeout")
    public var silence: Interval {
        get { idleTimeout }
        set { idleTimeout = newValue }
    }
    @available(*, deprecated, renamed: "dialDelay")
    public var patience: Interval {
        get { dialDelay }
        set { dialDelay = newValue }
    }
}

extension TransportCounters {
    @available(*, deprecated, renamed: "throttles")
    public var rests: UInt64 {
        get { throttles }
        set { throttles = newValue }
    }
}

extension Trust {
    @available(*, deprecated, renamed: "verify(_:token:at:)")
    public mutating func judge(_ key: PublicKey, token: JoinToken?, at now: Instant) -> Refusal? {
        self.verify(key, token: token, at: now)
    }
}

extension Wakeup {
    @available(*, deprecated, renamed: "signal()")
    public func raise() {
        self.signal()
    }
}
