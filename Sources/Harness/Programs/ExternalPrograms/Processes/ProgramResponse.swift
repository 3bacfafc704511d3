import MeshCore

/// A program's response to one input.
struct ProgramResponse: Sendable {
    var effects: [ProgramEffect] = []
    var fault: ContractViolation?
    /// The running program, if it responded like a Maelstrom program.
    var program: RealTimeProgram?

    func isSame(as other: ProgramResponse) -> Bool { effects == other.effects && fault?.kind == other.fault?.kind }
}
