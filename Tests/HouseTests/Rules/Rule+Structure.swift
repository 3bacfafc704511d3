extension Rule {
    static let lineLimit = 120
    static let fileLimit = 600
    static let functionLimit = 80

    static let lineLength = Rule(
        "line length", in: .swift, advice: "wrap it or extract a variable; \(lineLimit) columns at most",
        rejects: [Snippet("Tests/A.swift", "let a = " + String(repeating: "b", count: 120))],
        accepts: [Snippet("Tests/A.swift", String(repeating: "é", count: 120))]
    ) { file -> [(Int, String)] in
        file.lines.enumerated().filter { $0.element.count > lineLimit }
            .map { ($0.offset + 1, "\($0.element.count) columns") }
    }

    static let fileLength = Rule(
        "file length", in: .swift,
        advice: "split it by aspect (Type+Aspect.swift); \(fileLimit) lines at most",
        rejects: [Snippet("Tests/A.swift", String(repeating: "\n", count: 600))],
        accepts: [Snippet("Tests/A.swift", String(repeating: "a\n", count: 599))]
    ) { file -> [(Int, String)] in
        file.lines.count > fileLimit ? [(file.lines.count, "\(file.lines.count) lines")] : []
    }

    static let functionLength = Rule(
        "function length", in: .swift,
        advice: "extract part of it into another function; \(functionLimit) lines at most",
        rejects: [
            Snippet("Tests/A.swift", "func a(b: () -> Void = {}) {" + String(repeating: "\n", count: 80) + "}"),
            Snippet("Tests/A.swift", "init() {\nif a {" + String(repeating: "\n", count: 80) + "}\n}"),
        ],
        accepts: [
            Snippet(
                "Tests/A.swift", "protocol A {\nfunc a()\n}\nstruct B {" + String(repeating: "\n", count: 90) + "}")
        ]
    ) { file -> [(Int, String)] in
        functions(in: file).compactMap { function in
            let length = file.tokens[function.body.upperBound].line - function.line + 1
            return length > functionLimit ? (function.line, "\(function.name) has \(length) lines") : nil
        }
    }

    /// The types that every protocol defines in a file of its own: its settings and its `StateMachine` associated
    /// types.
    private static let protocolFileKinds: [String] = ["Settings", "Message", "Timer", "Command", "Output"]

    static let standardProtocolFiles = Rule(
        name: "standard protocol files",
        advice: "define each protocol's settings, messages, timers, commands and outputs in files with these names",
        scope: Scope { $0.path.hasPrefix("Sources/MeshCore/") && !$0.path.contains("/Collections/") },
        rejects: [Snippet("Sources/MeshCore/A/A.Node.swift", "extension A { struct Node {} }")],
        accepts: [Snippet("Sources/MeshCore/A/A.swift", "enum A {}")]
    ) { files in
        files.filter { $0.path.hasSuffix(".Node.swift") }.flatMap { node in
            let name = node.path.dropLast(".Node.swift".count)
            let missing = protocolFileKinds.filter { kind in !files.contains { $0.path == "\(name).\(kind).swift" } }
            return missing.map { (node, 1, "there is no \(name).\($0).swift") }
        }
    }

    static let noDefaultInStep = Rule(
        "no default case in step", in: .pure,
        advice: "list the cases: a new message must break the build, not vanish in `default`",
        rejects: ["func step(a: Int) { switch a { case 1: b\ndefault: break } }"],
        accepts: [
            "func other(a: Int) { switch a { default: break } }",
            "func step(a: Int) { a[b, default: 0] += 1 }",
        ]
    ) { file -> [(Int, String)] in
        functions(in: file).filter { $0.name == "step" }.flatMap { function in
            file.indices(of: "default :").filter { index in
                function.body.contains(index)
                    && (index == 0 || !file.tokens[index - 1].isPunctuation(","))
            }.map { (file.tokens[$0].line, "`default:` in step") }
        }
    }

    /// A function with a body, found without a parser.
    struct Function {
        let name: String
        let line: Int
        /// The token indices from the opening to the closing brace.
        let body: ClosedRange<Int>
    }

    /// Keywords that start another declaration, which shows that the previous one had no body.
    private static let declarationKeywords: [String] = [
        "func", "init", "deinit", "var", "let", "struct", "enum", "protocol", "extension", "public", "private",
        "static", "mutating", "associatedtype", "typealias", "case", "subscript",
    ]

    /// Every function, initialiser and deinitialiser that has a body.
    static func functions(in file: SourceFile) -> [Function] {
        let tokens = file.tokens
        var found: [Function] = []
        for start in ["func", "init", "deinit"].flatMap({ file.indices(of: $0) }) where start + 1 < tokens.count {
            if start > 0, tokens[start - 1].isPunctuation(".") { continue }
            var position = start + 1
            var open: Int?
            while position < tokens.count, open == nil {
                let token = tokens[position]
                if token.isPunctuation("(") {
                    position = file.closing(position)
                } else if token.isPunctuation("{") {
                    open = position
                } else if token.isPunctuation("}") || declarationKeywords.contains(token.text) && token.kind == .word {
                    break
                }
                position += 1
            }
            guard let open else { continue }
            let close = min(file.closing(open), tokens.count - 1)
            let name = tokens[start].isWord("func") ? tokens[start + 1].text : tokens[start].text
            found.append(Function(name: name, line: tokens[start].line, body: open...close))
        }
        return found
    }
}
