public import MeshCore
public import MeshCryptography

/// A state machine that hosts a ``ServiceMachine``: it starts it, gives it its members and routes its effects.
///
/// A conforming type says only where effects go. ``HostedService`` passes them to a real node or a tab, and each
/// simulation adds its faults.
///
/// Other modules specialise an inlinable member only if its type is usable from inline code too.
@usableFromInline
package protocol ServiceHosting: StateMachine {
    associatedtype Service: ServiceMachine where Service.Message == Message

    var node: Service { get set }

    /// Returns the host's name for a timer of the service.
    static func hostTimer(for timer: Service.Timer) -> Timer

    mutating func send(_ message: Message, to peer: NodeID, _ outbox: inout Outbox<Effect<Self>>)

    mutating func persist(_ record: Service.Stable.Record, _ ticket: Ticket, _ outbox: inout Outbox<Effect<Self>>)

    /// Returns the provider's answer, or `nil` if the host passes it to ``answer(_:at:_:)`` later.
    mutating func ask(
        _ request: Cryptography.Request, at now: Instant, _ outbox: inout Outbox<Effect<Self>>
    ) -> Cryptography.Answer?

    /// Passes an output to the application, and returns the command with which that responds at once.
    mutating func deliver(_ output: Service.Output, _ outbox: inout Outbox<Effect<Self>>) -> Service.Command?
}

extension ServiceHosting {
    /// Steps the service, and then gives it the answers that have come at once, in the order of their requests.
    @inlinable
    package mutating func run(_ input: consuming Input<Service>, at now: Instant, _ outbox: inout Effects) {
        var replies: Ring<Service.Command> = Ring()
        var inner = outbox.lend(Effect<Service>.self)
        node.step(input, at: now, into: &inner)
        while true {
            while !inner.isEmpty {
                switch inner.take() {
                case .send(let message, to: let peer): send(message, to: peer, &outbox)
                case .setTimer(let timer, at: let instant): outbox.setTimer(Self.hostTimer(for: timer), at: instant)
                case .cancelTimer(let timer): outbox.cancelTimer(Self.hostTimer(for: timer))
                case .persist(let record, let ticket): persist(record, ticket, &outbox)
                case .output(let output):
                    if let request = Service.cryptographyRequest(in: output) {
                        if let answer = ask(request, at: now, &outbox) {
                            replies.append(Service.command(answer: answer))
                        }
                    } else if let reply = deliver(output, &outbox) {
                        replies.append(reply)
                    }
                }
            }
            guard let reply = replies.popFirst() else { break }
            node.step(.command(reply), at: now, into: &inner)
        }
        outbox.takeBack(inner)
    }

    @inlinable
    package mutating func answer(_ answer: Cryptography.Answer, at now: Instant, _ outbox: inout Effects) {
        run(.command(Service.command(answer: answer)), at: now, &outbox)
    }

    @inlinable
    package mutating func update(members: [KeyedNode], at now: Instant, _ outbox: inout Effects) {
        if let command = Service.command(members: members) { run(.command(command), at: now, &outbox) }
    }
}

extension ServiceHosting where Stable == Service.Stable {
    @inlinable
    package mutating func persist(_ record: Stable.Record, _ ticket: Ticket, _ outbox: inout Outbox<Effect<Self>>) {
        outbox.persist(record, ticket)
    }
}
