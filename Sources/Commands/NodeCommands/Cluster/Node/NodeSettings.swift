import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// The settings of a node process.
///
/// They come from the node's file, the environment and the command line; a later source takes precedence.
struct NodeSettings: Sendable {
    var listen = Address(host: "127.0.0.1", port: 0)
    var http: Address? = Address(host: "127.0.0.1", port: 0)
    /// The address of the HTTP API through which applications read and write.
    var clients: Address?
    var httpAccess: HTTPSettings = HTTPSettings()
    /// The initial voters, including this node; empty on a node that joined later.
    var voters: [Contact] = []
    /// Additional trusted nodes.
    var peers: [Contact] = []
    var advertise: Address?
    var isOpen = true
    /// The keys that may admit and revoke members; if empty, every member may.
    var admins: [PublicKey] = []
    var failureDetection: FailureDetectionSettings = FailureDetectionSettings()
    var channels: Channel.Settings = Channel.Settings()
    var channelCopies: Int?
    var checkpoints: [Mesh.CheckpointRule] = []
    /// Where to look for members whose address is unknown.
    var search = TCPTransport.Search()
    var token: JoinToken?
    var region = ""
    var overlay: OverlayOptions = OverlayOptions()
    var consensus: ConsensusOptions = ConsensusOptions()
    var room: RoomOptions = RoomOptions()
    var electionTimeout = Mesh.Configuration.raft.electionTimeoutMin
    var requestTimeout = Interval.seconds(10)
    /// The file in which all inputs are recorded.
    var recording: String?
    var recordingByteLimit = 256 << 20
    /// `nil` derives the segment size from the size of the disk.
    var segmentBytes: Int?
    var dhtQuota: Int?
    var levels: [Mesh.Logging.Part: Mesh.Logging.Level] = [:]
    var isJSON = false
}

/// The definition of one node setting.
///
/// ``all`` defines the options, the environment variables, the lines of the settings file and the table in the manual.
struct NodeSetting: Sendable {
    var name: String
    var value: String
    var summary: String
    var apply: @Sendable (inout NodeSettings, String) throws -> Void

    /// The environment variable, such as `MESH_ELECTION_TIMEOUT`.
    var variable: String { "MESH_" + name.uppercased().replacing("-", with: "_") }

    var option: Option { Option(name: "--\(name)", value: value, summary: summary) }

    static let all: [NodeSetting] =
        [
            general, ConsensusOptions.definitions, OverlayOptions.definitions, FailureDetectionSettings.definitions,
            channels, RoomOptions.definitions,
        ].flatMap { $0 }

    private static let general: [NodeSetting] = [
        NodeSetting(
            name: "listen", value: "HOST:PORT",
            summary: "the address on which peers connect (default: 127.0.0.1, a free port)",
            apply: { $0.listen = try address($1) }),
        NodeSetting(
            name: "advertise", value: "HOST:PORT",
            summary: "the address at which others reach this node (default: that of listen)",
            apply: { $0.advertise = try address($1) }),
        NodeSetting(
            name: "voters", value: "KEY@HOST:PORT,...",
            summary: "the initial voters of the replicated log, including this node",
            apply: { $0.voters = try contacts($1) }),
        NodeSetting(
            name: "peers", value: "KEY@HOST:PORT,...", summary: "additional nodes to trust and connect to",
            apply: { $0.peers = try contacts($1) }),
        NodeSetting(
            name: "introductions", value: "on|off",
            summary: "whether members may admit and revoke others; off trusts only voters and peers (default: on)",
            apply: { settings, text in
                guard ["on", "off"].contains(text) else { throw UsageError("introductions must be on or off") }
                settings.isOpen = text == "on"
            }),
        NodeSetting(
            name: "admins", value: "KEY,...",
            summary: "the only keys that may admit, revoke and remove members (default: every member)",
            apply: { settings, text in
                settings.admins = try contacts(text).map(\.key)
                // An unset variable in a script must not lift the restriction.
                guard !settings.admins.isEmpty else { throw UsageError("admins needs at least one key") }
            }),
        NodeSetting(
            name: "discover", value: "lan|HOST:PORT,...",
            summary: "where to search for members: the local network, every address of a name (default: nowhere)",
            apply: { $0.search = try search($1) }),
        NodeSetting(
            name: "token", value: "TOKEN", summary: "a join token issued by one of the peers; see \"mesh join\"",
            apply: { settings, text in
                do { settings.token = try JoinToken(text) } catch { throw UsageError("\(error)") }
            }),
        NodeSetting(
            name: "http", value: "HOST:PORT",
            summary: "the address of health, metrics and status, or \"off\" (default: 127.0.0.1, a free port)",
            apply: { $0.http = $1 == "off" ? nil : try address($1) }),
        NodeSetting(
            name: "clients", value: "HOST:PORT",
            summary: "the address of the HTTP API for reads and writes (default: none)",
            apply: { $0.clients = try address($1) }),
        NodeSetting(
            name: "allowed-hosts", value: "NAME,...",
            summary: "the host names that HTTP requests may use; *.NAME matches subdomains (default: only its own)",
            apply: { try $0.httpAccess.setAllowedHosts($1) }),
        NodeSetting(
            name: "allowed-origins", value: "ORIGIN,...",
            summary: "the origins of the web pages that may use http and clients (default: none)",
            apply: { try $0.httpAccess.setAllowedOrigins($1) }),
        NodeSetting(
            name: "bearer-token-file", value: "FILE",
            summary: "a file with the token that http and clients require, except for probes (default: none)",
            apply: { $0.httpAccess.setTokenFile($1) }),
        NodeSetting(
            name: "region", value: "NAME", summary: "its region; gossip mostly stays in one, and replicas spread",
            apply: { $0.region = $1 }),
        NodeSetting(
            name: "election-timeout", value: "D",
            summary: "the minimum election timeout; the maximum is twice that (default: 500ms)",
            apply: { $0.electionTimeout = try timeout($1) }),
        NodeSetting(
            name: "patience", value: "D", summary: "the request timeout (default: 10s)",
            apply: { $0.requestTimeout = try timeout($1) }),
        NodeSetting(
            name: "record", value: "FILE.recording",
            summary: "record the inputs of this node, for \"mesh replay FILE.recording\"",
            apply: { settings, text in
                guard text.hasSuffix(Recordings.suffix) else {
                    throw UsageError(
                        "the name of a recording must end with \(Recordings.suffix)",
                        hint: "write \(text)\(Recordings.suffix)")
                }
                settings.recording = text
            }),
        NodeSetting(
            name: "record-limit", value: "MIB", summary: "the size limit of the recording in MiB (default: 256)",
            apply: { $0.recordingByteLimit = try OptionValueParser.count($1, of: "record-limit") << 20 }),
        NodeSetting(
            name: "dht-quota", value: "BYTES",
            summary: "what the DHT holds for each writer, the same on all nodes (default: 268435456)",
            apply: { $0.dhtQuota = try OptionValueParser.count($1, of: "dht-quota") }),
        NodeSetting(
            name: "segment", value: "BYTES",
            summary: "the size of a log segment (default: 67108864, and less on disks under 8 GiB)",
            apply: { settings, text in
                let minimum = 2 * Storage.Settings().sectorBytes
                settings.segmentBytes = try OptionValueParser.count(text, of: "segment", minimum: minimum)
            }),
        NodeSetting(
            name: "log", value: "PART=LEVEL,...",
            summary: "what to write to standard error: transport, raft, swim, gossip, messages or all; info or debug",
            apply: { $0.levels = try levels($1) }),
        NodeSetting(
            name: "log-format", value: "text|json", summary: "the format of those lines (default: text)",
            apply: { settings, text in
                guard ["text", "json"].contains(text) else { throw UsageError("the log format must be text or json") }
                settings.isJSON = text == "json"
            }),
    ]

    private static func timeout(_ text: String) throws -> Interval {
        let timeout = try OptionValueParser.interval(text)
        guard timeout >= .milliseconds(1) else { throw UsageError("the timeout must be at least 1ms") }
        return timeout
    }

    private static func levels(_ text: String) throws -> [Mesh.Logging.Part: Mesh.Logging.Level] {
        var levels: [Mesh.Logging.Part: Mesh.Logging.Level] = [:]
        for pair in text.split(separator: ",") {
            let sides = pair.split(separator: "=", omittingEmptySubsequences: false).map { String($0) }
            let parts =
                sides[0] == "all" ? Mesh.Logging.Part.allCases : Mesh.Logging.Part(rawValue: sides[0]).map { [$0] }
            let level = Mesh.Logging.Level.allCases.first { "\($0)" == sides.last }
            guard sides.count == 2, let parts, let level else {
                throw UsageError("\"\(pair)\" is not PART=LEVEL", hint: "write raft=info, or all=debug")
            }
            for part in parts { levels[part] = level }
        }
        return levels
    }

    /// Parses the `discover` setting; `lan/NAME` keeps several clusters on one network apart.
    static func search(_ text: String) throws -> TCPTransport.Search {
        var search = TCPTransport.Search()
        for entry in text.split(separator: ",") {
            let parts = entry.split(separator: "/", maxSplits: 1)
            if parts.first == "lan" {
                search.local = LocalDiscovery.Settings()
                if parts.count == 2 { search.local?.mesh = String(parts[1]) }
            } else {
                search.hosts.append(try address(String(entry)))
            }
        }
        return search
    }

    private static func address(_ text: String) throws -> Address {
        do { return try Address(text) } catch { throw UsageError("\(error)") }
    }

    static func contacts(_ text: String) throws -> [Contact] {
        do { return try text.split(separator: ",").map { try Contact($0) } } catch { throw UsageError("\(error)") }
    }
}

extension NodeSettings {
    /// Reads the settings file, then the environment, then the options; the last value wins.
    init(_ folder: NodeFolder, _ arguments: Arguments) throws {
        let environment = ProcessInfo.processInfo.environment
        try readFile(folder.settingsPath)
        for setting in NodeSetting.all {
            if let text = environment[setting.variable] { try set(setting, text, "\(setting.variable)=\(text)") }
            if let text = arguments.value("--\(setting.name)") { try set(setting, text, "--\(setting.name) \(text)") }
        }
        try failureDetection.check()
        try overlay.check()
        try room.check()
        try consensus.check()
    }

    private mutating func readFile(_ path: String) throws {
        guard FileManager.default.fileExists(atPath: path) else { return }
        for (index, line) in try Files.lines(path).enumerated() {
            // A room's link has a "#" of its own, so only one after a space starts a comment there.
            let marker: String = line.split(separator: " ").first == "room" ? " #" : "#"
            let text = line[..<(line.firstRange(of: marker)?.lowerBound ?? line.endIndex)].trimmingPrefix { $0 == " " }
            let parts = text.split(separator: " ", maxSplits: 1)
            guard let name = parts.first else { continue }
            let source = "\(path), line \(index + 1)"
            guard let setting = NodeSetting.all.first(where: { $0.name == name }) else {
                throw UsageError(
                    "\(source): there is no setting \"\(name)\"",
                    hint: Suggestion.hint(for: String(name), among: NodeSetting.all.map { $0.name }))
            }
            guard parts.count == 2 else { throw UsageError("\(source): \(name) needs a value: \(setting.value)") }
            try set(setting, parts[1].trimmingCharacters(in: .whitespaces), source)
        }
    }

    private mutating func set(_ setting: NodeSetting, _ text: String, _ source: String) throws {
        do {
            try setting.apply(&self, text)
            try channels.check()
        } catch let error as UsageError {
            throw UsageError("\(source): \(error.message)", hint: error.hint)
        } catch let error as Channel.SettingsError {
            throw UsageError("\(source): \(error)")
        }
    }

    func transport(_ identity: Identity, _ folder: NodeFolder) -> TCPTransport.Configuration {
        let others = (voters + peers).filter { $0.key != identity.publicKey }
        var configuration = TCPTransport.Configuration(identity: identity, listen: listen, peers: others)
        configuration.advertised = advertise
        configuration.token = token
        configuration.isOpen = isOpen
        configuration.admins = Set(admins)
        configuration.search = search
        configuration.trustFile = folder.trustPath
        return configuration
    }

    /// The default segment size, halved until 128 segments fit on the disk, but at least 1 MiB.
    private static func segmentBytes(onDiskOf folder: String) -> Int {
        var bytes = Storage.Settings().segmentBytes
        let values = try? FileManager.default.attributesOfFileSystem(forPath: folder)
        guard let size = (values?[.systemSize] as? NSNumber)?.int64Value else { return bytes }
        while bytes > 1 << 20, Int64(bytes) * 128 > size { bytes /= 2 }
        return bytes
    }

    /// The address at which other nodes reach this one.
    var contact: Address { advertise ?? listen.reachable }

    var metadata: Swim.Metadata {
        let address = contact
        return Swim.Metadata(
            region: Bytes(region), address: address.port == 0 ? Bytes() : Bytes("\(address)"),
            capabilities: voters.isEmpty ? [overlay.isLearner ? Mesh.learnerCapability : Mesh.voterCapability] : [])
    }

    func configuration(_ identity: Identity, _ folder: NodeFolder) -> Mesh.Configuration {
        let id = identity.publicKey.id
        let voters = voters.map { $0.key.id }
        var configuration = Mesh.Configuration(id: id, peers: voters, folder: folder.logPath)
        let known = peers.map { $0.key.id } + (token.map { [$0.issuer.id] } ?? [])
        configuration.node.peers = Array(Set(voters + known + [id])).sorted()
        configuration.operationTimeout = requestTimeout
        configuration.dhtQuota = dhtQuota
        configuration.restoredChannels = folder.restoredChannels
        if let channelCopies { configuration.channelCopies = channelCopies }
        configuration.recording = recording
        configuration.recordingByteLimit = recordingByteLimit
        configuration.storage.segmentBytes = segmentBytes ?? Self.segmentBytes(onDiskOf: folder.path)
        if !levels.isEmpty { configuration.logging = Mesh.Logging(levels, write: NodeLog.writer(isJSON: isJSON)) }
        configuration.overlay = overlay.settings(region: region)
        configuration.region = region
        configuration.room = room.settings
        configuration.bft = consensus.settings(founders: self.voters)
        configuration.channels = channels
        configuration.checkpoints = checkpoints
        configuration.node.swim = failureDetection.swim
        configuration.node.heartbeat = failureDetection.heartbeat
        configuration.node.raft?.electionTimeoutMin = electionTimeout
        configuration.node.raft?.electionTimeoutMax = electionTimeout * 2
        configuration.node.raft?.heartbeatInterval = electionTimeout / 5
        return configuration
    }
}
