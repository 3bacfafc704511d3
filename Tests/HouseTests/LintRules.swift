/// The list of all lint rules; to add a rule, define it under `Rules/` and list it here.
enum LintRules {
    static let rules: [Rule] = [
        // Module dependencies.
        .imports, .targetDependencies, .noCirclesOfGroups, .noTestable, .noDecisionsInRuntime,
        // Determinism: the same seed must give the same run on every machine.
        .noDictionaryOrSet, .noSystemRandomness, .noClock, .noTasksAndLocks, .noPrinting, .noFloatingPoint,
        .noProcessDependentHashes, .no128BitArithmetic, .noExistentials, .noKeyPaths, .noClasses, .noUnsafe,
        .noStringPaths, .outputGoesThroughTerminal,
        .noAssertOrPrecondition, .uniqueRandomPurposes,
        // Readability.
        .lineLength, .fileLength, .functionLength, .standardProtocolFiles, .noDefaultInStep, .documentation,
        .noTodoComments, .programMeansAsyncProgram,
        // Input.
        .oneReaderOfText,
        // Files other than Swift sources.
        .scenariosHaveDescription, .noMachinePaths, .noSiblingFolder, .noBrokenLinks, .namedPagesExist,
        .quotedMessagesExist,
    ]

    /// The files that are exempt from a rule.
    ///
    /// Each exception gives a reason, and a test rejects exceptions that are not needed.
    static let exceptions: [Exception] =
        [
            Exception(
                rule: Rule.fileLength.name, path: "Package.swift",
                reason: "SwiftPM reads a manifest from one file, which has to list every target"),
            Exception(
                rule: "unsafe", path: "Sources/MeshCore/Machine/Outbox.swift",
                reason: "the borrowed buffer reuses its memory across steps, which no safe collection allows"),
            Exception(
                rule: "unsafe", path: "Sources/MeshCore/Machine/Probe.swift",
                reason: "a step reaches the simulation through the outbox, which has space for only one pointer"),
            Exception(
                rule: "unsafe", path: "Sources/Scenarios/Run/Traps/TrapGuard.swift",
                reason: "the guard is a process-wide global, and a half-changed value must not be released"),
            Exception(
                rule: "unsafe", path: "Sources/MeshCore/Basics/Bytes.swift",
                reason: "the bytes of a literal can only be read through its buffer"),
            Exception(
                rule: "unsafe", path: "Sources/MeshCore/Basics/Mutant.swift",
                reason: "the mutant switch is a process-wide global that exists only under the Mutants trait"),
            Exception(
                rule: "unsafe", path: "Sources/Node/MeshPortable/RuntimeMutant.swift",
                reason: "the mutant switch is a process-wide global that exists only under the Mutants trait"),
            Exception(
                rule: "no existentials", path: "Sources/Node/MeshDriver/NodeDriver.swift",
                reason: "the observer has a concrete type in Embedded Swift, and its released type elsewhere"),
            Exception(
                rule: "no @testable", path: "Sources/Harness/Swift/Starter/Tests/starterTests/ScenarioTests.swift",
                reason: "a new package has a single executable target, whose tests need its internals"),
            Exception(
                rule: "no Dictionary or Set", path: "Sources/Scenarios/Exports/JSONObject.swift",
                reason: "the literal has type `JSON`, which preserves the order of its members"),
            Exception(
                rule: "no Dictionary or Set", path: "Sources/Scenarios/Exports/Report+JSON.swift",
                reason: "the literals have type `JSON`, which preserves the order of its members"),
            Exception(
                rule: "no Dictionary or Set", path: "Sources/Scenarios/Debug/Playground+JSON.swift",
                reason: "the literals have type `JSON`, which preserves the order of its members"),
            Exception(
                rule: "no process-dependent hashes",
                path: "Sources/HistoryCheckers/Orders/SequentialModel.swift",
                reason: "hashes only find a user's equal states; no order, count or verdict depends on them"),
            Exception(
                rule: "no existentials", path: "Sources/Scenarios/Subject/Reflection.swift",
                reason: "it compares the user's types, and does not exist in Embedded Swift"),
        ] + injectedNondeterminism + timingInRuntime + ownLineEnds

    /// The files that look for line ends themselves.
    private static let ownLineEnds: [Exception] = [
        ("System/CommandSupport/Files/TypedLines", "it waits for a line feed before it passes the input to `TextFile`"),
        ("Node/MeshRuntime/Backup/BackupReader", "a backup is binary, and a changed line end in its header is damage"),
        ("Node/MeshIO/Files/FileDirectory", "it reads the process id in a lock file"),
        ("Harness/Campaigns/CampaignEngine/Guided/UnreachedCode", "it splits the output of the symbolizer"),
        ("Commands/NodeCommands/RealProcesses/ChildProcess", "it waits for the lines of a child process"),
        ("Commands/SimulationCommands/Subcommands/CustomProtocols/HistorySubcommand", "it indents its own report"),
        ("Commands/SimulationCommands/Subcommands/Debugging/BisectSubcommand", "it splits the output of git"),
        ("Commands/SimulationCommands/Subcommands/Programs/Run/SharedInput", "it passes input on unchanged"),
    ].map { name, reason in
        Exception(rule: Rule.oneReaderOfText.name, path: "Sources/\(name).swift", reason: reason)
    }

    /// The files of the runtime that keep time themselves.
    private static let timingInRuntime: [Exception] = [
        ("MeshIO/Queries/TimedQueue", "it is the one timer on which procedures wait"),
        ("MeshControl/Routes/ControlHandler+Channels", "it lets the changes of a followed map coalesce"),
        ("MeshControl/Routes/ControlHandler+Sync", "it repeats a read of the chunks that are on their way"),
        ("MeshControl/Server/ClientPool", "it limits how often the same line is logged"),
        ("MeshControl/Routes/ControlHandler+Room", "it keeps an idle HTTP response alive"),
        ("MeshIO/Room/RoomCredentials", "it validates an argument"),
        ("MeshRuntime/Vault/VaultStore.Watch", "a watch repeats the application's read, and decides nothing"),
        ("MeshIO/Channels/ChannelHost", "it copies the list of members to its thread once a second"),
        ("MeshIO/Services/ServiceLoop", "it wakes the queue of requests, which decides about timeouts"),
        ("MeshRuntime/DHT/DistributedHashTable", "it bounds the wait for a machine that has its own timeout"),
        ("MeshIO/Transport/TCPTransport+Connecting", "it pauses the listener when descriptors run out"),
        ("MeshIO/Transport/TCPTransport+TrustExchange", "it repeats a failed write of a file"),
        ("MeshIO/Requests/RequestHandler", "it passes the time on to the trackers"),
        ("MeshIO/CustomProtocols/EncodingMachine", "it passes each step on to the application's machine"),
        ("MeshIO/Recording/NodeRestart", "it checks once a second that the log's folder is in place"),
        ("MeshRuntime/Vault/VaultDocument+Messages", "it repeats a failed read for as long as the caller waits"),
        ("MeshRuntime/Backup/OnlineBackup", "it waits for the node to be ready, within the caller's timeout"),
    ].map { name, reason in
        Exception(rule: "no decisions in the runtime", path: "Sources/Node/\(name).swift", reason: reason)
    }

    /// The exceptions for injected nondeterminism, which a test confines to the `Mutants` trait.
    private static let injectedNondeterminism: [Exception] = [
        "no Dictionary or Set", "no system randomness", "no clock", "unsafe",
    ].map {
        Exception(
            rule: $0, path: "Sources/Simulator/InjectedNondeterminism.swift",
            reason: "it deliberately breaks this rule in mutant builds, to show that nondeterminism is detected")
    }
}
