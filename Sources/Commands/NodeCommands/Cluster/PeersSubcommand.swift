import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh peers`: shows, closes and restores the connections of a node.
enum PeersSubcommand {
    static let definition = Subcommand(
        name: "peers",
        group: .cluster,
        summary: "show or change the connections of a running node",
        operands: "FOLDER",
        options: [
            Option(name: "--json", value: nil, summary: "print one JSON object"),
            Option(name: "--disconnect", value: "NODE", summary: "close the link to NODE, and refuse new ones"),
            Option(name: "--connect", value: "NODE", summary: "undo --disconnect"),
            Option(name: "--max-peers", value: "N", summary: "change the maximum number of links in an overlay"),
            Option(name: "--min-peers", value: "N", summary: "change the minimum number of links in an overlay"),
        ],
        details: """
            A connection is "connected", "connecting", "failed" (the node keeps trying), "idle" (it does not dial
            this peer) or "suspended". Nodes that discovery has found but that are not trusted follow the table.
            NODE is an id or a folder. A disconnected peer stays a member, and a restart connects it again; to add or
            exclude a node, use "mesh keys".
            In an overlay, "link" says what each link is for, and idle peers are reached through the links. Changed
            limits last until the node stops.
            """,
        exitStatuses: [
            .success: "the peers were listed, or the connection was changed",
            .usage: "invalid arguments, the node is not running, or the request failed",
        ],
        examples: [("mesh peers a", "states and latencies"), ("mesh peers a --disconnect b", "until --connect b")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let folder = try NodeFolder(onlyOperandOf: arguments, command: "peers")
        var changes = try ["disconnect", "connect"].compactMap { action in
            try arguments.value("--\(action)").map { "/peers/\(try NodeID(operand: $0))?\(action)" }
        }
        guard changes.count < 2 else { throw UsageError("give --disconnect or --connect, not both") }
        let limits = try ["min", "max"].compactMap { name in
            try arguments.value("--\(name)-peers").map { text in
                "\(name)=\(try OptionValueParser.count(text, of: "--\(name)-peers", minimum: 0))"
            }
        }
        if !limits.isEmpty { changes.append("/peers?" + limits.joined(separator: "&")) }
        guard changes.count < 2 else { throw UsageError("change either a connection or the limits, not both") }
        var client = try await folder.connect()
        let answer = try JSON(parsing: try client.expect(changes.isEmpty ? "GET" : "POST", changes.first ?? "/peers"))
        if arguments.has("--json") {
            Terminal.print("\(answer)")
        } else if changes.isEmpty {
            show(answer)
        } else if let overlay = answer["overlay"] {
            Terminal.print(summary(of: overlay))
        }
        return .success
    }

    private static func show(_ answer: JSON) {
        let peers = answer["peers"]?.array ?? []
        var columns = [
            "id", "connection", "status", "latency", "lastSeen", "lastSync", "failures", "region", "address",
        ]
        if peers.contains(where: { $0["heartbeat"]?.isNull == false }) { columns.insert("heartbeat", at: 3) }
        var roles: [String: String] = [:]
        for link in answer["overlay"]?["links"]?.array ?? [] {
            roles[StatusTable.cell(link["peer"])] = link["role"]?.string
        }
        if answer["overlay"] != nil { columns.insert("link", at: 2) }
        func row(_ peer: JSON) -> [String] {
            columns.map { $0 == "link" ? roles[StatusTable.cell(peer["id"])] ?? "-" : cell($0, of: peer) }
        }
        let titles = ["id": "node", "lastSeen": "seen", "lastSync": "synced"]
        if peers.isEmpty {
            Terminal.print("this node has no peers")
        } else {
            TextPrinter.table(columns.map { titles[$0] ?? $0 }, peers.map(row))
        }
        if let overlay = answer["overlay"] { Terminal.print(summary(of: overlay)) }
        for peer in peers where peer["connection"]?.string != "suspended" {
            guard let reason = peer["lastFailure"], !reason.isNull else { continue }
            Terminal.print("\(StatusTable.cell(peer["id"])): \(reason.displayText)")
        }
        for node in answer["found"]?.array ?? [] where node["trusted"]?.bool == false {
            Terminal.print("found, not trusted: \(StatusTable.cell(node["contact"]))")
        }
    }

    private static func summary(of overlay: JSON) -> String {
        func number(_ name: String) -> String { StatusTable.cell(overlay[name]) }
        let count = overlay["links"]?.array?.count ?? 0
        return "overlay: \(count) links (\(number("minPeers")) to \(number("maxPeers"))), "
            + "\(number("discovered")) discovered, \(number("evictions")) evicted, "
            + "\(number("forwarded")) packets forwarded"
    }

    private static func cell(_ name: String, of peer: JSON) -> String {
        switch name {
        case "latency": return peer[name]?.literal.map { "\($0)ms" } ?? "-"
        case "lastSeen", "lastSync":
            let now = Int(SystemClock.now.wall.nanoseconds / 1_000_000)
            return peer[name]?.int.map { StatusTable.duration(max(0, now - $0) / 1_000) + " ago" } ?? "-"
        case _: return StatusTable.cell(peer[name])
        }
    }
}
