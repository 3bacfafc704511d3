import MeshCore
import ExternalPrograms

extension ExternalTrial {
    /// The options that choose a workload, for `mesh fuzz` and `mesh check`.
    static let options: [Option] = [
        Option(
            name: "--workload", value: "NAME",
            summary: "with --program: kv, a workload of Maelstrom, or a declared one (default: all declared, or kv)"),
        Option(
            name: "--consistency", value: "MODEL",
            summary: "with --workload: the consistency model to check, such as snapshot-isolation"),
    ]

    /// Rejects the ``options`` where they would have no effect.
    static func validate(_ arguments: Arguments) throws {
        for (option, needed) in [("--workload", "--program"), ("--consistency", "--workload")]
        where arguments.value(option) != nil && arguments.value(needed) == nil {
            throw UsageError("\(option) needs \(needed)")
        }
    }
}
