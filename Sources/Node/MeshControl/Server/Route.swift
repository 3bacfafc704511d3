import MeshHTTP
import MeshRuntime

/// One form of request, with everything that it may contain and the code that serves it.
///
/// The ``Router`` refuses whatever a route does not declare, so that no route can ignore a parameter or a body.
package struct Route: Sendable {
    /// Who may use a route, from the widest group to the narrowest.
    package enum Access: Comparable, Sendable {
        /// Every listener, without a token.
        case probe
        /// Every listener, under any host name by which a scraper reaches it.
        case metrics
        /// Every listener.
        case monitor
        /// The Unix domain socket, and the address for clients.
        case client
        /// The Unix domain socket.
        case owner
    }

    /// The maximum size of a body.
    package struct Body: Sendable {
        package static let none: Body = Body(byteLimit: 0)
        package static let any: Body = Body(byteLimit: HTTPRequest.bodyByteLimit)
        package static func upTo(_ byteLimit: Int) -> Body { Body(byteLimit: byteLimit) }

        let byteLimit: Int
    }

    struct Parameter: Sendable {
        let name: String
        let takesValue: Bool
        let isRequired: Bool

        fileprivate init(_ text: Substring, isRequired: Bool) {
            takesValue = text.hasSuffix("=")
            name = String(text.dropLast(takesValue ? 1 : 0))
            self.isRequired = isRequired
        }
    }

    let method: String
    /// The path as it was declared, such as `/store/KEY...`.
    package let path: String
    private(set) var parameters: [Parameter]
    let body: Body
    let access: Access
    /// Starts to serve a request on the server's thread, which it must not block; it replies exactly once, or throws.
    let serve: @Sendable (ControlHandler, HTTPRequest) throws -> Void
    /// The segments of the path; `nil` matches any.
    private let segments: [[UInt8]?]
    /// Whether the last segment also matches all that follow.
    private let matchesRest: Bool

    /// Declares a route.
    ///
    /// - Parameters:
    ///   - pattern: The method, the path and the required parameters, such as `PUT /store/KEY...?expected=`. A segment
    ///     in upper case matches any segment, and with `...` one or more. A parameter without `=` is a flag.
    ///   - options: The optional parameters.
    package init(
        _ pattern: String, options: [String] = [], body: Body = .none, access: Access = .client,
        serve: @escaping @Sendable (ControlHandler, HTTPRequest) throws -> Void
    ) {
        let parts = pattern.split { " ?&".contains($0) }
        method = String(parts[0])
        path = String(parts[1])
        parameters =
            parts.dropFirst(2).map { Parameter($0, isRequired: true) }
            + options.map { Parameter($0[...], isRequired: false) }
        segments = path.split(separator: "/").map { $0.first?.isUppercase == true ? nil : Array($0.utf8) }
        matchesRest = path.hasSuffix("...")
        self.body = body
        self.access = access
        self.serve = serve
    }

    /// Returns the route under another path, with a function that rewrites each request to the original path.
    package func aliased(
        as path: String, _ rewrite: @escaping @Sendable (ControlHandler, inout HTTPRequest) throws -> Void
    ) -> Route {
        var route = Route("\(method) \(path)", body: body, access: access) { [serve] handler, request in
            var request = request
            try rewrite(handler, &request)
            try serve(handler, request)
        }
        route.parameters = parameters
        return route
    }

    func matches(path: [[UInt8]]) -> Bool {
        guard matchesRest ? path.count >= segments.count : path.count == segments.count else { return false }
        for index in segments.indices where segments[index].map({ $0 != path[index] }) == true { return false }
        return true
    }

    /// Whether the request has all required parameters, and none that the route lacks.
    func matches(queryOf request: HTTPRequest) -> Bool {
        parameters.allSatisfy { !$0.isRequired || request.has($0.name) }
            && request.query.allSatisfy { parameter(named: $0.name) != nil }
    }

    func parameter(named name: String) -> Parameter? { parameters.first { $0.name == name } }

    /// The parameters for a hint, such as `?keys&follow[&limit=]`.
    var usage: String {
        let parts = parameters.enumerated().map { index, parameter in
            let text = (index == 0 ? "?" : "&") + parameter.name + (parameter.takesValue ? "=" : "")
            return parameter.isRequired ? text : "[\(text)]"
        }
        return parts.isEmpty ? "no parameters" : parts.joined()
    }
}
