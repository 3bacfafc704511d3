import MeshCore
import MeshOverlay

extension Mesh {
    /// Creates a node that communicates over TCP, with a loop that is specialised for that transport.
    package convenience init(
        _ configuration: Configuration, delegate: any NodeDelegate, over transport: TCPTransport.Configuration
    ) {
        var guarded = configuration
        let slot = AmnesiaHost.Slot()
        guarded.amnesiaGuard = slot
        let standing: NodeStanding = NodeStanding()
        standing.sign(as: transport.identity)
        guarded.bftHost = configuration.bft.map { BFTHost($0, id: configuration.node.id) }
        if configuration.bft != nil { (guarded.node.raft, guarded.node.distrustsPeers) = (nil, true) }
        let room = configuration.room.map { RoomHost($0, transport.identity) }
        guarded.roomHost = room
        if room != nil {
            // The tabs of a small room forward nothing, because each author reaches all the others.
            guarded.channels.fanout = max(configuration.channels.fanout, RoomHost.fanout)
            guarded.node.gossip?.fanout = max(configuration.node.gossip?.fanout ?? 0, RoomHost.fanout)
        }
        let timeToLive = (configuration.node.broadcast ?? Broadcast.Settings()).timeToLive
        if configuration.overlay != nil {
            guarded.node.broadcast?.timeToLive = max(timeToLive, Overlay.Settings.broadcastTimeToLive)
        }
        self.init(guarded, delegate: delegate, standing: standing) { () throws(MeshError) in
            guard transport.identity.publicKey.id == configuration.node.id else {
                throw .configuration("the id of the node must match its key: \(transport.identity.publicKey.id)")
            }
            var transport = transport
            transport.room = room
            transport.overlay = configuration.overlay.map { .init(settings: $0, plainTimeToLive: timeToLive) }
            if let bft = configuration.bft {
                try bft.check(configuration, transport)
                transport.isOpen = false
            }
            if let folder = configuration.folder { try Self.recordStart(in: folder, configuration, &transport) }
            var links = try Self.listen(transport)
            links.standing = standing
            standing.beginComparingClocks()
            if let history = transport.history, let raft = configuration.node.raft {
                history.watch(raft, transport, trusted: links.trust.contacts)
                slot.value = history
            }
            return links
        }
        channels.backups.transport = transport
    }

    /// Records a start in the locked log folder, and whether it is the first; any other must not trust an empty log.
    private static func recordStart(
        in folder: String, _ configuration: Configuration, _ transport: inout TCPTransport.Configuration
    ) throws(MeshError) {
        let markers = StartMarkers(besideLog: folder)
        let isFirst = transport.presumesFirstStart || markers?.isNew == true
        let own = transport.identity.publicKey
        if let bft = configuration.bft {
            // Without a history, no peer can stop this node by calling it a copy.
            try BFTFolder.prepare(in: folder, bft, configuration.storage, as: own, isFirst: isFirst)
        } else {
            transport.history = try AmnesiaHost(startingIn: folder, as: own.id, isFirst: isFirst)
        }
        do { try markers?.noteStart() } catch { throw .storage(error) }
    }

    private static func listen(_ transport: TCPTransport.Configuration) throws(MeshError) -> TCPTransport {
        do { return try TCPTransport(transport) } catch { throw .transport(error) }
    }
}
