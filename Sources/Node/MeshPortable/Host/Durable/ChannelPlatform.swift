package import MeshCore

/// All that a ``DurableChannelHost`` learns from the world or does to it: Linux in a node, and a value in a scenario.
///
/// It decides nothing. Files and keys answer at once, so the host needs no state for operations in progress.
package protocol ChannelPlatform {
    associatedtype Failure: ChannelHostFailure
    associatedtype Files: ChannelFiles where Files.Failure == Failure.FileFailure
    associatedtype Keys: MembershipKeys
    /// Identifies who waits for the answer to a request.
    associatedtype Caller: Sendable

    /// The time, which advances while files are read and written.
    var now: ClockReading { get }
    /// Whether the node has lost its files, and has reached no peer since.
    var hasForgottenPeers: Bool { get }

    func settings(ofChannel name: Bytes) -> Channel.Settings
    /// The key of the channel's checkpoint author, if the settings name one.
    func checkpointKey(of name: Bytes) -> PublicKey?
    /// Whether the application waits for changes of a channel.
    func isWatched(_ name: Bytes) -> Bool

    /// Signs with the node's key; `nil` for in-process nodes, which have none.
    func sign(_ message: [UInt8]) -> [UInt8]?
    func passes(_ check: SignatureCheck) -> Bool

    /// The names of the channels that have a log or a recorded membership, in ascending order.
    func storedNames() throws(Files.Failure) -> [Bytes]
    /// Returns the files of a channel, without creating any; `nil` if the node stores nothing.
    func files(of name: Bytes) -> Files?
    /// Follows each use of a channel's files.
    mutating func didUse(_ files: inout Files)
    mutating func loadCopyTargets() throws(Files.Failure) -> ChannelCopyTarget.Table
    mutating func save(_ targets: ChannelCopyTarget.Table) throws(Files.Failure)
    func loadNames() throws(Files.Failure) -> ChannelNames
    mutating func save(_ names: ChannelNames) throws(Files.Failure)

    /// The records of memberships, which the platform's links change too.
    var memberships: MembershipTable<Keys> { get }
    mutating func changeMemberships<Value: Sendable>(_ change: (inout MembershipTable<Keys>) -> Value) -> Value
    /// Stores the records if they have changed, and returns whether that succeeded.
    mutating func saveMemberships() -> Bool

    mutating func perform(_ effect: ChannelHostEffect)
    /// - Parameter firstEdit: The ID of an append's first edit, if it was applied, even if the append then failed.
    mutating func answer(_ caller: Caller, _ result: Result<ChannelAnswer<Self>, Failure>, firstEdit: Channel.EntryID?)
}

/// What a ``DurableChannelHost`` tells its platform.
package enum ChannelHostEffect: Sendable {
    case send([ChannelEnvelope])
    /// A stream has changed, or with `nil` any stream; the presence has the stream without a name.
    case changed(Bytes, stream: Bytes?)
    /// The contents have changed other than by additional batches.
    case replaced(Bytes)
    case left(Bytes)
    /// A problem lasts until it is cleared.
    case raise(ChannelProblem, subject: String, isError: Bool, String)
    case clear(ChannelProblem, subject: String)
    /// A problem leaves no lasting state.
    case report(ChannelProblem, subject: String, String)
    /// A channel continues without some edits, which an operator must acknowledge.
    case lostEdits(Bytes, String)
    /// The host has acted on returned records, so `MembershipTable.hasLoss` may have ended.
    case followedReminders
    /// The nodes that store a channel may have changed.
    case newReplicas
    case usage(ChannelUsage)
}

/// The kinds of problems of channels.
package enum ChannelProblem: Comparable, Sendable {
    case failed, damaged, repaired, notErased, checkpointRejected, editsWithdrawn, membersRemoved, presenceRefused
    case forked, messageIgnored
}

/// The total resource usage of a node's channels.
package struct ChannelUsage: Sendable {
    package var channelCount: Int = 0
    package var entryCount: Int = 0
    package var byteCount: Int = 0

    package init() {}

    init(of machine: Channel.Node) {
        (channelCount, entryCount) = (1, machine.entryCount)
        byteCount = machine.uncompactedBytes + machine.snapshotBytes
    }

    mutating func add(_ other: ChannelUsage?, times factor: Int) {
        guard let other else { return }
        channelCount += other.channelCount * factor
        entryCount += other.entryCount * factor
        byteCount += other.byteCount * factor
    }
}
