import MeshControl
import MeshCore
import MeshRuntime
import MeshServices
import MeshVault
import SimulationCommands

/// The operands and options of `mesh vault`, as requests to a node.
struct VaultRequest {
    /// The node has answered that there is no such object.
    struct NotFound: Error {
        let message: String
    }

    let arguments: Arguments
    /// The parts of the query that the options stand for.
    private let options: [String]

    init(_ arguments: Arguments) throws {
        self.arguments = arguments
        let others: [OperationParameter] =
            [OperationParameter("prefix", .word)] + ["names", "overwrite", "all"].map { OperationParameter($0, .flag) }
        options = try arguments.query(of: Vault.Call.put.parameters + others)
        guard arguments.operands.count < 3 || !arguments.operands[2].isEmpty else {
            throw UsageError("the operand after the folder must not be empty")
        }
        let action: String = arguments.operands[0]
        if ["delete", "watch"].contains(action),
            ["--prefix", "--all"].count(where: arguments.has) + (arguments.operands.count > 2 ? 1 : 0) != 1
        {
            throw UsageError(
                "\"mesh vault \(action)\" needs either NAME or --prefix\(action == "delete" ? ", or --all" : "")")
        }
        guard !arguments.has("--all") || !arguments.has("--owner") && !arguments.has("--document") else {
            throw UsageError(
                "--all deletes the node's own objects and documents, and takes neither --owner nor --document")
        }
        guard !arguments.has("--document") || !arguments.has("--force") else {
            throw UsageError("--force does not apply to documents")
        }
        guard !arguments.has("--document") || !arguments.has("--prefix") else {
            throw UsageError("--prefix does not apply to documents")
        }
    }

    /// The operand after the folder.
    var name: String { arguments.operands[2] }
    var isJSON: Bool { arguments.has("--json") }
    var key: PublicKey { get throws { try ChannelResolver.key(arguments.operands[3]) } }

    /// The last operand, or else standard input.
    var value: [UInt8] { get throws { try StoredValue.value(arguments.operands.dropFirst(3).first) } }

    /// Returns the target for the named object, or for the document of that name.
    func target(isDocument: Bool = false, _ parameters: [String] = []) -> String {
        ControlClient.path(isDocument ? "documents" : "vault", Bytes(name)) + query(parameters)
    }

    /// Returns a query with some parameters and those that the options stand for.
    func query(_ parameters: [String]) -> String {
        let all: [String] = parameters + options
        return all.isEmpty ? "" : "?" + all.joined(separator: "&")
    }

    static func parameter(metadata: JSON) -> String { "metadata=" + ControlClient.encoded(Bytes("\(metadata)")) }

    /// Sends a request and returns its answer, which `--json` also prints.
    @discardableResult
    func send(_ method: String, _ target: String, _ body: [UInt8] = [], _ client: inout ControlClient) throws -> JSON {
        let body = try checked(client.request(method, target, body))
        if isJSON { Terminal.writeExactly(body) }
        return try JSON(parsing: body)
    }

    /// Returns the body of a successful response, and otherwise throws with advice.
    func checked(_ response: ControlClient.Response) throws -> [UInt8] {
        guard response.status != 200 else { return response.body }
        let message = ControlClient.reason(response)
        switch (try? JSON(parsing: response.body))?["reason"]?.string.flatMap(VaultError.Reason.init) {
        case .notFound where response.status == 404:
            let takesOwner = ["get", "info", "delete", "read", "append"].contains(arguments.operands[0])
            var hint = !arguments.has("--owner") && takesOwner ? "; another node's needs --owner" : ""
            if arguments.operands[0] == "delete", !arguments.has("--owner") {
                hint = arguments.has("--document") ? "" : hint + ", and a document needs --document"
            }
            if ["grant", "revoke"].contains(arguments.operands[0]), !arguments.has("--document") {
                hint = "; a document needs --document"
            }
            throw NotFound(message: message + hint)
        case .unconfirmed:
            let isDocument =
                arguments.has("--document") || ["create", "append", "read"].contains(arguments.operands[0])
            throw UsageError(
                message,
                hint: "start the missing nodes, or \"mesh remove\" those that are gone for good"
                    + (isDocument || arguments.has("--force")
                        ? "" : "; if no node's disk was emptied or set back, --force is safe"))
        case .unavailable where arguments.value("--space") == "frozen" && arguments.operands[0] == "put":
            throw UsageError(message, hint: "a frozen object can be written only while all its replicas are up")
        case _: throw UsageError(message)
        }
    }

    /// Warns if an answer may be out of date.
    func warnIfUnconfirmed(_ answer: JSON) {
        guard answer["partial"]?.bool != true else {
            return Terminal.error(
                "mesh: warning: so many members are down that this may be incomplete or out of date; "
                    + "an object that only they store is missing")
        }
        guard answer["confirmed"]?.bool == false else { return }
        Terminal.error("mesh: warning: some replicas are down; if another one has lost its disk, this is out of date")
    }
}
