import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh channel status`: the health of channels, and the sync state of a channel or a stream.
extension ChannelSubcommand {
    @Sendable static func status(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        guard request.names.count < 2 else {
            let state = try JSON(parsing: client.expect("GET", request.stream + "?sync"))
            Terminal.print(request.isJSON ? "\(state)" : summary(ofSync: state, "entries"))
            return .success
        }
        var health = try JSON(parsing: client.expect("GET", request.channel + "?health"))
        let channels = health.array ?? [health]
        let isHealthy = channels.allSatisfy { $0["problem"]?.string == nil }
        var lines = channels.map(summary)
        if !request.names.isEmpty, isHealthy, health["role"]?.string != "outsider" {
            let state = try JSON(parsing: client.expect("GET", request.channel + "?sync"))
            health.add("sync", state)
            lines.append(summary(ofSync: state, "operations"))
        }
        for line in request.isJSON ? ["\(health)"] : lines { Terminal.print(line) }
        return isHealthy && channels.allSatisfy { ($0["warnings"]?.array ?? []).isEmpty } ? .success : .failure
    }

    private static func summary(_ channel: JSON) -> String {
        func number(_ name: String) -> Int { channel[name]?.int ?? 0 }
        let closed = ClosedChannelName(qualified: Bytes(bytes(channel["name"])))
        let name = closed.map { "\($0.shortName) (closed, creator \($0.creator.id))" } ?? line(channel["name"])
        guard channel["problem"]?.string == nil else {
            return "\(name)  \(line(channel["condition"])): \(line(channel["problem"]))"
        }
        var parts = [
            "\(name)  \(number("entries")) entries in \(number("streams")) streams",
            "\(number("bytes")) bytes", "\(number("here")) members online",
        ]
        if closed != nil { parts.append("this node's role: \(line(channel["role"]))") }
        if let author = channel["checkpointAuthor"]?.string {
            parts.append(
                number("checkpoint") > 0 ? "checkpoint \(number("checkpoint"))" : "no checkpoint of \(author) yet")
        }
        if channel["paused"]?.bool == true { parts.append("paused") }
        if number("waiting") > 0 { parts.append("\(number("waiting")) edits await dependencies") }
        let equivocators = channel["forkers"]?.strings ?? []
        if !equivocators.isEmpty { parts.append("equivocated: \(equivocators.joined(separator: ", "))") }
        if channel["unproven"]?.bool == true {
            parts.append("unverifiable snapshot: copy its folder in log/channels to a new node")
        }
        if number("refused") > 0 {
            parts.append("\(number("refused")) snapshots rejected: a peer is Byzantine or its snapshot is unverifiable")
        }
        if channel["damagedFiles"]?.string != nil {
            parts.append("damaged files were moved to \(line(channel["damagedFiles"]))")
        }
        let warnings = (channel["warnings"]?.array ?? []).map { "\n  warning: \(line($0))" }
        return parts.joined(separator: ", ") + warnings.joined()
    }

    private static func summary(ofSync state: JSON, _ unit: String) -> String {
        let members = state["members"]?.array ?? []
        let pending = members.isEmpty ? "no other member" : "\(line(state["pending"])) not acknowledged by all members"
        let lines = members.map { member in
            "  \(line(member["node"]))  \(member["online"]?.bool == true ? "online" : "offline"), "
                + "\(line(member["pending"])) not acknowledged, vector clock \(clock(member["vectorClock"]))"
        }
        let first = "\(line(state["count"])) \(unit), \(pending), vector clock \(clock(state["vectorClock"]))"
        return ([first] + lines).joined(separator: "\n")
    }
}
