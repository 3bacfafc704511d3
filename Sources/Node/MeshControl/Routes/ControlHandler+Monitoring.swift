import MeshCore
import MeshRuntime

/// The routes for probes, status and metrics.
extension ControlHandler {
    static let monitoringRoutes: [Route] = [
        Route("GET /live", access: .probe) { handler, _ in
            handler.inspect { _ in HTTPResponse(["live": .flag(true)]) }
        },
        Route("GET /health", access: .probe) { handler, _ in handler.health() },
        Route("GET /metrics", access: .metrics) { handler, _ in handler.metrics() },
        Route("GET /status", access: .monitor) { handler, _ in handler.status(recounts: false) },
        Route("GET /status?recount") { handler, _ in handler.status(recounts: true) },
    ]

    private func status(recounts: Bool) {
        respond { [build, mesh] in
            // The count may wait, and must not make the rest out of date.
            let copies = try await mesh.copiesJSON(recounts: recounts)
            let status = try await mesh.status
            var json = status.json(
                uptime: status.uptime, build: build, channels: mesh.channels.usage,
                diskBytes: mesh.resourceUsage.diskBytes)
            json.add("copies", copies)
            return json
        }
    }

    /// Reports whether the node can do all of its job, so that load balancers avoid it otherwise.
    private func health() {
        respondWith { [mesh] in
            let inspection = try await mesh.inspectWhenRefilled { $0 }
            let members = inspection.members
            let health: JSON = [
                "ready": .flag(inspection.isHealthy), "leader": .node(inspection.leader),
                "paused": .flag(inspection.isPaused), "problems": .list(inspection.problems.map(\.json)),
                "members": .count(members.count), "membersAlive": .count(members.count { $0.status == .alive }),
            ]
            return HTTPResponse(health, status: inspection.isHealthy ? 200 : 503)
        }
    }

    private func metrics() {
        respondWith { [build, mesh] in
            let (lostEvents, diskBytes) = (mesh.lostEventCount, mesh.resourceUsage.diskBytes)
            let text = try await mesh.inspectWhenRefilled {
                PrometheusText(
                    $0, lostEvents: lostEvents, channels: mesh.channels.usage, messages: mesh.services.messageCounts,
                    build: build, diskBytes: diskBytes, disk: mesh.configuration.space.measure()
                ).text
            }
            return HTTPResponse(bytes: Array(text.utf8), contentType: PrometheusText.contentType)
        }
    }
}
