import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh dht`: uses the distributed hash table through a running node.
enum DHTSubcommand {
    static let definition = Subcommand(
        name: "dht",
        group: .data,
        summary: "put, get, delete and watch values in the distributed hash table, or query all nodes",
        operands: "put|get|delete|watch|query FOLDER KEY [VALUE]",
        options: [
            Option(name: "--file", value: "PATH", summary: "put, query: read the value from this file"),
            Option(name: "--ttl", value: "D", summary: "put: the value's time to live (default: unlimited)"),
            Option(name: "--life", value: "D", summary: "put: the same as --ttl"),
            Option(name: "--replicas", value: "N", summary: "put: the number of copies, from 1 to 16 (default: 8)"),
            Option(
                name: "--if-sequence", value: "N",
                summary: "put, delete: only if the value has this sequence number; 0 if there must be none"),
            Option(
                name: "--immutable", value: nil,
                summary: "the key is the value's SHA-256; put takes no KEY and prints it"),
            Option(name: "--owned", value: nil, summary: "the key belongs to this node, and no other may write it"),
            Option(
                name: "--owner", value: "KEY", summary: "get, watch: the key belongs to the node with this public key"),
            Option(name: "--stale", value: nil, summary: "get: return the first copy, which may be out of date"),
            Option(name: "--timeout", value: "D", summary: "how long to wait for other nodes (default: 5s)"),
            Option(name: "--json", value: nil, summary: "print JSON, with the sequence number of a value"),
            StoredValue.raw,
        ],
        details: """
            A value lives on the nodes whose ids are closest to its key. When put or delete returns, a majority of
            them have it on disk. Any member may write a key, unless it is --owned or --immutable. If VALUE is omitted
            or is -, put reads it from standard input byte for byte. Keys can be up to 1 KiB, and values up to 256 KiB.
            get writes the exact bytes to a file or pipe, and a line of text to a terminal. watch prints one JSON object
            per line: the current value, then its changes, until you press Ctrl-C or the node stops.
            "query FOLDER [TOPIC [VALUE]]" asks every node, and names those that did not answer. Every node answers
            the default topic, stats; Swift programs can serve others.
            """,
        exitStatuses: [
            .success: "the request succeeded, or the watched node was stopped",
            .failure: "the key does not exist, its sequence number differs, or a node did not answer the query",
            .usage:
                "invalid arguments, a timeout, or another failure; the message says whether a write may take effect",
            .interrupted: "stopped by Ctrl-C",
        ],
        examples: [
            ("mesh dht put a greeting hello", "through the node in folder a"),
            ("mesh dht get b greeting", "through any other node"),
            ("mesh dht put c greeting bye --if-sequence 1", "compare-and-swap"),
            ("mesh dht put a --immutable --file logo.png", "prints the hash by which to get it"),
            ("mesh dht query a", "what each node stores"),
        ],
        operandKind: .wordAndFiles(DHTRequest.Action.allCases.map(\.rawValue)),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let request = try DHTRequest(arguments)
        var client = try await NodeFolder(request.folder).connect()
        if request.action == .watch {
            try client.streamLines(request.path) { line in
                Terminal.print(String(decoding: line, as: UTF8.self))
                return true
            }
            return .success
        }
        let body = try request.readBody()
        if let timeout = request.timeout {
            client = try ControlClient(folder: request.folder, timeout: timeout * 2 + .seconds(30))
        }
        let response = try client.request(request.method, request.path, body)
        switch response.status {
        case 200: return try show(response, of: request, arguments)
        case 404, 409:
            Terminal.error("mesh: \(ControlClient.reason(response))")
            return response.status == 404 || (try? JSON(parsing: response.body))?["sequence"] != nil ? .failure : .usage
        case _: throw UsageError(ControlClient.reason(response))
        }
    }

    private static func show(
        _ response: ControlClient.Response, of request: DHTRequest, _ arguments: Arguments
    ) throws -> ExitStatus {
        let isJSON = arguments.has("--json")
        if request.action == .get, !isJSON { return try StoredValue.show(response, arguments) }
        let json = try JSON(parsing: response.body)
        if isJSON {
            Terminal.print(String(decoding: response.body.dropLast(), as: UTF8.self))
        } else if request.action == .query {
            showAnswers(json)
        } else if arguments.has("--immutable") {
            Terminal.print(json["key"]?.string ?? "")
        }
        let silent = (json["silent"]?.array ?? []).compactMap(\.string)
        guard !silent.isEmpty else { return .success }
        Terminal.error("mesh: no answer from \(silent.joined(separator: ", "))")
        return .failure
    }

    private static func showAnswers(_ json: JSON) {
        if case .object(let answers)? = json["answers"] {
            for (node, answer) in answers { Terminal.print("\(node)  \(Bytes(ChannelSubcommand.bytes(answer)))") }
        }
        for node in (json["declined"]?.array ?? []).compactMap(\.string) { Terminal.print("\(node)  (declined)") }
    }
}
