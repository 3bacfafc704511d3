import MeshHTTP
import MeshRuntime

/// Turns the bytes of a connection into admitted requests and refusals, one at a time.
struct RequestReader {
    enum Event {
        case request(HTTPRequest, Route)
        case refusal(RequestError)
        /// The client waits for `100 Continue` before it sends the body (RFC 9110, 10.1.1).
        case awaitsContinue
    }

    /// The request whose body is being read.
    private var admitted: (request: HTTPRequest, route: Route)?

    /// Consumes input until something happens; `nil` if that needs more input.
    mutating func next(from framer: inout RequestFramer, admittedBy pool: ClientPool) -> Event? {
        do throws(RequestError) {
            if let head = try framer.takeHead(limit: pool.headByteLimit), let event = try admit(head, &framer, pool) {
                return event
            }
            guard let body = try framer.takeBody(), var whole = admitted.take() else { return nil }
            whole.request.body = body
            return .request(whole.request, whole.route)
        } catch {
            framer.format.keepsAlive = false
            return .refusal(error)
        }
    }

    private mutating func admit(_ head: RequestHead, _ framer: inout RequestFramer, _ pool: ClientPool)
        throws(RequestError) -> Event?
    {
        // Clients of a Unix socket may give its path as the host, which nothing depends on there.
        let host = pool.listener.access == .owner && head.hasHost ? nil : try head.host()
        let length = try BodyReader.length(of: head)
        do throws(RequestError) {
            let (request, route) = try pool.admit(head, host: host, fields: &framer.format.fields)
            let reader = try BodyReader(length: length, limit: route.body.byteLimit)
            if reader.isComplete { return .request(request, route) }
            admitted = (request, route)
            framer.expectBody(reader)
            return head.expectsContinue && framer.input.isEmpty ? .awaitsContinue : nil
        } catch {
            guard framer.skipBody(of: head, limit: HTTPRequest.bodyByteLimit) else { throw error }
            return .refusal(error)
        }
    }
}
