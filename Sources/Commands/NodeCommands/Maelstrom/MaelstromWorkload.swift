import ExternalPrograms
import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// Translates the requests of Maelstrom's clients into commands, and the node's outputs into replies.
protocol MaelstromWorkload {
    func configure(_ configuration: inout MeshNode.Configuration, _ options: MaelstromOptions)

    /// Called once, after the node has started.
    mutating func start(_ outbox: inout MaelstromOutbox)

    mutating func handle(_ request: MaelstromRequest, _ outbox: inout MaelstromOutbox)

    mutating func handle(_ output: MeshNode.Output, _ outbox: inout MaelstromOutbox)

    /// When ``expire(_:)`` must be called next; `nil` if nothing is pending.
    var nextDeadline: Instant? { get }

    /// Fails the requests whose deadline has passed.
    mutating func expire(_ outbox: inout MaelstromOutbox)
}

extension MaelstromWorkload {
    func configure(_ configuration: inout MeshNode.Configuration, _ options: MaelstromOptions) {}
    mutating func start(_ outbox: inout MaelstromOutbox) {}
    mutating func handle(_ output: MeshNode.Output, _ outbox: inout MaelstromOutbox) {}
    var nextDeadline: Instant? { nil }
    mutating func expire(_ outbox: inout MaelstromOutbox) {}
}

/// A client request.
struct MaelstromRequest {
    var client: String
    var number: Int?
    var kind: String
    var body: [String: Any]

    init(_ line: MaelstromMessage) {
        client = line.source
        number = line.body["msg_id"] as? Int
        kind = line.kind
        body = line.body
    }
}

/// The commands for the node and the replies to clients that a workload produces in one step.
struct MaelstromOutbox {
    let now: ClockReading
    private(set) var commands: [MeshNode.Command] = []
    private(set) var replies: [(client: String, body: [String: Any])] = []

    init(at now: ClockReading) { self.now = now }

    mutating func command(_ command: MeshNode.Command) { commands.append(command) }

    mutating func answer(_ request: MaelstromRequest, _ body: [String: Any] = [:]) {
        var body = body
        body["type"] = request.kind + "_ok"
        reply(to: request, body)
    }

    mutating func reject(_ request: MaelstromRequest, _ error: MaelstromError, _ text: String) {
        reply(to: request, ["type": "error", "code": error.rawValue, "text": text])
    }

    /// Rejects a request that this workload does not support.
    mutating func rejectUnsupported(_ request: MaelstromRequest) {
        reject(request, .notSupported, "this workload has no \"\(request.kind)\"")
    }

    private mutating func reply(to request: MaelstromRequest, _ body: [String: Any]) {
        var body = body
        body["in_reply_to"] = request.number
        replies.append((request.client, body))
    }
}

/// The error codes of the Maelstrom protocol.
///
/// Source: Maelstrom, doc/protocol.md, the table of errors. A definite error means that the operation had no effect.
enum MaelstromError: Int {
    /// The result is unknown: the operation may have happened.
    case timeout = 0
    /// The workload has no such operation.
    case notSupported = 10
    /// The operation did not happen, and the client may repeat it.
    case temporarilyUnavailable = 11
    /// The request lacks a field.
    case malformedRequest = 12
    case keyDoesNotExist = 20
    /// The value of the key differs from the expected one.
    case preconditionFailed = 22
}
