/// The definition of a subcommand of `mesh`: its name, arguments, help text and action.
///
/// Help and shell completions are generated from these definitions.
package struct Subcommand: Sendable {
    package var name: String
    package var group: Group
    package var summary: String
    /// The operands as the usage line shows them.
    package var operands: String
    package var options: [Option]
    var details: String
    /// The statuses with which the subcommand can exit, and what each means.
    var exitStatuses: [ExitStatus: String]
    var examples: [(command: String, meaning: String)]
    var operandKind: OperandKind
    package var run: @Sendable (Arguments) async throws -> ExitStatus

    package init(
        name: String, group: Group, summary: String, operands: String, options: [Option], details: String,
        exitStatuses: [ExitStatus: String], examples: [(command: String, meaning: String)],
        operandKind: OperandKind = .scenarios, run: @escaping @Sendable (Arguments) async throws -> ExitStatus
    ) {
        self.name = name
        self.group = group
        self.summary = summary
        self.operands = operands
        self.options = options
        self.details = details
        self.exitStatuses = exitStatuses
        self.examples = examples
        self.operandKind = operandKind
        self.run = run
    }

    /// The subcommands of this executable.
    ///
    /// An application with custom protocols gets only the subcommands that apply to them.
    package static let all: [Subcommand] =
        CommandLineTool.current.customSubjects.isEmpty
        ? simulationSubcommands + [TestSubcommand.definition, RunSubcommand.definition]
            + CommandLineTool.current.nodes.subcommands
        : simulationSubcommands.filter { !["new", "conformance", "crash-matrix"].contains($0.name) }
            .map { $0.name == "playground" ? PlaygroundSubcommand.customDefinition : $0 }

    /// The subcommands that every build has; the help lists each group's subcommands in this order.
    private static let simulationSubcommands: [Subcommand] = [
        ReplaySubcommand.definition, CheckSubcommand.definition, ListSubcommand.definition,
        PlaygroundSubcommand.definition,
        FuzzSubcommand.definition, ExploreSubcommand.definition,
        ShrinkSubcommand.definition, DebugSubcommand.definition, ViewSubcommand.definition,
        TraceSubcommand.definition, DiffSubcommand.definition, BisectSubcommand.definition,
        NewSubcommand.definition, HistorySubcommand.definition, LinSubcommand.definition,
        ConformanceSubcommand.definition, CrashMatrixSubcommand.definition,
        BenchSubcommand.definition,
        LanguageServerSubcommand.definition, CompletionsSubcommand.definition,
    ]
}

/// The kind of operands that a subcommand takes, for shell completion.
package enum OperandKind: Sendable {
    /// Scenario files and folders of them.
    case scenarios
    /// Files with this extension, and folders of them.
    case files(String)
    /// One of these words, followed by any files.
    case wordAndFiles([String])
    /// One of these words.
    case word([String])
}
