import HistoryCheckers
import MeshCore
import ExternalPrograms

/// The file `history.jsonl` of `mesh test --out`, which has a line for each request together with its reply.
enum RequestLog {
    static func line(_ operation: TestOperation) -> [UInt8] {
        var line: JSON = [
            "answer": operation.reply ?? .null, "called_ns": .int(Int(operation.called.nanoseconds)),
            "client": .int(operation.client), "final": .flag(operation.isFinal), "node": .text(operation.node),
            "request": operation.request,
        ]
        line.add("returned_ns", operation.returned.map { .int(Int($0.nanoseconds)) })
        line.add("undefined_member", operation.undefinedMember.map { .text($0) })
        return line.encoded(.minimal) + [10]
    }

    /// Reads such a file as a history; `nil` if its first line has another format.
    ///
    /// - Throws: The position of a later line that has another format.
    static func history(in bytes: [UInt8]) throws(History.FormatError) -> History? {
        guard TextFile.Lines(bytes.prefix(16)).contains(where: { $0.starts(with: "{\"answer\":".utf8) }) else {
            return nil
        }
        var operations: [TestOperation] = []
        for (index, line) in TextFile.Lines(bytes).enumerated() {
            if line.allSatisfy({ $0 <= 0x20 }) { continue }
            guard let operation = operation(Array(line)) else {
                if index == 0 { return nil }
                throw History.FormatError(line: index + 1, column: 1, message: "expected a request and its answer")
            }
            operations.append(operation)
        }
        return TestHistory(operations, processes: processes(of: operations)).history
    }

    private static func operation(_ line: [UInt8]) -> TestOperation? {
        guard let line = try? JSON(parsing: line), let request = line["request"], request["type"]?.string != nil,
            let client = line["client"]?.int, let node = line["node"]?.string, let called = line["called_ns"]?.int
        else { return nil }
        var operation = TestOperation(
            client: client, node: node, request: request, called: Instant(nanoseconds: Int64(called)))
        operation.reply = line["answer"].flatMap { $0.isNull ? nil : $0 }
        operation.undefinedMember = line["undefined_member"]?.string
        operation.returned = line["returned_ns"]?.int.map { Instant(nanoseconds: Int64($0)) }
        operation.isFinal = line["final"]?.bool ?? false
        return operation
    }

    /// Numbers the processes: each client is one until an outcome is unknown, and so are the final reads of each node.
    private static func processes(of operations: [TestOperation]) -> [Int] {
        var current: [String: Int] = [:]
        var count = 0
        return operations.map { operation in
            let client = "\(operation.client) \(operation.node)"
            let process = current[client] ?? count
            count = max(count, process + 1)
            current[client] = operation.outcome == .unknown ? nil : process
            return process
        }
    }
}
