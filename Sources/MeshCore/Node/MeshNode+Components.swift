/// Operations that are the same for every component.
extension MeshNode {
    /// The names of all protocols that a node can run.
    package static var protocols: [Bytes] { ComponentRegistry.all.components }

    /// Creates a component; `nil` if the configuration disables it.
    static func component<Part: Component>(_ configuration: Configuration, _ random: Random) -> Part? {
        guard let settings = Part.settings(in: configuration) else { return nil }
        return Part(settings, in: configuration, random: Part.generator(on: random))
    }

    /// Uses another generator of the node for a component's later decisions.
    static func reseed<Part: Component>(_ part: inout Part?, _ random: Random) {
        part?.reseed(Part.generator(on: random))
    }

    /// Steps a component and translates its effects into those of the node.
    ///
    /// The attribute keeps the optimiser from borrowing the input, which would then be copied for the component.
    @_semantics("optimize.sil.specialize.owned2guarantee.never")
    mutating func step<Part: Component>(
        _ part: Part.Type, _ input: consuming Input<Part>, _ now: Instant, _ outbox: inout Outbox<Effect<MeshNode>>
    ) {
        var inner = outbox.lend(Effect<Part>.self)
        Part.step(on: &self, input, now, &inner)
        while !inner.isEmpty {
            // If one case only borrows its payload, all of them are copied.
            switch inner.take() {
            case .send(let message, to: let peer): outbox.send(Part.wrap(consume message), to: peer)
            case .setTimer(let timer, at: let instant): outbox.setTimer(Part.wrap(timer), at: instant)
            case .cancelTimer(let timer): outbox.cancelTimer(Part.wrap(timer))
            case .persist(let record, let ticket):
                outbox.persist(Part.wrap(consume record), writes.wrap(ticket, of: Part.number))
            case .output(let output): Part.handle(consume output, on: &self, now, &outbox)
            }
        }
        outbox.takeBack(inner)
    }

    /// An input other than a message.
    enum LocalInput {
        case timer(Timer)
        case command(Command)
        case persisted(Ticket)
        case restarted
    }

    /// Steps a component if the input concerns it.
    ///
    /// - Returns: Whether the input was consumed, so that no other component needs it.
    mutating func dispatch<Part: Component>(
        _ input: LocalInput, to part: Part.Type, _ now: Instant, _ outbox: inout Outbox<Effect<MeshNode>>
    ) -> Bool {
        switch input {
        case .timer(let timer):
            guard let timer = Part.unwrap(timer) else { return false }
            step(part, .timer(timer), now, &outbox)
        case .command(let command):
            guard let command = Part.unwrap(command) else { return false }
            step(part, .command(command), now, &outbox)
        case .persisted(let ticket):
            step(part, durable: ticket, now, &outbox)
            return false
        case .restarted:
            step(part, .restarted, now, &outbox)
            return false
        }
        return true
    }
}
