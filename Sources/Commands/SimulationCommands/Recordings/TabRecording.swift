import MeshCore

/// The recording of a browser tab, which `mesh-hub` replays because only that program contains a tab's machine.
enum TabRecording {
    /// Whether a file begins like a tab's recording of any version.
    static func isAt(_ path: String) -> Bool { Files.begins(path, with: "mesh tab ") }

    /// Replaces this process by the replay.
    static func replay(_ arguments: Arguments) throws -> Never {
        let refused = ReplaySubcommand.definition.options.first { $0.name != "--trace" && arguments.has($0.name) }
        if let refused { throw UsageError("\(refused.name) does not apply to a tab's recording") }
        try execute("replay", arguments.operands, options: arguments.value("--trace").map { ["--trace", $0] } ?? [])
    }

    /// Replaces this process by the one that draws a period of the replay.
    static func view(_ arguments: Arguments, from: Instant?, to: Instant?) throws -> Never {
        guard !arguments.has("--seed") else { throw UsageError("--seed does not apply to a tab's recording") }
        guard !ViewSubcommand.wantsSVG(arguments) else {
            throw UsageError(
                "--svg does not apply to a tab's recording", hint: "draw the file from \"mesh replay --trace\" instead")
        }
        var options = arguments.value("-o").map { ["-o", $0] } ?? []
        if let from { options += ["--from", "\(from.nanoseconds)"] }
        if let to { options += ["--to", "\(to.nanoseconds)"] }
        try execute("view", arguments.operands, options: options)
    }

    private static func execute(_ verb: String, _ paths: [String], options: [String]) throws -> Never {
        if let other = paths.first(where: { Files.exists($0) && !isAt($0) }) {
            throw UsageError("\(other) is not a tab's recording", hint: "run the command once for each kind of file")
        }
        try CompanionExecutable.execute("mesh-hub", [verb] + paths + options, for: "a tab's recording")
    }
}
