import Foundation
import ProcessSimulation

/// The calls that a thread or a goroutine is in, innermost first.
struct Stack {
    struct Frame {
        var function: Substring
        /// The source file and line, or else the library; empty if neither is known.
        var file: Substring = ""
        var line: Substring = ""

        /// What the paths and the Java packages of languages, libraries and test runners have in them.
        private static let foreignFolders: [String] = [
            "/lib/python", "-packages/", "<frozen ", "/rustc/", "/.cargo/", "/.rustup/", "/pkg/mod/", "/go/src/",
            "/checkouts/", "/lib/swift", "_testmain.go", "<compiler-generated>",
        ]
        private static let foreignPackages: [String] = [
            "java.", "javax.", "jdk.", "sun.", "junit.", "org.junit.", "org.testng.", "org.apache.maven.",
            "org.gradle.",
        ]

        /// Whether it is in the user's own source.
        var isOwn: Bool {
            guard !line.isEmpty, !Self.foreignFolders.contains(where: file.contains) else { return false }
            if [".java", ".kt", ".scala"].contains(where: file.hasSuffix) {
                return !Self.foreignPackages.contains(where: function.hasPrefix)
            }
            guard file.hasPrefix("/") else { return Files.exists(String(file)) || !file.contains("/") }
            return !file.hasPrefix("/usr/") || file.hasPrefix(FileManager.default.currentDirectoryPath)
        }

        var text: String {
            let name: Substring = file.split(separator: "/").last ?? ""
            let place: String = file.isEmpty ? "" : line.isEmpty ? " of \(name)" : " at \(name):\(line)"
            return "in \(SourceLines.readable(function))\(place)"
        }
    }

    /// Enough to tell which test has called what.
    private static let frameLimit: Int = 4

    var title: String
    var frames: [Frame] = []

    var hasOwnFrame: Bool { frames.contains(where: \.isOwn) }

    /// The user's own frames, after the function that the innermost of them has called.
    var lines: [String] {
        guard let first = frames.firstIndex(where: \.isOwn) else { return frames.prefix(Self.frameLimit).map(\.text) }
        return (frames[..<first].suffix(1) + frames.filter(\.isOwn).prefix(Self.frameLimit)).map(\.text)
    }

    /// Reads what Python, Java or Go prints when it is asked for its stacks.
    static func all(inDump dump: String) -> [Stack] {
        var (stacks, previous): ([Stack], Substring) = ([], "")
        for line in dump.split(separator: "\n") {
            defer { previous = line }
            var frame: Frame?
            if line.contains(/^(Thread 0x|Current thread 0x|goroutine \d|".*" .* nid=)/) {
                stacks.append(Stack(title: String(line)))
            } else if line.hasPrefix("Found one Java-level") {
                break
            } else if let match = line.wholeMatch(of: /\ +File "(.*)", line (\d+) in (.*)/) {
                frame = Frame(function: match.3, file: match.1, line: match.2)
            } else if let match = line.wholeMatch(of: /\tat (.*)\((?:.*\/)?([^:]*):?(\d*)\)/) {
                frame = Frame(function: match.1, file: match.2, line: match.3)
            } else if let match = line.prefixMatch(of: /\t(.*\.(?:go|s)):(\d+)/) {
                let call: Substring = previous.prefixMatch(of: /(.*)\([^()]*\)$/)?.1 ?? previous
                let function: Substring = call.split(separator: "/").last ?? call
                frame =
                    previous.hasPrefix("created by ") ? nil : Frame(function: function, file: match.1, line: match.2)
            }
            if let frame, !stacks.isEmpty { stacks[stacks.count - 1].frames.append(frame) }
        }
        return stacks
    }

    /// Reads a line of gdb's `backtrace`.
    static func frame(inBacktrace line: Substring) -> Frame? {
        line.wholeMatch(of: /#\d+ +(.*?) \([^()]*\)(?: at (.*):(\d+)| from (.*))?/).map {
            Frame(function: $0.1, file: $0.2 ?? $0.4 ?? "", line: $0.3 ?? "")
        }
    }
}
