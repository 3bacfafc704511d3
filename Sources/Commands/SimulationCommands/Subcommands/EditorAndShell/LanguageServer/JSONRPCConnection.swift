import Foundation
import MeshCore

/// The JSON-RPC connection to an editor over standard input and output: a header with a length, then JSON.
enum JSONRPCConnection {
    /// The maximum size of a message; a scenario is at most 1 MiB.
    private static let byteLimit = 64 << 20

    /// The maximum length of a header line.
    private static let lineLimit = 1_000

    /// Waits for a message.
    ///
    /// - Returns: The JSON body; `nil` if the editor has disconnected.
    static func read() throws -> [UInt8]? {
        var length: Int?
        while let line = try readLine() {
            if line.isEmpty {
                guard let length else { throw UsageError("the editor sent a message without a Content-Length") }
                let body = try bytes(length)
                guard body.count == length else { return nil }
                return Array(body)
            }
            let parts = line.split(separator: ":", maxSplits: 1).map { $0.trimmingCharacters(in: .whitespaces) }
            guard parts.count == 2 else {
                throw UsageError(
                    "the input is not Language Server Protocol: \"\(line.prefix(60))\"",
                    hint: "An editor starts this command; \"mesh check FILE\" shows the same errors.")
            }
            guard parts[0].lowercased() == "content-length" else { continue }
            guard let count = Int(parts[1]), count >= 0, count <= byteLimit else {
                throw UsageError("the editor sent a message with the invalid length \"\(parts[1].prefix(60))\"")
            }
            length = count
        }
        return nil
    }

    /// Reads a header line without its terminator; `nil` at the end of the input.
    private static func readLine() throws -> String? {
        var line: [UInt8] = []
        while let byte = try bytes(1).first {
            if byte == 0x0a {
                if line.last == 0x0d { line.removeLast() }
                return String(decoding: line, as: UTF8.self)
            }
            line.append(byte)
            guard line.count <= lineLimit else { throw UsageError("the input is not Language Server Protocol") }
        }
        return nil
    }

    /// Reads `count` bytes, or fewer at the end of the input.
    private static func bytes(_ count: Int) throws -> Data {
        do { return try FileHandle.standardInput.read(upToCount: count) ?? Data() } catch {
            throw UsageError("the input cannot be read: \(Files.reason(error))")
        }
    }

    static func respond(_ id: JSON, _ result: JSON) { send(["id": id, "jsonrpc": "2.0", "result": result]) }

    /// Responds with an error; `id` is `null` if the request has no usable one.
    static func reject(_ id: JSON, _ error: ResponseError) {
        let error: JSON = ["code": .int(error.code.rawValue), "message": .text(error.message)]
        send(["error": error, "id": id, "jsonrpc": "2.0"])
    }

    static func notify(_ method: String, _ parameters: JSON) {
        send(["jsonrpc": "2.0", "method": .text(method), "params": parameters])
    }

    private static func send(_ message: JSON) {
        let body = message.encoded(.minimal)
        Terminal.write(Data("Content-Length: \(body.count)\r\n\r\n".utf8) + body, to: .standardOutput)
    }
}

/// A request or notification from the editor.
///
/// Source: JSON-RPC 2.0, sections 4 and 5.1.
struct JSONRPCCall {
    var method: String
    /// A number or a string; `nil` in a notification, which gets no response.
    var id: JSON?
    var parameters: JSON?

    /// Parses a message, and responds with an error if it is malformed.
    ///
    /// - Returns: `nil` if the message is malformed or is a response.
    static func accept(_ bytes: [UInt8]) -> JSONRPCCall? {
        let message: JSON
        do { message = try JSON(parsing: bytes) } catch {
            JSONRPCConnection.reject(.null, ResponseError(.parseError, "\(error)"))
            return nil
        }
        if message["method"] == nil, message["result"] != nil || message["error"] != nil { return nil }
        let id = message["id"].flatMap { $0.string != nil || $0.literal != nil ? $0 : nil }
        guard let method = message["method"]?.string, id != nil || message["id"]?.isNull != false else {
            JSONRPCConnection.reject(id ?? .null, ResponseError(.invalidRequest, "this is not a JSON-RPC request"))
            return nil
        }
        return JSONRPCCall(method: method, id: id, parameters: message["params"])
    }

    /// Unwraps a parameter that the method requires.
    func require<Value>(_ parameter: Value?) throws(ResponseError) -> Value {
        guard let parameter else {
            throw ResponseError(.invalidParameters, "\(method) has a missing or invalid parameter")
        }
        return parameter
    }
}

/// The error with which a request is answered.
struct ResponseError: Error {
    enum Code: Int {
        case parseError = -32_700
        case invalidRequest = -32_600
        case unknownMethod = -32_601
        case invalidParameters = -32_602
        case notInitialized = -32_002
    }

    var code: Code
    var message: String

    init(_ code: Code, _ message: String) {
        self.code = code
        self.message = message
    }
}
