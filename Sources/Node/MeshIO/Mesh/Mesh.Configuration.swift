public import MeshCore
import MeshOverlay
import MeshPortable
import MeshServices

extension Mesh {
    /// The protocols, the storage and the limits of a node.
    public struct Configuration: Sendable {
        /// The protocols and their settings; a protocol without settings is disabled.
        public var node: MeshNode.Configuration
        /// The folder for durable state; with `nil` nothing is stored, and the node must not be restarted under its old
        /// id.
        public var folder: String?
        /// The settings of the write-ahead log in that folder.
        public var storage = Storage.Settings()
        /// The settings of all channels; every node should use the same message size limit and member timeout.
        public var channels: Channel.Settings = Channel.Settings()
        /// The channels that use checkpoints, by default none; the first rule that applies to a channel counts.
        ///
        /// Any other channel uses the checkpoint author in ``channels``, which suits nodes without keys.
        public var checkpoints: [CheckpointRule] = []
        /// The number of members up to which a node with a folder and a key joins an open channel by itself: 3.
        ///
        /// With 1 or less, it joins only the channels that it uses, and does not warn of one that was never copied.
        public var channelCopies: Int = 3
        /// The node's region; the replicas of the DHT and the vault are spread over the regions of the members.
        public var region: String = ""
        /// The file in which to record all inputs of the node; `nil`, the default, records nothing.
        ///
        /// `mesh replay` replays the node from this file; see ``Recorder``.
        public var recording: String?
        /// The maximum size of the recording: 256 MiB.
        public var recordingByteLimit = 256 << 20
        /// The most bytes that the DHT holds for one writer; `nil` for its default.
        package var dhtQuota: Int?
        package var restoredChannels: RestoredChannelsFile?
        /// The timeout of an operation: 10 s.
        public var operationTimeout: Interval = .seconds(10)
        /// The maximum number of concurrent operations: 8,192; further ones fail with ``MeshError/busy``.
        public var maxOperations = 8_192
        /// The maximum number of events buffered for a slow reader: 5,120; beyond it the oldest are dropped and
        /// counted.
        ///
        /// One repair of broadcasts can bring 4,096 at once.
        public var maxEvents = 5_120
        /// Diagnostic logging; off by default.
        public var logging: Logging?
        /// Limits the node's links, and has other nodes forward its frames; `nil`, the default, links every pair.
        ///
        /// It needs ``Mesh/init(_:over:)``.
        public var overlay: OverlaySettings?
        /// Links the node with browser tabs and other nodes by WebRTC; `nil`, the default, loads no library for it.
        ///
        /// It needs ``Mesh/init(_:over:)``.
        public var room: WebRTCRoom.Settings?
        /// Replaces Raft by Byzantine consensus; `nil`, the default, keeps Raft.
        ///
        /// It needs ``Mesh/init(_:over:)``, and turns the transport's introductions off.
        public var bft: BFTSettings?
        /// The node's problems; each ``Mesh`` puts its own registry into its copy of the configuration.
        package var problems: ProblemRegistry = ProblemRegistry()
        /// The admission of new data, which each ``Mesh`` replaces likewise.
        package var space: SpaceGate = SpaceGate(id: NodeID(1), folder: nil, segmentBytes: 0)
        /// Set by the initializer for TCP.
        var amnesiaGuard: AmnesiaHost.Slot?
        /// Each node replaces it by its own.
        package var standing: NodeStanding = NodeStanding()
        /// Set by that initializer too, if there is a ``room``.
        var roomHost: RoomHost?
        /// Set by that initializer too, for ``bft``.
        package var bftHost: BFTHost?

        /// Creates the default configuration, with Raft, failure detection, the gossip state and messaging.
        ///
        /// - Parameters:
        ///   - id: The node's own id.
        ///   - peers: The initial voters, including this node.
        ///   - folder: The folder for the durable state.
        public init(id: NodeID, peers: [NodeID], folder: String? = nil) {
            var node = MeshNode.Configuration(id: id, peers: peers)
            node.raft = Self.raft
            node.swim = Swim.Settings()
            node.gossip = Gossip.Settings()
            node.gossip?.keepsDeletions = true
            #if MUTANTS
            if RuntimeMutant.forgottenDeletionsReturn.isEnabled { node.gossip?.keepsDeletions = false }
            #endif
            // Without learned routes, a direct message that needs a relay is flooded and so is as fast as a broadcast.
            // A stale route would delay it until its timeout.
            node.broadcast = Broadcast.Settings(routeLimit: 0)
            node.broadcast?.repairs = true
            self.node = node
            self.folder = folder
        }

        /// The default Raft settings for real machines.
        ///
        /// Election timeouts are 500 ms to 1 s, so that a busy machine or a 200 ms sync does not depose a leader. A
        /// snapshot is taken after 64 MiB of commands, and the 10,000 entries before it are kept for slow followers.
        /// The largest chunk of a value, 1 MiB, fits in one message.
        public static var raft: Raft.Settings {
            var settings = Raft.Settings()
            settings.maxBytesPerAppend = KeyValueStore.valueByteLimit + 4 * KeyValueStore.keyByteLimit
            settings.electionTimeoutMin = .milliseconds(500)
            settings.electionTimeoutMax = .milliseconds(1_000)
            settings.heartbeatInterval = .milliseconds(100)
            settings.snapshotAfterBytes = 64 << 20
            settings.trailingEntries = 10_000
            settings.datesEntries = true
            return settings
        }

        /// Throws if the configuration is invalid.
        func check() throws(MeshError) {
            guard node.id.rawValue != 0 else { throw .configuration("node ids start at 1, not 0") }
            guard operationTimeout > .zero else { throw .configuration("set operationTimeout above zero") }
            guard maxOperations > 0 else { throw .configuration("set maxOperations to at least 1") }
            guard region.lowercased().utf8.count <= Regions.nameLimit else {
                throw .configuration("the region's name is too long")
            }
            guard maxEvents > 0 else { throw .configuration("set maxEvents to at least 1") }
            do throws(Channel.SettingsError) { try channels.check() } catch {
                throw .configuration("channels: \(error)")
            }
            if let error = overlay?.machineSettings.validationError { throw .configuration(error) }
            guard overlay == nil || amnesiaGuard != nil else {
                throw .configuration("an overlay needs the TCP transport; create the node with Mesh(_:over:)")
            }
            guard room == nil || roomHost != nil else {
                throw .configuration("a room needs the TCP transport; create the node with Mesh(_:over:)")
            }
            guard bft == nil || bftHost != nil else {
                throw .configuration("Byzantine consensus needs the TCP transport; create the node with Mesh(_:over:)")
            }
            if bft == nil, let folder, BFTFolder.exists(in: folder) {
                throw .configuration("\(folder): this node has run with Byzantine consensus, and cannot change to Raft")
            }
            if let problem = node.validationErrors.first { throw .configuration(problem.text) }
        }
    }
}
