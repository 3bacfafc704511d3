package import MeshCore
import MeshHTTP
package import MeshRuntime

/// An error that brings its own response, for a body with further members.
package struct ErrorResponse: Error, CustomStringConvertible {
    let response: HTTPResponse
    package let description: String

    package init(_ response: HTTPResponse, description: String) {
        (self.response, self.description) = (response, description)
    }
}

/// The response to a request of the control API.
package struct HTTPResponse: Sendable {
    /// The content type of one JSON object per line.
    static let lines: String = "application/x-ndjson"

    var status: Int = 200
    var contentType: String = "application/json"
    /// Further headers, each ending with CRLF.
    package var fields: String = ""
    var body: [UInt8] = []
    /// Produces a body whose length is unknown.
    var source: (any BodySource)?

    package init(_ value: JSON, status: Int = 200) {
        self.status = status
        body = Array("\(value)\n".utf8)
    }

    package init(bytes: [UInt8], contentType: String = "application/octet-stream") {
        self.contentType = contentType
        body = bytes
    }

    init(source: any BodySource, contentType: String) {
        self.contentType = contentType
        self.source = source
    }

    package init(_ status: Int, _ reason: String) { self.init(["error": .text(reason)], status: status) }

    /// The response for an error: 503 if the operation certainly had no effect, 504 if its outcome is unknown.
    package init(error: any Error) {
        if let error = error as? ErrorResponse {
            self = error.response
        } else if let error = error as? RequestError {
            self.init(error.status, error.reason)
            fields = error.field.map { $0 + "\r\n" } ?? ""
        } else if let error = error is CancellationError ? .cancelled : error as? MeshError {
            self.init(["error": .text("\(error)"), "isDefinite": .flag(error.isDefinite)], status: Self.status(error))
        } else {
            self.init(500, "\(error)")
        }
    }

    /// The response to a request that had no effect because a limit of the server is reached.
    static func overloaded(_ reason: String) -> HTTPResponse {
        var response = HTTPResponse(["error": .text(reason + "; try again"), "isDefinite": .flag(true)], status: 503)
        response.fields = "Retry-After: 1\r\n"
        return response
    }

    private static func status(_ error: MeshError) -> Int {
        switch error {
        case .notRunning, .busy, .unavailable: 503
        case .outcomeUnknown, .cancelled: 504
        case .tooLarge, .refused: 413
        case .switchedOff: 404
        case .accessDenied: 403
        case .noSpace: 507
        case .configuration, .copied, .channelLeft, .creatorOmitted, .channelNotCreated: 409
        case .storage, .transport, .shutOut: 500
        }
    }

    /// Appends the head, and the body unless it has a source.
    func write(to output: inout [UInt8], _ format: ResponseFormat, isChunked: Bool = false) {
        format.beginHead(
            status: status, contentType: contentType, length: source == nil ? body.count : nil, isChunked: isChunked,
            seconds: SystemClock.now.wall.nanoseconds / 1_000_000_000, in: &output)
        output += Self.cacheField.utf8
        // A proxy such as nginx would otherwise hold the lines back until its buffer is full.
        if source != nil { output += "X-Accel-Buffering: no\r\n".utf8 }
        if !fields.isEmpty { output += fields.utf8 }
        if !fields.isEmpty, format.fields.hasPrefix("Access-Control-Allow-Origin:") { output += exposureField.utf8 }
        output += "\r\n".utf8
        if !format.isHead { output += body }
    }

    /// A cache would serve a stale value in place of a linearizable read.
    private static var cacheField: String {
        #if MUTANTS
        if RuntimeMutant.responsesCacheable.isEnabled { return "" }
        #endif
        return "Cache-Control: no-store\r\n"
    }

    /// Lets a page of another origin read the fields of Mesh.
    private var exposureField: String {
        #if MUTANTS
        if RuntimeMutant.headersNotExposed.isEnabled { return "" }
        #endif
        let names = fields.split(separator: "\r\n").filter { $0.hasPrefix("Mesh-") }.map { $0.prefix { $0 != ":" } }
        return names.isEmpty ? "" : "Access-Control-Expose-Headers: \(names.joined(separator: ", "))\r\n"
    }
}

/// The response for an operation's result.
package func makeResponse<Value>(to result: Result<Value, MeshError>, _ body: (Value) -> HTTPResponse) -> HTTPResponse {
    switch result {
    case .success(let value): body(value)
    case .failure(let error): HTTPResponse(error: error)
    }
}
