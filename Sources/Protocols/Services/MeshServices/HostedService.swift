package import MeshCore
package import MeshCryptography

/// A service as a real node or a tab runs it, whose adapter performs the cryptography.
package struct HostedService<Service: ServiceMachine>: ServiceHosting {
    package typealias Message = Service.Message
    package typealias Timer = Service.Timer
    package typealias Stable = Service.Stable

    package enum Command: Traceable {
        /// Replaces the members, and starts the service if it has not started.
        case members([KeyedNode])
        case answer(Cryptography.Answer)
        case application(Service.Command)

        package func digest(into digest: inout Digest) {
            switch self {
            case .members(let members): digest.tag(0, members)
            case .answer(let answer): digest.tag(1, answer)
            case .application(let command): command.digest(into: &digest)
            }
        }

        package var description: String {
            switch self {
            case .members(let members): "\(members.count) members"
            case .answer(let answer): answer.description
            case .application(let command): command.description
            }
        }
    }

    package enum Output: Traceable {
        case cryptography(Cryptography.Request)
        /// An output, and the application's request that it completes unless it is an event.
        case application(Service.Output, completes: UInt64?)

        package func digest(into digest: inout Digest) {
            switch self {
            case .cryptography(let request): request.digest(into: &digest)
            case .application(let output, _): output.digest(into: &digest)
            }
        }

        package var description: String {
            switch self {
            case .cryptography(let request): request.description
            case .application(let output, _): output.description
            }
        }
    }

    package var node: Service
    package private(set) var hasStarted: Bool = false
    /// The requests that wait for ``takeRequest()``; `nil` if requests are outputs.
    private var requests: Ring<Cryptography.Request>?

    #if !hasFeature(Embedded)
    /// Traps unless the fields agree between two steps; only simulations call it.
    package func checkInvariants() {
        guard let requests else { return }
        invariant(hasStarted || requests.isEmpty, "a service has its members before it works")
        let ids: [UInt64] = (0..<requests.count).map { requests[$0].id }
        invariant(SortedSet(ids).count == requests.count, "each answer has one request")
    }
    #endif

    /// - Parameter queuesRequests: Whether cryptographic requests wait for ``takeRequest()``. As outputs they wait for
    ///   the sync of earlier records, and the records that their answers cause then need another.
    package init(_ node: Service, queuesRequests: Bool = false) {
        self.node = node
        requests = queuesRequests ? Ring() : nil
    }

    package mutating func takeRequest() -> Cryptography.Request? { requests?.popFirst() }

    package mutating func restore(_ stable: Stable) { node.restore(stable) }

    package mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: start(at: now, &outbox)
        case .command(.members(let members)):
            start(at: now, &outbox)
            update(members: members, at: now, &outbox)
        case .command(.answer(let result)): answer(result, at: now, &outbox)
        case .command(.application(let command)): run(.command(command), at: now, &outbox)
        case .receive(let message, from: let peer): run(.receive(message, from: peer), at: now, &outbox)
        case .timer(let timer): run(.timer(timer), at: now, &outbox)
        case .persisted(let ticket): run(.persisted(ticket), at: now, &outbox)
        }
    }

    private mutating func start(at now: Instant, _ outbox: inout Effects) {
        guard !hasStarted else { return }
        hasStarted = true
        run(.restarted, at: now, &outbox)
    }

    package static func hostTimer(for timer: Timer) -> Timer { timer }

    package func send(_ message: Message, to peer: NodeID, _ outbox: inout Effects) { outbox.send(message, to: peer) }

    package mutating func ask(_ request: Cryptography.Request, at now: Instant, _ outbox: inout Effects)
        -> Cryptography.Answer?
    {
        if requests == nil { outbox.output(.cryptography(request)) } else { requests?.append(request) }
        return nil
    }

    package func deliver(_ output: Service.Output, _ outbox: inout Effects) -> Service.Command? {
        outbox.output(.application(output, completes: Service.completedRequest(in: output)))
        return nil
    }
}
