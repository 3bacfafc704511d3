extension Rule {
    private static let runtime: [String] = ["MeshIO", "MeshRuntime", "MeshControl"].map { "Sources/Node/\($0)/" }

    /// The marks of a decision: waiting in a task, a timing threshold, a majority, and a value that steps in time.
    static let noDecisionsInRuntime = Rule(
        "no decisions in the runtime",
        in: Scope { file in
            file.isSwift && runtime.contains { file.path.hasPrefix($0) }
        },
        advice: "decide in a pure value in MeshPortable, which the simulator can run, and perform its effects here",
        rejects: [
            "try await Task.sleep(for: a)", "try await SystemClock.poll { a }", "if now - a > .seconds(3) { b() }",
            "next = now + .milliseconds(5)", "let a = b.count / 2 + 1",
            "struct A { mutating func advance(_ b: B, at now: Instant) {} }",
        ].flatMap { text in runtime.map { Snippet($0 + "A.swift", text) } },
        accepts: [
            "public var timeout: Interval = .seconds(10)", "next = now + settings.interval",
            "let a = Instant.zero + .seconds(b)", "func advance(at now: Instant) { state.advance(at: now) }",
            "struct A: ~Copyable { mutating func advance(at now: Instant) {} }",
            "extension TCPTransport { mutating func advance(at now: Instant) {} }",
        ].flatMap { text in runtime.map { Snippet($0 + "A.swift", text) } }
    ) { file -> [(Int, String)] in
        let thresholds = ["+", ">", "<", "> =", "< ="].flatMap { ["\($0) . seconds (", "\($0) . milliseconds ("] }
        let patterns = ["Task . sleep", "SystemClock . poll", "/ 2 + 1"] + thresholds
        let found = patterns.flatMap { pattern in
            let length = pattern.split(separator: " ").count
            return file.indices(of: pattern)
                .filter { !thresholds.contains(pattern) || file.tokens[$0 + length].kind == .number }
                .map { (file.tokens[$0].line, "`\(pattern.filter { $0 != " " })`") }
        }
        return found + timedSteps(in: file).map { (file.tokens[$0].line, "a value that changes with time") }
    }

    /// The mutating functions that take the time, in a file with a copyable struct; an adapter owns resources.
    private static func timedSteps(in file: SourceFile) -> [Int] {
        let ownsResources = ["~ Copyable", "extension TCPTransport"].contains { !file.indices(of: $0).isEmpty }
        guard !file.indices(of: "struct").isEmpty, !ownsResources else { return [] }
        let times = file.indices(of: "now : Instant")
        return file.indices(of: "mutating func").filter { start in
            guard let open = file.tokens[start...].firstIndex(where: { $0.isPunctuation("(") }) else { return false }
            return times.contains { (open...file.closing(open)).contains($0) }
        }
    }
}
