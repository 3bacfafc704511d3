package import MeshCore
package import Scenarios
import Synchronization

/// The subjects that scenarios can name in this executable.
package struct SubjectCatalog: Sendable {
    /// A built-in protocol that runs without a `MeshNode`.
    package struct BuiltIn: Sendable {
        package let subject: any Subject.Type
        package let profile: ScenarioProfile
        /// The percentage of seeds that the profile `all` gives to it.
        ///
        /// A protocol with cheap runs gets more seeds, so that the shares of processor time are of the same order.
        package let share: UInt64

        package init(_ subject: any Subject.Type, profile: ScenarioProfile, share: UInt64) {
            self.subject = subject
            self.profile = profile
            self.share = share
        }
    }

    /// The application's protocols.
    package let customSubjects: [any Subject.Type]
    /// The kinds whose nodes are processes outside this executable.
    let external: [any SubjectKind]
    package let builtIn: [BuiltIn]
    /// All of these, with the names by which scenarios run them.
    private let kinds: [(name: Bytes?, kind: any SubjectKind)]

    private static let storage: Mutex<SubjectCatalog> = Mutex(SubjectCatalog(custom: [], external: [], builtIn: []))

    /// The catalog of the running executable, which its entry point sets.
    package static var current: SubjectCatalog {
        get { storage.withLock { $0 } }
        set { storage.withLock { $0 = newValue } }
    }

    package init(custom: [any Subject.Type], external: [any SubjectKind], builtIn: [BuiltIn]) {
        customSubjects = custom
        self.external = external
        self.builtIn = builtIn
        let all: [any SubjectKind] =
            custom.map { StateMachineKind(subject: $0) } + external
            + builtIn.map { StateMachineKind(subject: $0.subject) }
        kinds = all.map { ($0.subject.vocabulary.custom?.name, $0) }
    }

    /// Whether this is the name of an external kind.
    func isExternal(_ name: Bytes?) -> Bool { !(kind(for: name) is StateMachineKind) }

    /// The kind of the protocol that scenarios call by this name; `nil` selects the protocols of `MeshNode`.
    package func kind(for name: Bytes?) -> any SubjectKind {
        kinds.first { name != nil && $0.name == name }?.kind ?? StateMachineKind(subject: MeshSubject.self)
    }

    /// The protocol that scenarios call by this name; `nil` selects the protocols of `MeshNode`.
    package func subject(for name: Bytes?) -> any Subject.Type { kind(for: name).subject }

    /// Parses a scenario with the vocabulary of the protocol that it runs.
    package func parse(_ source: [UInt8]) throws(Scenario.ParseFailure) -> Scenario {
        try Scenario.parse(source, knowing: vocabularies(of: source)[0])
    }

    /// The protocol that a scenario source runs, or a best guess if it has errors.
    package func subject(of source: [UInt8]) -> any Subject.Type {
        if let scenario = try? parse(source) { return subject(for: scenario.cluster.custom?.name) }
        return subject(for: vocabularies(of: source)[0].custom?.name)
    }

    /// Whether a scenario source runs a custom protocol.
    package func isCustom(_ source: [UInt8]) -> Bool { customSubjects.contains { Self.names(source, $0) } }

    /// The vocabulary of the protocol that a file runs, or those of all custom protocols if it names none.
    package func vocabularies(of source: [UInt8]) -> [Scenario.Vocabulary] {
        if let subject = kinds.map(\.kind.subject).first(where: { Self.names(source, $0) }) {
            return [subject.vocabulary]
        }
        return customSubjects.isEmpty ? [MeshSubject.vocabulary] : customSubjects.map { $0.vocabulary }
    }

    /// Whether a line of a file says `run NAME`.
    private static func names(_ source: [UInt8], _ subject: any Subject.Type) -> Bool {
        guard let name = subject.vocabulary.custom?.name.description else { return false }
        return TextFile.Lines(source).contains { line in
            let words = String(decoding: line, as: UTF8.self).split { $0.isWhitespace || $0 == "," }
            guard ["run", "cluster", "nodes"].contains(words.first ?? "") else { return false }
            return words.prefix { !$0.hasPrefix("#") }.drop { $0 != "run" }.contains { $0 == name }
        }
    }
}
