public import MeshCore
public import MeshCryptography

/// A protocol that a real node runs beside its built-in ones, with cryptography and the member list supplied.
///
/// Its ``ServiceHosting`` delivers `restarted`, then the members, and only then messages and commands. The machine
/// sends no message to its own node.
@usableFromInline
package protocol ServiceMachine: StateMachine where Message: WireCodable {
    /// Returns the cryptographic request in an output, or `nil` if the output is for the application.
    static func cryptographyRequest(in output: Output) -> Cryptography.Request?

    /// Returns the command that delivers an answer.
    static func command(answer: Cryptography.Answer) -> Command

    /// Returns the command that replaces the list of the other nodes, which is sorted by ``KeyedNode/node``.
    ///
    /// A listed node may be down. Return `nil` if the machine does not need the list.
    static func command(members: [KeyedNode]) -> Command?

    /// Returns the number of the application's request that an output completes, or `nil` if it is an event.
    static func completedRequest(in output: Output) -> UInt64?

    /// Replaces what the host doubts about its node, between two steps.
    mutating func update(_ doubts: HostDoubts)
}

extension ServiceMachine {
    @usableFromInline
    package mutating func update(_ doubts: HostDoubts) {}
}

/// What a node cannot rely on at present.
@usableFromInline
package struct HostDoubts: Equatable, Sendable {
    /// No other member's clock has confirmed the date, so nothing may be erased for having expired.
    package var date: Bool
    /// The node has lost data and is refilling, so what it lacks may exist.
    package var data: Bool

    package init(date: Bool = false, data: Bool = false) { (self.date, self.data) = (date, data) }
}
