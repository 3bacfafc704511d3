import MeshCore

/// The routes for probes, status and metrics.
extension ControlHandler {
    static let monitoringRoutes: [Route] = [
        Route("GET /live", access: .probe) { handler, _ in
            handler.inspect { _ in HTTPResponse(["live": .flag(true)]) }
        },
        Route("GET /health", access: .probe) { handler, _ in handler.health() },
        Route("GET /metrics", access: .metrics) { handler, _ in handler.metrics() },
        Route("GET /status", access: .monitor) { handler, _ in handler.status() },
    ]

    private func status() {
        inspect { [build, mesh] in
            HTTPResponse(Mesh.Status($0).json(uptime: $0.uptime, build: build, channels: mesh.channels.usage))
        }
    }

    /// Reports the node as healthy if it is running and knows a leader, so that load balancers avoid other nodes.
    private func health() {
        inspect { inspection in
            let leader = inspection.node.raft?.leader
            let isReady = inspection.node.raft == nil || leader != nil
            return HTTPResponse(["ready": .flag(isReady), "leader": .node(leader)], status: isReady ? 200 : 503)
        }
    }

    private func metrics() {
        let lostEvents = mesh.lostEventCount
        inspect { [build, mesh] inspection in
            let metrics = PrometheusText(
                inspection, lostEvents: lostEvents, channels: mesh.channels.usage, build: build)
            return HTTPResponse(bytes: Array(metrics.text.utf8), contentType: PrometheusText.contentType)
        }
    }
}
