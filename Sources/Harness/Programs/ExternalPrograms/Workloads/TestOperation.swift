package import MeshCore
import Simulator

/// A client request with its reply.
package struct TestOperation: Sendable {
    package enum Outcome: Sendable {
        case succeeded
        /// It had no effect.
        case failed
        /// It may have happened.
        case unknown
    }

    /// The client's index from 0, or -1 for the harness itself.
    package var client: Int
    package var node: String
    package let request: JSON
    /// The type of the request.
    package let kind: String
    package var called: Instant
    /// When the reply arrived or the client gave up.
    package var returned: Instant?
    /// The body of the reply.
    package var reply: JSON? { didSet { classify() } }
    /// A member of the reply that the workload does not define; Maelstrom discards such a reply.
    package var undefinedMember: String? { didSet { classify() } }
    /// Whether it is a final read, made after the last fault and the recovery period.
    package var isFinal: Bool = false
    /// The simulation event that invoked it.
    var event: UInt64 = 0
    /// The error code; `nil` unless the reply is an error.
    private(set) var code: Int?
    package private(set) var outcome: Outcome = .unknown

    package init(client: Int, node: String, request: JSON, called: Instant) {
        (self.client, self.node, self.request, self.called) = (client, node, request, called)
        kind = request["type"]?.string ?? ""
        classify()
    }

    /// Whether the request changes nothing, so that an unknown outcome is as good as a failure.
    var isQuery: Bool { kind == "read" || kind == "poll" || kind == "list_committed_offsets" }

    private mutating func classify() {
        code = nil
        outcome = isQuery ? .failed : .unknown
        guard let reply, undefinedMember == nil else { return }
        guard reply["type"]?.string == "error" else { return outcome = .succeeded }
        let code = reply["code"]?.int ?? 13
        self.code = code
        // That a key does not exist is the result of a read, and is checked like any other.
        if code == 20, kind == "read", request["key"] != nil { return outcome = .succeeded }
        if Self.isDefinite(code) { outcome = .failed }
    }

    /// Whether an error code guarantees that the operation had no effect.
    static func isDefinite(_ code: Int) -> Bool { code != 0 && code != 13 && errorName(code) != nil }

    /// The name of an error code; `nil` for a code that Maelstrom does not define.
    ///
    /// Source: Maelstrom, doc/protocol.md, the table of errors.
    static func errorName(_ code: Int) -> String? {
        switch code {
        case 0: "timeout"
        case 1: "node-not-found"
        case 10: "not-supported"
        case 11: "temporarily-unavailable"
        case 12: "malformed-request"
        case 13: "crash"
        case 14: "abort"
        case 20: "key-does-not-exist"
        case 21: "key-already-exists"
        case 22: "precondition-failed"
        case 30: "txn-conflict"
        case _: nil
        }
    }

    /// A human-readable form of the request and its reply.
    package var text: String {
        func shown(_ body: JSON?) -> String {
            guard case .object(let members) = body else { return "no answer" }
            return JSON.object(members.filter { name, _ in name != "msg_id" && name != "in_reply_to" }).description
        }
        let whole = "\(shown(request)) -> \(shown(reply))"
        return whole.count > 300 ? whole.prefix(300) + "..." : whole
    }
}

/// A broken property, with the operations that demonstrate it.
package struct TestFinding {
    package var property: String
    package var text: String
    /// The checker's explanation.
    var details: [Evidence] = []
    /// The operations, each with a remark to print after it.
    var evidence: [(operation: TestOperation, remark: String)] = []

    package init(_ property: String, _ text: String, _ evidence: [TestOperation] = []) {
        (self.property, self.text) = (property, text)
        self.evidence = evidence.map { ($0, "") }
    }

    /// The explanation, followed by the messages that it is about.
    package var lines: [String] {
        details.map(\.text) + evidence.map { "\($0.operation.node) at \($0.operation.called): \($0.operation.text)" }
    }
}
