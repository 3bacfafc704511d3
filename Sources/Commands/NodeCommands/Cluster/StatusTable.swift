import Dispatch
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands
import Synchronization

/// The table of `mesh status`, with a row for every node, including stopped and unresponsive ones.
struct StatusTable {
    /// The result of querying a node.
    private enum Response: Sendable {
        case status([UInt8])
        /// No process is running in the folder.
        case stopped
        /// The process does not respond.
        case unresponsive
        /// This user may not open the node's socket.
        case forbidden
    }

    /// What a cluster may be able to lose of a node, from most to least.
    private enum Part: String, CaseIterable {
        case node, disk

        func isSafe(in copies: JSON?) -> Bool { copies?[self == .node ? "safeToRemove" : "safeToWipe"]?.bool == true }
    }

    /// How long to wait for the nodes, which are queried concurrently.
    private static let timeout = Interval.seconds(2)

    static func show(_ arguments: Arguments) async throws -> ExitStatus {
        let folders = arguments.operands.isEmpty ? NodeFolder.allBelow() : arguments.operands.map { NodeFolder($0) }
        guard !folders.isEmpty else {
            throw UsageError("there is no node here or below", hint: "write \"mesh status a\" for the node in folder a")
        }
        let ids = try folders.map { try $0.publicKey().id }
        let part = try arguments.value("--can-lose").map { word in
            guard let part = Part(rawValue: word) else { throw UsageError("--can-lose needs \"node\" or \"disk\"") }
            return part
        }
        while true {
            let status = try printOnce(folders, ids, isJSON: arguments.has("--json"), checking: part)
            guard arguments.has("--watch") else { return status }
            try await Task.sleep(for: .seconds(1))
        }
    }

    private static func printOnce(
        _ folders: [NodeFolder], _ ids: [NodeID], isJSON: Bool, checking part: Part?
    ) throws -> ExitStatus {
        var names: [String: String] = [:]
        for (folder, id) in zip(folders, ids) { names["\(id)"] = folder.path }
        var rows: [[String]] = []
        var problems: [String] = []
        var worst = ExitStatus.success
        for (index, answer) in responses(of: folders, recounts: part != nil).enumerated() {
            let (folder, id) = (folders[index].path, "\(ids[index])")
            switch answer {
            case .status(let body):
                guard let status = try? JSON(parsing: body), case .object = status else {
                    throw UsageError("\(folder): the node answered with invalid JSON")
                }
                if status["leader"]?.isNull == true || status["healthy"]?.bool == false { worst = .failure }
                problems += (status["problems"]?.array ?? []).map {
                    "\(folder): \(cell($0["severity"])): \(Mesh.Problem.escaped($0["text"]?.string ?? ""))"
                }
                if let part, !part.isSafe(in: status["copies"]) {
                    worst = .failure
                    let reasons = status["copies"]?["reasons"]?.strings ?? ["its release does not count copies"]
                    problems += reasons.map { "\(folder): still needed: \(Mesh.Problem.escaped($0))" }
                }
                if isJSON {
                    Terminal.write(Data(body), to: .standardOutput)
                } else if (status["format"]?.int ?? 1) > Mesh.Status.format {
                    rows.append([folder, id, "newer mesh"] + [String](repeating: "-", count: headers.count - 3))
                } else {
                    rows.append(row(folder, status, names))
                }
            case .forbidden:
                throw UsageError("\(folder): permission denied", hint: "run the command as the owner of the folder")
            case .stopped, .unresponsive:
                worst = .failure
                let state = if case .unresponsive = answer { "silent" } else { "stopped" }
                if isJSON {
                    let object: JSON = [
                        "id": .text(id), "folder": .text(folder), "role": .text(state), "leader": .null,
                    ]
                    Terminal.print("\(object)")
                } else {
                    rows.append([folder, id, state] + [String](repeating: "-", count: headers.count - 3))
                }
            }
        }
        guard !isJSON else { return worst }
        TextPrinter.table(headers, rows)
        for problem in problems { Terminal.print(problem) }
        return worst
    }

    private static let headers = [
        "folder", "node", "role", "votes", "leader", "term", "committed", "alive", "links", "keys", "up", "region",
        "address", "build", "can lose",
    ]

    private static func row(_ name: String, _ status: JSON, _ names: [String: String]) -> [String] {
        let (id, leader) = (cell(status["id"]), cell(status["leader"]))
        let members = status["members"]?.array ?? []
        let alive = members.count { $0["status"]?.string == "alive" }
        let keys = ["store", "state"].map { status["keys"]?[$0]?.literal ?? "0" }
        let votes = status["voters"]?.strings.contains(id) == true
        let member = members.first { $0["id"]?.string == id }
        let isCounted = status["copies"]?["counted"]?.bool == true
        let role = status["lifecycle"]?.string == "paused" ? "paused" : cell(status["role"])
        return [
            name, id, role, votes ? "yes" : "no", names[leader] ?? leader, cell(status["term"]),
            cell(status["committed"]), "\(alive) of \(members.count)", "\(status["peers"]?.array?.count ?? 0)",
            keys.joined(separator: " + "), status["uptime"]?.int.map { duration($0) } ?? "-",
            cell(member?["region"]), cell(member?["address"]),
            status["build"]?.string?.split(separator: " ").last.map(String.init) ?? "-",
            isCounted ? Part.allCases.first { $0.isSafe(in: status["copies"]) }?.rawValue ?? "no" : "-",
        ]
    }

    /// A value as the text of a cell.
    static func cell(_ value: JSON?) -> String {
        guard let value, !value.isNull, value.string != "" else { return "-" }
        return value.displayText
    }

    /// Formats a duration with two units, such as `3h 20m`.
    static func duration(_ seconds: Int) -> String {
        switch seconds {
        case ..<60: "\(seconds)s"
        case ..<3_600: "\(seconds / 60)m \(seconds % 60)s"
        case ..<86_400: "\(seconds / 3_600)h \(seconds / 60 % 60)m"
        case _: "\(seconds / 86_400)d \(seconds / 3_600 % 24)h"
        }
    }

    /// Queries all nodes concurrently, one thread each, because a frozen node blocks for the whole timeout.
    private static func responses(of folders: [NodeFolder], recounts: Bool) -> [Response] {
        let responses = Mutex([Response](repeating: .unresponsive, count: folders.count))
        let group = DispatchGroup()
        for (index, folder) in folders.enumerated() {
            DispatchQueue(label: "mesh.status.\(index)").async(group: group) {
                let answer = query(folder, recounts: recounts)
                responses.withLock { $0[index] = answer }
            }
        }
        group.wait()
        return responses.withLock { $0 }
    }

    private static func query(_ folder: NodeFolder, recounts: Bool) -> Response {
        let end = ContinuousClock.now + .seconds(1)
        while true {
            do {
                var client = try ControlClient(folder: folder.path, timeout: timeout)
                let status = try client.request("GET", "/status").body
                guard recounts, (try? JSON(parsing: status))?["copies"] != nil else { return .status(status) }
                var patient = try ControlClient(folder: folder.path)
                return .status(try patient.request("GET", "/status?recount").body)
            } catch {
                if case FileError.permission = error { return .forbidden }
                guard case FileError.missing = error else { return .unresponsive }
                // A node that has just started may not have created its socket yet.
                guard ContinuousClock.now < end else { return .stopped }
                usleep(50_000)
            }
        }
    }
}
