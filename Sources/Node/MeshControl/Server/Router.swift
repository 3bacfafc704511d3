import MeshHTTP
import MeshRuntime

/// Finds the route of a request, or explains why there is none.
struct Router: Sendable {
    private let routes: [Route]
    private let isReadOnly: Bool

    /// - Parameter access: The narrowest kind of route that the listener serves.
    init(_ routes: [Route], upTo access: Route.Access) {
        self.routes = routes.filter { $0.access <= access }
        isReadOnly = access < .client
    }

    func route(for request: HTTPRequest) throws(RequestError) -> Route {
        for route in routes
        where route.matches(path: request.path) && route.method == request.method && route.matches(queryOf: request) {
            try check(request, against: route)
            return route
        }
        let candidates = routes.filter { $0.matches(path: request.path) }
        let methods = Self.methods(of: candidates)
        if request.method == "OPTIONS", !candidates.isEmpty { return Self.options(methods) }
        guard let first = candidates.first else {
            guard isReadOnly else {
                throw RequestError(status: 404, "there is no \(Self.quoted(request.method)) \(Self.path(request)) here")
            }
            throw RequestError(
                status: 405, "this address serves only health, metrics and status; use the socket in the node's folder",
                field: "Allow: ")
        }
        let forms = candidates.filter { $0.method == request.method }
        guard !forms.isEmpty else {
            throw RequestError(status: 405, "\(first.path) allows only \(methods)", field: "Allow: \(methods)")
        }
        throw Self.explain(request, forms)
    }

    /// Refuses an empty segment, such as an unset variable leaves, because without it the path names something else.
    ///
    /// Slashes at the start are harmless, and so is a slash at the end of a read. Those in a key are part of the key.
    static func checkSegments(of target: ArraySlice<UInt8>, for route: Route) throws(RequestError) {
        guard !route.path.hasSuffix("KEY...") else { return }
        let slash = UInt8(ascii: "/")
        let path = target.prefix { $0 != UInt8(ascii: "?") }.drop { $0 == slash }
        let isRead = route.method == "GET" || route.method == "OPTIONS"
        guard
            zip(path, path.dropFirst()).contains(where: { $0 == slash && $1 == slash }) || path.last == slash && !isRead
        else { return }
        throw RequestError("the path has an empty segment; supply the missing name, or remove the slash")
    }

    /// The route that answers `OPTIONS`, including a browser's preflight request, which never carries a token.
    static func options(_ methods: String) -> Route {
        Route("OPTIONS /", access: .probe) { handler, _ in
            var response = HTTPResponse(bytes: [], contentType: "text/plain")
            response.fields =
                "Allow: \(methods)\r\nAccess-Control-Allow-Methods: \(methods)\r\n"
                + "Access-Control-Allow-Headers: Authorization, Content-Type\r\nAccess-Control-Max-Age: 600\r\n"
            handler.reply(response)
        }
    }

    /// The methods of all routes, for `OPTIONS *`.
    var methods: String { Self.methods(of: routes) }

    private static func methods(of routes: [Route]) -> String {
        Set(routes.flatMap { $0.method == "GET" ? ["GET", "HEAD"] : [$0.method] } + ["OPTIONS"]).sorted()
            .joined(separator: ", ")
    }

    private func check(_ request: HTTPRequest, against route: Route) throws(RequestError) {
        for (index, (name, value)) in request.query.enumerated() {
            guard !request.query[..<index].contains(where: { $0.name == name }) else {
                throw RequestError("the parameter \"\(name)\" is repeated")
            }
            if route.parameter(named: name)?.takesValue == true {
                guard value != nil else { throw RequestError("the parameter \"\(name)\" needs a value: \(name)=VALUE") }
            } else if let value, !["", "true", "1"].contains(String(decoding: value, as: UTF8.self)) {
                throw RequestError("the parameter \"\(name)\" takes no value; omit it to turn it off")
            }
        }
    }

    private static func explain(_ request: HTTPRequest, _ forms: [Route]) -> RequestError {
        let unknown = request.query.first { name, _ in forms.allSatisfy { $0.parameter(named: name) == nil } }
        let fault =
            if let unknown {
                "there is no parameter \"\(quoted(unknown.name))\""
            } else if forms.contains(where: { form in request.query.allSatisfy { form.parameter(named: $0.name) != nil }
            }) {
                "a parameter is missing"
            } else {
                "these parameters cannot be combined"
            }
        let usage = forms.map(\.usage).joined(separator: ", or ")
        return RequestError("\(fault); \(request.method) \(forms[0].path) takes \(usage)")
    }

    private static func path(_ request: HTTPRequest) -> String {
        quoted("/" + String(decoding: Array(request.path.joined(separator: [UInt8(ascii: "/")])), as: UTF8.self))
    }

    /// The start of a client's text, so that an error stays small.
    private static func quoted(_ text: String) -> String { String(decoding: text.utf8.prefix(100), as: UTF8.self) }
}
