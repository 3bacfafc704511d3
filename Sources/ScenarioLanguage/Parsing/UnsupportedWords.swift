import MeshCore

/// The words reserved for future versions of the language.
///
/// Using one produces a specific error, so it is neither ignored nor treated as a misspelling.
enum UnsupportedWords {
    /// The syntactic context of a word.
    enum Context: Equatable, Sendable {
        /// At the start of a top-level line.
        case section

        /// After `run`.
        case protocolName

        /// In a section of settings.
        case setting

        /// As the kind of a workload.
        case workload

        /// As an action of the timeline.
        case action

        /// As the kind of a nemesis, after `chaos`.
        case chaos

        /// As the name of a checker.
        case checker
    }

    /// Describes a reserved word, or returns `nil` for any other word.
    static func text(for word: [UInt8], in context: Context) -> String? {
        for entry in table where entry.context == context && entry.word.storage == word {
            return "\(entry.word.description) (\(entry.text))"
        }
        return nil
    }

    private static let byzantineNodes: String = "in this place; the timeline can say \"byzantine n4 twins\""

    private static let table: [(context: Context, word: Bytes, text: String)] = [
        (.section, "byzantine", byzantineNodes),
        (.section, "include", "scenarios made of others"),
        (.section, "phase", "phases with bounds of their own"),
        (.protocolName, "crdt", "replicated data types"),
        (.setting, "byzantine", byzantineNodes),
        (.setting, "version", "older builds from the start; the timeline can \"downgrade\" nodes at 0s"),
        (.setting, "learners", "learners from the start; the timeline can add them"),
        (.workload, "crdt", "replicated data types"),
        (.workload, "channel", "channels and streams"),
        (.workload, "stream", "channels and streams"),
        (.action, "persona", byzantineNodes),
        (.action, "snapshot", "snapshots on demand"),
        (.chaos, "byzantine", byzantineNodes),
        (.chaos, "upgrades", "random upgrades; the timeline can \"upgrade\" nodes"),
        (.chaos, "membership", "changes of membership"),
        (.checker, "serializable", "a history of operations and its order"),
        (.checker, "sequential", "a history of operations and its order"),
        (.checker, "causal", "a history of operations and its order"),
        (.checker, "crdt-convergence", "replicated data types"),
    ]
}
