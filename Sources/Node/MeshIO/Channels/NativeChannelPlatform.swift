package import MeshCore

/// Performs the effects of the channel host on the channel thread: files, OpenSSL, replies, watchers and problems.
package struct NativeChannelPlatform: ChannelPlatform {
    package typealias Failure = MeshError
    package typealias Files = ChannelStorage
    package typealias Keys = MembershipKeyring
    package typealias Caller = ChannelHost.Request

    /// The maximum number of channels with open files, each of which takes four descriptors.
    private static let openLimit: Int = 64

    private let host: ChannelHost
    private let identity: Identity?
    private let standing: NodeStanding
    /// The channels that may have open files, in the order of opening.
    private var opened: [ChannelStorage] = []
    /// `nil` if the node stores nothing, or must not overwrite the file.
    private var copyTargetPath: String?

    init(_ host: ChannelHost) {
        (self.host, identity, standing) = (host, host.identity, host.configuration.standing)
        copyTargetPath = host.configuration.folder.map { "\($0)/\(ChannelCopyTarget.fileName)" }
    }

    var plan: ChannelHostPlan {
        let configuration = host.configuration
        var plan: ChannelHostPlan = ChannelHostPlan(
            id: configuration.node.id, key: identity?.publicKey, configured: configuration.node.peers,
            isStoring: configuration.folder != nil, operationTimeout: configuration.operationTimeout,
            compactionDelay: configuration.channels.compactionDelay, bridgeFanout: RoomHost.fanout, copies: copies)
        plan.trustsMembers = configuration.bft == nil
        return plan
    }

    /// A node without a folder is no lasting copy, and in-process nodes share one machine.
    private var copies: Int {
        #if MUTANTS
        if RuntimeMutant.channelKeepsOneCopy.isEnabled { return 1 }
        #endif
        return host.configuration.folder == nil || identity == nil ? 1 : host.configuration.channelCopies
    }

    package var now: ClockReading { standing.cautiousNow }

    package func settings(ofChannel name: Bytes) -> Channel.Settings { host.configuration.settings(ofChannel: name) }

    package func checkpointKey(of name: Bytes) -> PublicKey? { host.configuration.checkpointKey(of: name) }

    package var hasForgottenPeers: Bool { host.configuration.standing.hasForgottenPeers }

    package func isWatched(_ name: Bytes) -> Bool { host.watchers.isWatched(name) }

    package func sign(_ message: [UInt8]) -> [UInt8]? { identity?.sign(message) }

    package func passes(_ check: SignatureCheck) -> Bool { check.passes }

    // MARK: - Files

    package func storedNames() throws(FileError) -> [Bytes] {
        guard let root = host.configuration.folder else { return [] }
        try? ChannelStorage.removeTemporaryFiles(in: root)
        return try ChannelStorage.names(in: root)
    }

    package func files(of name: Bytes) -> ChannelStorage? {
        host.configuration.folder.map {
            ChannelStorage(name, in: $0, settings: host.configuration.storage, space: host.configuration.space)
        }
    }

    package mutating func didUse(_ files: inout ChannelStorage) {
        guard !files.isCounted, files.isOpen else { return }
        for other in opened { other.isCounted = other.isOpen }
        files.isCounted = true
        opened = opened.filter(\.isCounted) + [files]
        guard opened.count > Self.openLimit else { return }
        let oldest = opened.removeFirst()
        oldest.release()
        oldest.isCounted = false
    }

    package mutating func loadCopyTargets() throws(FileError) -> ChannelCopyTarget.Table {
        guard let path = copyTargetPath, let content = try WholeFile.read(path) else { return SortedMap() }
        do { return try ChannelCopyTarget.decoded(content) } catch {
            if error == .newer { copyTargetPath = nil }
            throw FileError(error, at: path)
        }
    }

    package func save(_ targets: ChannelCopyTarget.Table) throws(FileError) {
        if let copyTargetPath { try ChannelDirectory.replace(copyTargetPath, with: ChannelCopyTarget.encoded(targets)) }
    }

    private var namesPath: String? { host.configuration.folder.map { "\($0)/\(ChannelNames.fileName)" } }

    package func loadNames() throws(FileError) -> ChannelNames {
        guard let namesPath, let content = try WholeFile.read(namesPath) else { return ChannelNames() }
        do { return try ChannelNames.decoded(content) } catch { throw FileError(error, at: namesPath) }
    }

    package func save(_ names: ChannelNames) throws(FileError) {
        if let namesPath { try ChannelDirectory.replace(namesPath, with: names.encoded) }
    }

    package var memberships: MembershipExchange.Table { host.memberships.withTable { $0 } }

    package func changeMemberships<Value: Sendable>(_ change: (inout MembershipExchange.Table) -> Value) -> Value {
        host.memberships.withTable(change)
    }

    package func saveMemberships() -> Bool { host.memberships.save() }

    // MARK: - Effects

    package func perform(_ effect: ChannelHostEffect) {
        let problems = host.configuration.problems
        switch effect {
        case .send(let envelopes): host.send(envelopes)
        case .changed(let name, let stream): host.watchers.notify(name, stream)
        case .replaced(let name): host.watchers.notifyOfReplacement(name)
        case .left(let name): host.watchers.finish(name)
        case .raise(let problem, let subject, let isError, let text):
            problems.raise(Mesh.Problem.Kind(problem), subject: subject, severity: isError ? .error : .warning, text)
        case .clear(let problem, let subject): problems.clear(Mesh.Problem.Kind(problem), subject: subject)
        case .report(let problem, let subject, let text):
            problems.report(Mesh.Problem.Kind(problem), subject: subject, text)
        case .lostEdits(let name, let text): problems.raiseUntilAcknowledged(.editsLost, subject: "\(name)", text)
        case .followedReminders: host.memberships.reviewLoss()
        case .newReplicas: host.keeper.noteNewReplicas()
        case .usage(let usage): host.update(usage)
        }
    }

    package func answer(
        _ caller: ChannelHost.Request, _ result: Result<ChannelAnswer<Self>, MeshError>, firstEdit: Channel.EntryID?
    ) {
        host.finish(caller, result, firstEdit: firstEdit)
    }
}

extension FileError: ChannelFileFailure {}

extension MeshError: ChannelHostFailure {
    package typealias FileFailure = FileError
}

extension Mesh.Problem.Kind {
    /// A channel's files cannot be read or written; the subject is the channel's name.
    public static let channelFailed: Self = Self("channel-failed")
    /// A channel has lost stored edits, and is fetching them from its peers.
    public static let channelDamaged: Self = Self("channel-damaged")
    /// A channel's files were damaged or had failed, and it works again.
    public static let channelRepaired: Self = Self("channel-repaired")
    /// A channel's deleted data remains on this node's disk for longer than it should.
    public static let channelNotErased: Self = Self("channel-not-erased")
    /// A channel does not sync with its peers, because it cannot use their checkpoint.
    public static let channelCheckpointRejected: Self = Self("channel-checkpoint-rejected")
    /// A change of roles has withdrawn edits that this node had; the subject is the channel's name.
    package static let editsWithdrawn: Self = Self("channel-edits-withdrawn")
    /// The channel continues without edits that only a revoked node may have; the subject is its name.
    package static let editsLost: Self = Self("channel-edits-lost")

    fileprivate init(_ problem: ChannelProblem) {
        self =
            switch problem {
            case .failed: .channelFailed
            case .damaged: .channelDamaged
            case .repaired: .channelRepaired
            case .notErased: .channelNotErased
            case .checkpointRejected: .channelCheckpointRejected
            case .editsWithdrawn: .editsWithdrawn
            case .membersRemoved: Self("channel-members-removed")
            case .presenceRefused: Self("presence-refused")
            case .forked: Self("channel-forked")
            case .messageIgnored: .messageIgnored
            }
    }
}
