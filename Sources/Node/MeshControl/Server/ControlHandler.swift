package import MeshCore
package import MeshRuntime

/// What a ``Route`` needs to serve one request: the node, and the ways to respond.
package struct ControlHandler: Sendable {
    package let mesh: Mesh
    /// The build fingerprint of the executable.
    package let build: String
    /// Receives the response, on any thread; `nil` only signals that its ``BodySource`` has more.
    package let reply: @Sendable (HTTPResponse?) -> Void

    /// Responds with what `body` makes of the node's state, on the node's thread.
    package func inspect(_ body: @escaping @Sendable (NodeInspection) -> HTTPResponse) {
        mesh.post(.inspect { [reply] inspection in reply(makeResponse(to: inspection) { body($0) }) })
    }

    /// Responds with the value that `body` returns, or with the error that it throws.
    package func respond(_ body: @escaping @Sendable () async throws -> JSON) {
        respondWith { HTTPResponse(try await body()) }
    }

    /// Sends the response that `body` returns, or the error that it throws.
    package func respondWith(_ body: @escaping @Sendable () async throws -> HTTPResponse) {
        Task { [reply] in
            do { reply(try await body()) } catch { reply(HTTPResponse(error: error)) }
        }
    }

    /// Responds with a body of any size, which `body` writes no faster than the client reads it.
    ///
    /// An error determines the status until the first bytes are sent; a later one leaves the body without its last
    /// chunk, which clients detect.
    package func stream(
        contentType: String = HTTPResponse.lines, _ body: @escaping @Sendable (ResponseStream) async throws -> Void
    ) {
        ResponseStream(contentType: contentType, isEndless: false, reply: reply).start(body)
    }

    /// Responds with the lines that `body` writes until the client disconnects.
    ///
    /// An error of `check` determines the status; one of `body` becomes a last line with the member `error`.
    ///
    /// - Parameter channel: The channel whose warning the response carries.
    package func follow(
        reading channel: SharedChannel? = nil, after check: @escaping @Sendable () async throws -> Void = {},
        _ body: @escaping @Sendable (ResponseStream) async throws -> Void
    ) {
        ResponseStream(contentType: HTTPResponse.lines, isEndless: true, reply: reply).start { output in
            try await check()
            if let channel { output.add(fields: try await channel.warningFields) }
            output.open()
            try await body(output)
        }
    }

    /// Responds with a line for each change of the matching keys, or for each message if `pattern` is `nil`.
    ///
    /// - Parameter next: Removes the next item from the subscription, and returns its line.
    package func subscribe(_ pattern: Bytes?, _ next: @escaping @Sendable (KeySubscription) -> JSON?) {
        let subscription = KeySubscription(pattern) { [reply] in reply(nil) }
        mesh.post(.subscribe(subscription))
        let body = SubscriptionBody(mesh: mesh, subscription: subscription) { next($0).map { Array("\($0)\n".utf8) } }
        reply(HTTPResponse(source: body, contentType: HTTPResponse.lines))
    }
}
