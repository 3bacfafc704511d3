import MeshCore
import Scenarios

/// Freezes clients in mid-operation: at once if one is open, and otherwise at their next exchange with the node.
extension ProcessCluster {
    mutating func setClientPauses(_ pauses: [HostReport.ClientPause], at now: Instant) {
        guard pauses != clientPauses else { return }
        clientPauses = pauses
        for host in hosts.indices {
            guard let node = hosts[host].frozenFor, !pauses.contains(where: { $0.node == node }) else { continue }
            hosts[host].frozenFor = nil
            wake(host, after: now)
            driver?.resume(host - nodeCount, at: now)
            scheduleClient(host - nodeCount)
        }
        for route in history.openRoutes {
            if let node = route.node { freezeIfPaused(client: route.client, of: node) }
        }
    }

    mutating func freezeIfPaused(client: Int, of server: Int) {
        for pause in clientPauses where pause.node == hosts[server].node {
            guard client >= nodeCount, !hosts[client].launches.isEmpty else { return }
            effectiveLines.insertInOrder(pause.statement)
            hosts[client].frozenFor = pause.node
            driver?.freeze(client - nodeCount)
        }
    }
}
