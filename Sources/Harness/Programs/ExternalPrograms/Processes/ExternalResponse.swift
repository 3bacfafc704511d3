import MeshCore

/// A program's response to one input.
struct ExternalResponse: Sendable {
    var effects: [ExternalEffect] = []
    var fault: ContractViolation?
    /// The running program, if it responded like a Maelstrom program.
    var program: MaelstromProcess?

    func isSame(as other: ExternalResponse) -> Bool { effects == other.effects && fault?.kind == other.fault?.kind }
}
