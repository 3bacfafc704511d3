extension Rule {
    static let noDictionaryOrSet = Rule(
        "no Dictionary or Set", in: .pure,
        advice: "use SortedMap, SortedSet, an array or BitSet: their order is the same in every process",
        rejects: [
            "let a: Dictionary<Int, Int>", "var a = Set<NodeID>()", "let a: [NodeID: Int] = x",
            "let a = [1: 2, 3: 4]", "let a = [:]", "func f(_ a: [Int: [Int]]) {}",
            "let a: Array<[Int: Int]>",
        ],
        accepts: [
            "let a: BitSet", "let a = [x ? 1 : 2]", "a[key, default: 0] += 1", "a[at: 3] = 4",
            "f(a: [1, 2], b: [g(c: 3)])", "struct A: OptionSet {}", "var a: Int { set { b = newValue } }",
            "let a = \"[1: 2]\" // a Set", "let a = \"\\(b, default: \"[:]\")\"", "let a = [{ (b: Int) in b }]",
            "switch a { case [let b]: c }",
        ]
    ) { file -> [(Int, String)] in
        dictionaries(in: file)
            + ["Dictionary", "Set", "NSDictionary"].flatMap { name in
                file.indices(of: name).map { (file.tokens[$0].line, "`\(name)`") }
            }
    }

    static let noSystemRandomness = Rule(
        "no system randomness", in: .pure,
        bans: [
            ". random ( in", ". random ( using", ". random ( )", ". shuffled (", ". shuffle (", ". randomElement (",
            "SystemRandomNumberGenerator",
            "arc4random", "RandomNumberGenerator",
        ],
        advice: "use Random.bits(purpose, key) for a keyed decision",
        rejects: [
            "let a = Int.random(in: 1...6)", "let a = Bool.random()", "a.shuffled()",
            "let a = \"\\(b.randomElement())\"",
        ],
        accepts: [
            "let a = random.bits(.loss, link, now)", "case .random(let count): count", "/// a.shuffled() would differ",
        ])

    static let noClock = Rule(
        "no clock", in: .pure,
        bans: ["ContinuousClock", "SuspendingClock", "Date (", "clock_gettime", "DispatchTime", "CFAbsoluteTime"],
        advice: "use the `now` that is passed to step; timers measure elapsed time",
        rejects: ["let now = ContinuousClock().now", "let a = Date()"],
        accepts: ["let a = Instant.zero", "let b = upDate()"])

    static let noStringPaths = Rule(
        "no NSString", in: .sources, bans: ["NSString"],
        advice: "use PathName: on Linux, Foundation's string path methods trap on a one-letter name",
        rejects: [Snippet("Sources/Commands/NodeCommands/A.swift", "let a = (path as NSString).lastPathComponent")],
        accepts: [Snippet("Sources/Commands/NodeCommands/A.swift", "let a = PathName(path).name")])

    static let outputGoesThroughTerminal = Rule(
        "output goes through Terminal",
        in: Scope { file in
            [
                "SimulationCommands", "NodeCommands", "CampaignEngine", "CommandSupport", "MeshIO", "MeshRuntime",
                "MeshControl",
            ]
            .contains(file.target)
                && !file.path.hasSuffix("/Output/Terminal.swift")
        },
        advice: "use Terminal, which escapes control characters in names, keys and values",
        rejects: [
            Snippet("Sources/Commands/NodeCommands/A.swift", "print(\"\\(path) is gone\")"),
            Snippet("Sources/Commands/NodeCommands/A.swift", "let a = \"\\u{1B}[2J\""),
            Snippet("Sources/Commands/NodeCommands/A.swift", "try FileHandle.standardError.write(contentsOf: a)"),
        ],
        accepts: [Snippet("Sources/Commands/NodeCommands/A.swift", "Terminal.print(\"\\(path) is gone\")")]
    ) { file -> [(Int, String)] in
        let tokens = file.tokens
        let prints = file.indices(of: "print (").filter { index in
            !(index > 0 && tokens[index - 1].isPunctuation(".")) && tokens[index + 2].kind == .string
        }
        let writes = ["standardOutput . write", "standardError . write"].flatMap { file.indices(of: $0) }
        let escapes = tokens.indices.filter { tokens[$0].kind == .string && tokens[$0].text.contains("{1B}") }
        return (prints + writes + escapes).map { (tokens[$0].line, "output that bypasses Terminal") }
    }

    static let noTasksAndLocks = Rule(
        "no tasks and locks", in: .pure,
        bans: ["Task {", "Task .", "async", "await", "actor", "Mutex", "NSLock", "DispatchQueue", "Thread"],
        advice: "emit an effect for the driver to perform",
        rejects: ["Task { f() }", "func f() async {}", "actor A {}"], accepts: ["struct Task2 {}"])

    static let noPrinting = Rule(
        "no printing", in: .pure, bans: ["print (", "debugPrint (", "dump (", "NSLog ("],
        advice: "emit an .output effect, or add it to the report",
        rejects: ["print(\"here\")"], accepts: ["reprint(a)", "// print(a)"])

    static let noFloatingPoint = Rule(
        "no floating point", in: .pure,
        advice: "use Ratio, Interval or integers: floating point must not influence a decision",
        rejects: ["let a: Double = 1", "let a = Float(b)", "let a = 0.5"],
        accepts: ["let a = b.0.1", "let a = 0..<5", "let a = 1_000", "let a = \"0.5\"", "let a = 0x1f"]
    ) { file -> [(Int, String)] in
        let names = ["Double", "Float", "Float16", "Float32", "Float64", "Float80", "CGFloat"]
        let types = names.flatMap { name in
            file.indices(of: name).map { (file.tokens[$0].line, "`\(name)`") }
        }
        // `tuple.0.1` is lexed as a point followed by the number 0.1.
        let literals = file.tokens.indices.filter { index in
            file.tokens[index].kind == .number && file.tokens[index].text.contains(".")
                && !(index > 0 && file.tokens[index - 1].isPunctuation("."))
        }
        return types + literals.map { (file.tokens[$0].line, "the literal \(file.tokens[$0].text)") }
    }

    static let noProcessDependentHashes = Rule(
        "no process-dependent hashes", in: .pure, bans: [". hashValue", "Hasher (", "ObjectIdentifier"],
        advice: "use Digest: it is the same in every process",
        rejects: ["let a = b.hashValue", "var a = Hasher()"],
        accepts: ["struct A: Hashable {}", "func hash(into hasher: inout Hasher) {}"])

    static let no128BitArithmetic = Rule(
        "no 128-bit arithmetic", in: .pure,
        bans: ["Duration", "UInt128", "Int128", "multipliedFullWidth", "dividingFullWidth"],
        advice: "use Interval and 64-bit words: wasm32 has no 128-bit arithmetic",
        rejects: ["let a: Duration = b", "a.multipliedFullWidth(by: b)"], accepts: ["let holdDuration = 1"])

    static let noExistentials = Rule(
        "no existentials", in: .pure,
        advice: "make it generic or an enum: Embedded Swift has no `any`",
        rejects: ["let a: any StateMachine", "func f(_ a: [any Error]) {}"],
        accepts: ["case any", "let a = .any", "f(any: 3)", "// any Message"]
    ) { file -> [(Int, String)] in
        file.indices(of: "any").filter { index in
            guard index + 1 < file.tokens.count, file.tokens[index + 1].kind == .word else { return false }
            return file.tokens[index + 1].text.first?.isUppercase == true
                && !(index > 0 && file.tokens[index - 1].isPunctuation("."))
        }.map { (file.tokens[$0].line, "`any \(file.tokens[$0 + 1].text)`") }
    }

    static let noKeyPaths = Rule(
        "no key paths", in: .pure, bans: ["\\"],
        advice: "write a closure, `{ $0.name }`: Embedded Swift has no key paths",
        rejects: ["let a = b.map(\\.c)", "let a = \\B.c"], accepts: ["let a = \"\\(b)\\n\""])

    static let noClasses = Rule(
        "no classes", in: .pure,
        advice: "use a struct or an enum: a machine is a value that can be copied, forked and rewound",
        rejects: ["final class A {}"], accepts: ["protocol A: AnyObject {}", "let a = b.class"]
    ) { file -> [(Int, String)] in
        file.indices(of: "class").filter { index in
            index + 1 < file.tokens.count && file.tokens[index + 1].kind == .word
                && !(index > 0 && file.tokens[index - 1].isPunctuation("."))
        }.map { (file.tokens[$0].line, "a class") }
    }

    static let noUnsafe = Rule(
        "unsafe", in: .pure, bans: ["unsafe"],
        advice: "keep unsafe code in Outbox.swift; use arrays and spans elsewhere",
        rejects: ["let a = unsafe b[0]"], accepts: ["let isUnsafe = true", "// unsafe"])

    static let noAssertOrPrecondition = Rule(
        "no assert or precondition", in: .pure,
        bans: ["precondition (", "preconditionFailure (", "assert (", "assertionFailure ("],
        advice: "use invariant(_:_:): the others lose their message or their check in release builds",
        rejects: ["precondition(a > 0, \"text\")", "assert(a)"], accepts: ["invariant(a > 0, \"text\")"])

    /// Finds dictionary types and literals: a non-subscript `[` with a top-level colon that is not part of a ternary.
    static func dictionaries(in file: SourceFile) -> [(Int, String)] {
        let tokens = file.tokens
        return file.indices(of: "[").compactMap { open in
            if open > 0, tokens[open].isAttached, endsOperand(tokens[open - 1]) { return nil }
            var depth = 0
            var ternaryCount = 0
            for position in open..<tokens.count {
                let token = tokens[position]
                guard token.kind == .punctuation else { continue }
                switch token.text {
                case "(", "[", "{": depth += 1
                case ")", "]", "}":
                    depth -= 1
                    if depth == 0 { return nil }
                case "?" where depth == 1 && !token.isAttached: ternaryCount += 1
                case ":" where depth == 1:
                    if ternaryCount == 0 { return (token.line, "a dictionary, `[key: value]`") }
                    ternaryCount -= 1
                default: break
                }
            }
            return nil
        }
    }

    /// Whether a `[` directly after this token starts a subscript.
    private static func endsOperand(_ token: Token) -> Bool {
        switch token.kind {
        case .word, .number, .string: true
        case .punctuation: [")", "]", "?", "!", "}", "`"].contains(token.text)
        }
    }
}
