import MeshControl
import MeshRuntime
import SimulationCommands

/// One action of a subcommand whose operands start with `ACTION FOLDER`.
struct FolderAction<Request> {
    let word: String
    /// The operands after the folder, for messages.
    let operands: String
    /// The number of operands after the folder.
    let counts: ClosedRange<Int>
    /// The options that apply to it, besides those that its subcommand allows for every action.
    var options: [String] = []
    let run: @Sendable (Request, inout ControlClient) throws -> ExitStatus

    /// Returns the action that the first operand names, and refuses operands and options that do not fit it.
    ///
    /// - Parameters:
    ///   - example: The arguments of a valid command, for the hint.
    ///   - commonOptions: Returns the further options that apply to an action's word.
    static func select(
        from actions: [FolderAction], of subcommand: Subcommand, _ arguments: Arguments, example: String,
        commonOptions: (String) -> [String]
    ) throws(UsageError) -> FolderAction {
        let (operands, command) = (arguments.operands, "mesh \(subcommand.name)")
        guard let action = actions.first(where: { $0.word == operands.first }) else {
            let words = actions.map(\.word)
            throw UsageError(
                "\"\(command)\" needs one of \(words.joined(separator: ", ")), and then a folder",
                hint: operands.first.flatMap { Suggestion.text(for: $0, among: words) }
                    ?? "write \"\(command) \(example)\"")
        }
        guard action.counts.contains(operands.count - 2) else {
            let expected = action.operands.isEmpty ? "only FOLDER" : "FOLDER \(action.operands)"
            throw UsageError("\"\(command) \(action.word)\" needs \(expected)")
        }
        let allowed = action.options + commonOptions(action.word)
        for option in subcommand.options.map(\.name) where arguments.has(option) && !allowed.contains(option) {
            throw UsageError("\(option) does not apply to \"\(command) \(action.word)\"")
        }
        return action
    }
}
