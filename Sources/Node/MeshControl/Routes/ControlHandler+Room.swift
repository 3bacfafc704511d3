import Dispatch
import MeshCore
import MeshHTTP
import MeshWebRTC
import MeshRuntime

/// The routes of a node's room.
extension ControlHandler {
    static let roomRoutes: [Route] = [
        Route("GET /room") { handler, _ in handler.reply(HTTPResponse(try handler.mesh.room.status.json)) },
        Route("POST /room/invitations", options: ["role=", "seconds="], access: .owner) { handler, request in
            guard let role = WebRTCRoom.Role(rawValue: request.text("role") ?? "writer") else {
                throw RequestError("the role must be reader, writer or member")
            }
            let seconds = try request.number("seconds", in: 1...3_200_000_000) ?? (role == .member ? nil : 86_400)
            let link = try handler.mesh.room.invite(role, for: seconds.map { .seconds(Int64($0)) })
            handler.reply(HTTPResponse(["link": .text(link)]))
        },
        Route("POST /room/checks", access: .owner) { handler, _ in
            let host = try handler.mesh.room.configured
            var settings = try host.settings.connectionSettings()
            settings.servers = host.servers
            DispatchQueue(label: "mesh.checks").async { [settings] in
                handler.reply(HTTPResponse(["servers": .list(ServerCheck.run(settings).map(\.json))]))
            }
        },
        Route("POST /room/offers/KEY", access: .owner) { handler, request in
            guard let peer = try? Contact(String(decoding: request.path[2], as: UTF8.self)).key else {
                throw RequestError("write the peer's public key, which \"mesh keys FOLDER\" prints")
            }
            handler.respond { [room = handler.mesh.room] in
                try await nextSignal(to: peer, in: room) { try room.connect(to: peer) }
            }
        },
        Route("POST /room/signals", body: .upTo(128 << 10), access: .owner) { handler, request in
            let signal = try WebRTCRoom.Signal(String(decoding: request.body, as: UTF8.self))
            handler.respond { [room = handler.mesh.room] in
                if signal.kind == .offer {
                    return try await nextSignal(to: signal.sender, in: room) { try room.receive(signal) }
                }
                try room.receive(signal)
                return ["peer": .node(signal.sender.id), "signal": .null]
            }
        },
    ]

    /// Returns the description for a peer that `start` causes.
    private static func nextSignal(to peer: PublicKey, in room: WebRTCRoom, _ start: () throws -> Void) async throws
        -> JSON
    {
        let signals = try room.signals
        try start()
        let reader = Task { await signals.first { $0.recipient == peer && $0.kind != .candidate } }
        let timer = Task {
            try await Task.sleep(for: .seconds(15))
            reader.cancel()
        }
        defer { timer.cancel() }
        guard let signal = await reader.value else {
            let reason = try room.status.failures[peer.id] ?? "it was handled before, or crosses an offer of this node"
            throw RequestError(status: 409, "there is no signal for \(peer.id): \(reason)")
        }
        return ["peer": .node(peer.id), "signal": .text(signal.description)]
    }
}
