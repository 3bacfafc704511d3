import MeshRuntime
import SimulationCommands

/// The settings that link a node with browser tabs, and with other nodes, by WebRTC.
struct RoomOptions: Sendable {
    private var values: WebRTCRoom.Settings = WebRTCRoom.Settings(link: "")
    /// The first of the other settings that was given, which is of no use without a room.
    private var dependent: String?

    static let definitions: [NodeSetting] = [
        NodeSetting(
            name: "room", value: "LINK",
            summary: "enter the WebRTC room of a link from \"mesh hub\" or \"mesh invite\" (default: no WebRTC)",
            apply: { settings, text in
                guard !text.isEmpty else { throw UsageError("the room needs a link") }
                settings.room.values.link = text
            }),
        setting(
            "ice-servers", "URL,...",
            "stun:HOST:PORT or turn:USER:PASSWORD@HOST:PORT[?transport=tcp] (default: only the hub's)"
        ) { $0.iceServers = $1.split(separator: ",").map(String.init) },
        setting("webrtc-addresses", "IP,...", "the local addresses for WebRTC (default: all but loopback)") {
            $0.addresses = $1.split(separator: ",").map(String.init)
        },
        setting("webrtc-ports", "FIRST-LAST", "the UDP ports for WebRTC, one for each link (default: any)") {
            let ends = $1.split(separator: "-", omittingEmptySubsequences: false).map { UInt16($0) }
            guard ends.count == 2, let first = ends[0], let last = ends[1], first > 0, first <= last else {
                throw UsageError("write the ports as FIRST-LAST, such as 50000-50099")
            }
            $0.ports = first...last
        },
        setting("signalling", "hub|manual", "who carries offers: the hub, or you by \"mesh signal\" (default: hub)") {
            guard ["hub", "manual"].contains($1) else { throw UsageError("signalling must be hub or manual") }
            $0.signalling = $1 == "hub" ? .hub : .manual(trickles: false)
        },
        setting("hub-authority", "FILE", "PEM certificates to trust for a wss: hub (default: only the system's)") {
            $0.hubAuthorityFile = $1
        },
    ]

    private static func setting(
        _ name: String, _ value: String, _ summary: String,
        _ apply: @escaping @Sendable (inout WebRTCRoom.Settings, String) throws -> Void
    ) -> NodeSetting {
        NodeSetting(name: name, value: value, summary: summary) { settings, text in
            try apply(&settings.room.values, text)
            settings.room.dependent = settings.room.dependent ?? name
        }
    }

    var settings: WebRTCRoom.Settings? { values.link.isEmpty ? nil : values }

    func check() throws {
        guard let dependent, settings == nil else { return }
        throw UsageError("\(dependent) needs the setting \"room\"", hint: "\"mesh hub\" prints a link for it")
    }
}
