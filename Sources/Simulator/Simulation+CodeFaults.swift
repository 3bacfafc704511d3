public import MeshCore

/// A fault injection point in a machine's code, like FoundationDB's `BUGGIFY`, that is enabled on one node.
@usableFromInline
struct CodeFault: Equatable, Sendable {
    @usableFromInline let name: Bytes
    @usableFromInline let host: Int

    @usableFromInline
    init(_ name: Bytes, host: Int) {
        self.name = name
        self.host = host
    }
}

extension [CodeFault] {
    @usableFromInline
    func contains(_ name: StaticString, onHost host: Int) -> Bool {
        contains { $0.host == host && $0.name.equals(name) }
    }
}

extension Simulation {
    /// Enables or disables a fault injection point in a machine's code; see `Outbox.fault(_:)`.
    public mutating func switchFault(_ name: Bytes, of node: NodeID, isOn: Bool) {
        let fault = CodeFault(name, host: position(node))
        codeFaults.removeAll { $0 == fault }
        if isOn { codeFaults.append(fault) }
    }

    /// Whether a node has the fault injection point or the ``ByzantineBehavior`` of this name enabled.
    @inlinable
    public func hasFault(_ name: StaticString, at node: NodeID) -> Bool {
        let host = position(node)
        if codeFaults.contains(name, onHost: host) { return true }
        return !byzantineNodes.isEmpty && hasBehavior(name, onHost: host)
    }

    @usableFromInline
    func hasBehavior(_ name: StaticString, onHost host: Int) -> Bool {
        behaviors(of: host).contains { $0.name.equals(name) }
    }

    /// Steps a machine whose code may query fault injection points and make assertions.
    @inlinable
    @inline(never)
    @_semantics("optimize.sil.specialize.owned2guarantee.never")
    mutating func stepProbed(
        _ input: consuming Input<Machine>, at host: Int, _ local: Instant, _ outbox: inout Outbox<Effect<Machine>>
    ) {
        var probe = Probe()
        swap(&probe, &self.probe)
        probe.reset(at: now)
        for fault in codeFaults where fault.host == host { probe.faults.append(fault.name) }
        // A closure cannot consume what it captures, but it can empty an optional.
        var pending: Input<Machine>? = consume input
        outbox.probe(&probe) { outbox in
            if let input = pending.take() { hosts[host].machine.step(consume input, at: local, into: &outbox) }
        }
        swap(&probe, &self.probe)
    }
}
