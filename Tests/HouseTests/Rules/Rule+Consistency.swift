extension Rule {
    static let uniqueRandomPurposes = Rule(
        name: "unique random purposes",
        advice: "use the next free number in the protocol's range: two random decisions must be independent",
        scope: .sources,
        rejects: ["static var a: Purpose { Purpose(0x0101) }\nstatic var b: Purpose { Random.Purpose(257) }"],
        accepts: ["static var a: Purpose { Purpose(0x0101) }\nstatic var b: Purpose { Purpose(0x0102) }"]
    ) { files -> [(SourceFile, Int, String)] in
        var seen: [UInt64: String] = [:]
        var found: [(SourceFile, Int, String)] = []
        for file in files {
            for index in file.indices(of: "Purpose (") where index + 2 < file.tokens.count {
                let token = file.tokens[index + 2]
                guard let number = value(of: token) else { continue }
                if let other = seen[number] {
                    found.append((file, token.line, "purpose \(token.text) is already used in \(other)"))
                } else {
                    seen[number] = "\(file.path):\(token.line)"
                }
            }
        }
        return found
    }

    static let scenariosHaveDescription = Rule(
        "scenarios have a description", in: .scenarios,
        advice: "begin with `scenario \"...\"` and `about \"...\"`: one sentence on why it exists",
        rejects: [
            Snippet("scenarios/a.mesh", "scenario \"A\"\nseeds 1..20\n"),
            Snippet("scenarios/a.mesh", "scenario \"A\"\nabout \"\"\n"),
            Snippet("scenarios/a.mesh", "about \"Because.\"\n"),
        ],
        accepts: [Snippet("scenarios/a.mesh", "scenario \"A\"\nabout \"Nothing committed is lost.\"\n")]
    ) { file -> [(Int, String)] in
        ["scenario", "about"].filter { word in
            !file.lines.contains { line in
                let text = line.drop { $0 == " " }
                guard text.hasPrefix(word + " \"") else { return false }
                return text.dropFirst(word.count + 2).first.map { $0 != "\"" } ?? false
            }
        }.map { (1, "no `\($0)` line") }
    }

    static let noMachinePaths = Rule(
        "no machine-specific paths", in: .all,
        advice: "write it relative to the repository, or find it at run time",
        rejects: machineFolders.map { Snippet("README.md", "see \($0)x") },
        accepts: [Snippet("README.md", "see scenarios/raft and network/work/x")]
    ) { file -> [(Int, String)] in
        file.lines.enumerated().flatMap { offset, line in
            machineFolders.filter { mentions($0, in: line) }.map { (offset + 1, "the path \($0)") }
        }
    }

    /// A folder beside the clone exists only on some machines, and a check that reads it does nothing on the others.
    static let noSiblingFolder = Rule(
        "no folder beside the clone", in: .all,
        advice: "find outside data through MESH_VECTORS, and report the check as skipped without it",
        rejects: [
            Snippet("scripts/a", "ls \(siblingFolder)/vectors"), Snippet("a.md", "it is in ../\(siblingFolder)."),
        ],
        accepts: [Snippet("Examples/a/a.md", "see \(siblingFolder)-data and [b](\(siblingFolder).js)")]
    ) { file -> [(Int, String)] in
        file.lines.enumerated().filter { _, line in
            line.utf8.contains(UInt8(ascii: "/"))
                && line.ranges(of: siblingFolder).contains { line[$0.upperBound...].prefixMatch(of: /\.?[\w-]/) == nil }
        }.map { ($0.offset + 1, "the path \(siblingFolder)") }
    }

    /// In two parts, so that this file passes the rule.
    private static let siblingFolder: String = "../" + "shared"

    static let noBrokenLinks = Rule(
        name: "no broken links",
        advice: "name a file of this repository, relative to the page",
        scope: .all,
        rejects: [Snippet("docs/a.md", "see [b](b.md)"), Snippet("a.md", "[b](docs/) and [a](docs/a.md#part)")],
        accepts: [
            Snippet("docs/a.md", "see [a](a.md), [part](#part), [a](../docs/a.md#part), [far](https://b.org/c.md)")
        ]
    ) { files -> [(SourceFile, Int, String)] in
        let paths = Set(files.map(\.path))
        return files.filter { $0.path.hasSuffix(".md") }.flatMap { file in
            links(in: file).filter { link in
                let target = resolved(link.target, from: file.path)
                return !paths.contains(target) && !paths.contains { $0.hasPrefix(target + "/") }
            }.map { (file, $0.line, "the link to \($0.target)") }
        }
    }

    /// Messages, help texts and comments name pages by their paths in the repository.
    static let namedPagesExist = Rule(
        name: "named pages exist",
        advice: "name the page by its present path",
        scope: Scope { !$0.path.hasPrefix("Tests/") },
        rejects: [Snippet("Sources/MeshCore/A.swift", "let hint = \"see docs/guides/gone.md.\"")],
        accepts: [Snippet("docs/guides/a.md", "see docs/guides/a.md, or https://b.org/docs/c.md")]
    ) { files -> [(SourceFile, Int, String)] in
        let paths = Set(files.map(\.path))
        return files.filter { $0.text.contains("docs/") }.flatMap { file in
            file.lines.enumerated().flatMap { offset, line in
                line.split { !$0.isLetter && !$0.isNumber && !"/.-_".contains($0) }
                    .map { String($0.hasSuffix(".") ? $0.dropLast() : $0) }
                    .filter { $0.hasPrefix("docs/") && $0.hasSuffix(".md") && !paths.contains($0) }
                    .map { (file, offset + 1, "there is no page \($0)") }
            }
        }
    }

    static let quotedMessagesExist = Rule(
        name: "quoted messages exist",
        advice: "quote the message as the sources print it, with … for the parts that vary",
        scope: Scope { $0.path == "docs/guides/troubleshooting.md" || ($0.isSwift && $0.target != nil) },
        rejects: [
            Snippet(
                "docs/guides/troubleshooting.md", "| message | way out |\n| --- | --- |\n| `… is no port` | none |\n")
        ],
        accepts: [
            Snippet("docs/guides/troubleshooting.md", "| cause | way out |\n| --- | --- |\n| `Date()` | none |\n")
        ]
    ) { files -> [(SourceFile, Int, String)] in
        let sources = files.filter(\.isSwift).map { $0.text.replacing("\\\"", with: "\"") }
        return files.filter { !$0.isSwift }.flatMap { page in
            quotedMessages(on: page).filter { piece in !sources.contains { $0.contains(piece.text) } }
                .map { (page, $0.line, "`\($0.text)`") }
        }
    }

    /// Extracts the code spans in the first column of the message tables, split at each `…` placeholder.
    private static func quotedMessages(on page: SourceFile) -> [(text: String, line: Int)] {
        var isTable = false
        var found: [(text: String, line: Int)] = []
        for (offset, line) in page.lines.enumerated() {
            let cells = line.split(separator: "|", omittingEmptySubsequences: false)
            guard cells.count > 2 else {
                isTable = false
                continue
            }
            if cells[1] == " message " || cells[1] == " reason " { isTable = true }
            guard isTable else { continue }
            for (index, quote) in cells[1].split(separator: "`", omittingEmptySubsequences: false).enumerated()
            where index % 2 == 1 {
                found += quote.split(separator: "…").filter { $0 != " " }.map { (String($0), offset + 1) }
            }
        }
        return found
    }

    /// The relative links on a page, without their `#` fragments.
    private static func links(in file: SourceFile) -> [(target: String, line: Int)] {
        file.lines.enumerated().flatMap { offset, line in
            line.split(separator: "](").dropFirst().compactMap { rest -> (String, Int)? in
                let target = rest.prefix { $0 != ")" && $0 != "#" && $0 != " " }
                return target.isEmpty || target.contains(":") ? nil : (String(target), offset + 1)
            }
        }
    }

    /// Resolves a relative link to a path from the repository root.
    private static func resolved(_ link: String, from page: String) -> String {
        var parts = page.split(separator: "/").dropLast().map { String($0) }
        for part in link.split(separator: "/") {
            if part == ".." { _ = parts.popLast() } else if part != "." { parts.append(String(part)) }
        }
        return parts.joined(separator: "/")
    }

    /// Machine-specific folders, assembled from parts so that this file does not violate the rule itself.
    private static let machineFolders: [String] = ["work", "root", "home", "Users", "opt/swift"].map { "/" + $0 + "/" }

    /// Whether the line has an absolute path that starts with this folder, as opposed to a relative path containing it.
    private static func mentions(_ folder: String, in line: Substring) -> Bool {
        guard line.utf8.contains(UInt8(ascii: "/")), let range = line.firstRange(of: folder) else { return false }
        guard range.lowerBound > line.startIndex else { return true }
        let before = line[line.index(before: range.lowerBound)]
        return !(before.isLetter || before.isNumber || "._-*}/".contains(before))
    }

    /// The value of an integer literal.
    private static func value(of token: Token) -> UInt64? {
        guard token.kind == .number else { return nil }
        let digits = token.text.filter { $0 != "_" }
        return digits.hasPrefix("0x") ? UInt64(digits.dropFirst(2), radix: 16) : UInt64(digits)
    }
}
