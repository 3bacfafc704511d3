import MeshCore
import MeshCryptography
import MeshPortable

/// The keys of a simulated node, whose signatures have the form of Ed25519; it seals no record.
struct SimulatedKeyring: MembershipKeys {
    let key: PublicKey

    init(of node: NodeID) {
        guard let key = PublicKey(SimulatedCryptography.key(of: node, seed: 1).bytes) else {
            fatalError("every simulated key is a public key")
        }
        self.key = key
    }

    static func signature(of message: [UInt8], by key: [UInt8]) -> [UInt8] {
        guard let signer = PeerKey(bytes: key) else { return [] }
        var bytes = SimulatedCryptography.signature(of: Bytes(message), context: Bytes(), by: signer).storage
        (bytes[31], bytes[63]) = (1, 0)
        return bytes
    }

    func sign(_ message: [UInt8]) -> [UInt8] { Self.signature(of: message, by: key.bytes) }
    func hasSigned(_ message: [UInt8], with signature: [UInt8]) -> Bool { sign(message) == signature }
    func seal(_ record: MembershipRecord) -> MembershipRecord? { nil }
    func open(_ record: MembershipRecord) -> MembershipRecord? { nil }
}

/// What Linux is to a real node's channel host: it collects the host's effects for the simulator.
struct SimulatedPlatform: ChannelPlatform, Sendable {
    typealias Files = SimulatedFiles
    typealias Keys = SimulatedKeyring

    enum Caller: Sendable {
        case append(number: UInt64)
        case creation
        case nobody
    }

    enum Failure: ChannelHostFailure {
        typealias FileFailure = SimulatedFiles.Failure

        case notRunning, outcomeUnknown, tooLarge
        case configuration(String)
        case accessDenied(String), channelLeft(String), creatorOmitted(String), channelNotCreated(String)
        case storage(SimulatedFiles.Failure)

        var isDefinite: Bool {
            switch self {
            case .outcomeUnknown, .storage: false
            case _: true
            }
        }

        var description: String {
            switch self {
            case .configuration(let text), .accessDenied(let text), .channelLeft(let text), .creatorOmitted(let text),
                .channelNotCreated(let text):
                text
            case .storage(let failure): failure.description
            case .notRunning, .outcomeUnknown, .tooLarge: "no result"
            }
        }
    }

    private static var membersPath: Bytes { "channel-members" }
    private static var copiesPath: Bytes { "channel-copies" }

    private let keys: SimulatedKeyring
    private let checkpointAuthor: PublicKey?
    private(set) var disk: SimulatedDisk
    var now: ClockReading
    var isFull: Bool = false
    var memberships: MembershipTable<SimulatedKeyring>
    /// What the current step has done.
    var changes: [SimulatedDisk.Record] = []
    var effects: [ChannelHostEffect] = []
    var answers: [(caller: Caller, isSuccess: Bool)] = []

    init(_ keys: SimulatedKeyring, checkpointAuthor: PublicKey?, on disk: SimulatedDisk, at now: ClockReading) {
        (self.keys, self.checkpointAuthor, self.disk, self.now) = (keys, checkpointAuthor, disk, now)
        let records = disk.folder.files[Self.membersPath].flatMap { try? MembershipRecords.decoded($0.storage) }
        memberships = MembershipTable(of: keys.key.id, keys: keys, records: records ?? MembershipRecords())
    }

    func settings(ofChannel name: Bytes) -> Channel.Settings {
        var settings = Channel.Settings()
        settings.checkpointAuthor = checkpointAuthor?.id
        return settings
    }

    func checkpointKey(of name: Bytes) -> PublicKey? { checkpointAuthor }
    var hasForgottenPeers: Bool { false }
    func isWatched(_ name: Bytes) -> Bool { false }
    func sign(_ message: [UInt8]) -> [UInt8]? { keys.sign(message) }

    func passes(_ check: SignatureCheck) -> Bool {
        SimulatedKeyring.signature(of: check.message, by: check.key) == check.signature
    }

    mutating func write(_ record: SimulatedDisk.Record) {
        disk.apply(record)
        changes.append(record)
    }

    func storedNames() throws(Files.Failure) -> [Bytes] { SimulatedFiles.names(in: disk.folder) }

    func files(of name: Bytes) -> SimulatedFiles? { SimulatedFiles(name, on: disk, isFull: isFull) }

    mutating func didUse(_ files: inout SimulatedFiles) {
        for record in exchange(&files.changes, with: []) { write(record) }
        files.isFull = isFull
    }

    func loadCopyTargets() throws(Files.Failure) -> ChannelCopyTarget.Table {
        disk.folder.files[Self.copiesPath].flatMap { try? ChannelCopyTarget.decoded($0.storage) } ?? SortedMap()
    }

    mutating func save(_ targets: ChannelCopyTarget.Table) throws(Files.Failure) {
        write(.write(Self.copiesPath, Bytes(ChannelCopyTarget.encoded(targets))))
    }

    func loadNames() throws(Files.Failure) -> ChannelNames {
        disk.folder.files[Bytes(ChannelNames.fileName)].flatMap { try? ChannelNames.decoded($0.storage) }
            ?? ChannelNames()
    }

    mutating func save(_ names: ChannelNames) throws(Files.Failure) {
        write(.write(Bytes(ChannelNames.fileName), Bytes(names.encoded)))
    }

    mutating func changeMemberships<Value: Sendable>(_ change: (inout MembershipTable<Keys>) -> Value) -> Value {
        change(&memberships)
    }

    mutating func saveMemberships() -> Bool {
        if let records = memberships.takeUnsaved() { write(.write(Self.membersPath, Bytes(records.encoded))) }
        return true
    }

    mutating func perform(_ effect: ChannelHostEffect) { effects.append(effect) }

    mutating func answer(_ caller: Caller, _ result: Result<ChannelAnswer<Self>, Failure>, firstEdit: Channel.EntryID?)
    {
        if case .success = result { answers.append((caller, true)) } else { answers.append((caller, false)) }
    }
}
