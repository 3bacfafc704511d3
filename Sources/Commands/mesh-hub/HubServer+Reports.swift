import MeshCore
import MeshCryptography
import MeshHub
import MeshSignalling

/// What the hub tells its operator. The names of fields and events are PeerPigeon's, where it has them.
extension HubServer {
    var health: JSON {
        [
            "status": "healthy", "timestamp": .text(System.timestamp), "uptime": .count(uptime - 1),
            "isHub": .flag(hub.settings.federationSecret != nil), "connections": .count(hub.connectionCount),
            "peers": .count(hub.localPeerCount), "hubs": .count(hub.federated.count),
            "networks": .count(hub.networkCount), "memory": ["rss": .count(System.residentBytes)],
        ]
    }

    var hubs: JSON {
        let hubs: [JSON] = hub.federated.map {
            ["peerId": JSON($0.id), "url": .utf8($0.name), "peers": .count($0.peerCount), "direct": .flag($0.isDirect)]
        }
        return ["timestamp": .text(System.timestamp), "totalHubs": .count(hubs.count), "hubs": .list(hubs)]
    }

    var statistics: JSON {
        let totals = hub.statistics
        var json = health
        json += [
            "peerId": JSON(hub.id), "maxConnections": .count(hub.settings.maxConnections),
            "federatedPeers": .count(hub.members.count), "totalConnections": .number(totals.connections),
            "messagesReceived": .number(totals.messagesReceived), "messagesSent": .number(totals.messagesSent),
            "bytesReceived": .number(totals.bytesReceived), "bytesSent": .number(totals.bytesSent),
            "introductions": .number(totals.introductions), "signals": .number(totals.signals),
            "undeliverable": .number(totals.undeliverable), "refusals": .number(totals.refusals),
        ]
        return json
    }

    var peers: JSON {
        let peers: [JSON] = hub.members.map {
            [
                "peerId": JSON($0.address), "networkName": .utf8($0.network), "hub": JSON($0.hub),
                "client": $0.key == nil ? "peerpigeon" : "mesh",
            ]
        }
        return ["timestamp": .text(System.timestamp), "peers": .list(peers)]
    }

    /// Prints every event with `--events`, and otherwise only those of the federation.
    func report(_ event: Hub.Event) {
        guard !options.printsEvents else { return Console.print(event: Self.json(event)) }
        switch event {
        case .hubConnected(let hub): Console.print("hub \(hub) is connected")
        case .hubDisconnected(let hub, let reason): Console.print("hub \(hub) is disconnected: \(reason)")
        case .hubUnreachable(let url, let reason): Console.warn("warning: cannot federate with \(url): \(reason)")
        case .peerConnected, .peerAnnounced, .peerGoodbye, .peerDisconnected, .refused: return
        }
    }

    private static func json(_ event: Hub.Event) -> JSON {
        switch event {
        case .peerConnected(let peer, let total):
            ["event": "peerConnected", "peerId": JSON(peer), "totalConnections": .count(total)]
        case .peerAnnounced(let peer, let network):
            ["event": "peerAnnounced", "peerId": JSON(peer), "networkName": .utf8(network)]
        case .peerGoodbye(let peer): ["event": "peerGoodbye", "peerId": JSON(peer)]
        case .peerDisconnected(let peer, let reason, let total):
            [
                "event": "peerDisconnected", "peerId": JSON(peer), "reason": .utf8(reason),
                "totalConnections": .count(total),
            ]
        case .hubConnected(let hub): ["event": "hubConnected", "peerId": JSON(hub)]
        case .hubDisconnected(let hub, let reason):
            ["event": "hubDisconnected", "peerId": JSON(hub), "reason": .utf8(reason)]
        case .hubUnreachable(let url, let reason): ["event": "error", "url": .utf8(url), "reason": .utf8(reason)]
        case .refused(let peer, let reason):
            ["event": "error", "peerId": peer.map { JSON($0) } ?? .null, "reason": .utf8(reason)]
        }
    }
}
