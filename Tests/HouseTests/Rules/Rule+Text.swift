extension Rule {
    /// The calls with which a source reads a file or standard input.
    private static let reads: [String] = [
        "Files . bytes", "Files . lines", "Files . textFile", "WholeFile . read", "WholeFile . readText",
        "System . contents", "contentsOfFile", "String ( contentsOf", "Data ( contentsOf", "contents ( atPath",
        "O_RDONLY", "STDIN_FILENO", "FileHandle . standardInput",
    ]

    /// Covers the sources that read files, and the pure targets, which parse what others have read.
    ///
    /// The harness for programs is exempt, since it takes its lines from the kernel and from pipes.
    static let oneReaderOfText = Rule(
        "one reader of text",
        in: Scope { Scope.sources.contains($0) && !$0.path.hasPrefix("Sources/Harness/Programs/") },
        advice: "use `TextFile`, which reads every line end and a byte order mark; `TypedLines` reads standard input",
        rejects: [
            #"text.split(separator: "\n")"#, "bytes.split(separator: 10)", "bytes.split { $0 == 0x0A }",
            #"text.split(whereSeparator: \.isNewline)"#, #"bytes.firstIndex(of: UInt8(ascii: "\n"))"#,
            "bytes.prefix { $0 != 13 }",
            Snippet("Sources/Node/MeshIO/A.swift", #"String(contentsOfFile: a).components(separatedBy: "\n")"#),
            Snippet("Sources/Node/MeshIO/A.swift", "while let line = readLine() {}"),
        ],
        accepts: [
            "TextFile(bytes).lines", #"line.split(separator: " ").joined(separator: "\n")"#, "bytes.prefix(10)",
            Snippet("Sources/Node/MeshIO/A.swift", #"help.split(separator: "\n")"#),
        ]
    ) { file -> [(Int, String)] in
        let typed = file.indices(of: "= readLine (").map { (file.tokens[$0].line, "`readLine`") }
        guard Scope.pure.contains(file) || reads.contains(where: { !file.indices(of: $0).isEmpty }) else {
            return typed
        }
        let calls = ["split", "components", "firstIndex", "prefix"].flatMap { name in
            file.indices(of: ". \(name) (") + file.indices(of: ". \(name) {")
        }
        let splitters = calls.filter { call in
            (call + 3..<file.closing(call + 2)).contains { isLineEnd(at: $0, in: file) }
        }
        return typed + splitters.map { (file.tokens[$0].line, "a search for line ends") }
    }

    private static func isLineEnd(at index: Int, in file: SourceFile) -> Bool {
        let (token, before) = (file.tokens[index], file.tokens[index - 1])
        if token.kind == .string {
            // The text of a token omits escapes.
            return token.text.isEmpty && [#""\n"#, #""\r"#].contains { file.lines[token.line - 1].contains($0) }
        }
        // A decimal code counts only after a label or a comparison, because it may be a length.
        if ["10", "13"].contains(token.text) { return before.isPunctuation(":") || before.isPunctuation("=") }
        return ["0x0a", "0x0A", "0x0d", "0x0D", "isNewline", "newlines"].contains(token.text)
    }
}
