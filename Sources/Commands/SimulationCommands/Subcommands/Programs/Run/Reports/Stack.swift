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

        /// How the names of a runtime's functions begin in the program's executable.
        private static let foreignNames: [String] = [
            "??", "_", "<", "std::", "core::", "alloc::", "test::", "runtime.", "$ss", "$sS",
        ]

        /// Whether it is in the user's own source.
        var isOwn: Bool {
            guard !file.isEmpty else { return !Self.foreignNames.contains(where: function.hasPrefix) }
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

    /// Reads a line of gdb's `backtrace` for a process of this machine.
    static func frame(inBacktrace line: Substring, of process: Int) -> Frame? {
        let pattern = /#\d+ +(?:0x(\w+) in )?(.*?) \([^()]*\)(?: at (.*):(\d+)| from (.*))?/
        guard let match = line.wholeMatch(of: pattern) else { return nil }
        let frame: Frame = Frame(function: match.2, file: match.3 ?? match.5 ?? "", line: match.4 ?? "")
        // gdb does not read the lines of Swift. A caller's address is that after its call.
        guard frame.file.isEmpty, frame.function != "??", let address = match.1.flatMap({ Int($0, radix: 16) }),
            let offset = offset(of: address - 1, in: process),
            let place = SourceLines.locate(offset: offset, in: "/proc/\(process)/exe")
        else { return frame }
        return Frame(function: frame.function, file: place.path, line: place.line)
    }

    /// Where an address of a process is in the file that it maps.
    private static func offset(of address: Int, in process: Int) -> Int? {
        let map: Data? = try? FileHandle(forReadingAtPath: "/proc/\(process)/maps")?.readToEnd()
        for line in String(decoding: map ?? Data(), as: UTF8.self).split(separator: "\n") {
            let numbers: [Int] = line.split { $0 == "-" || $0 == " " }.compactMap { Int($0, radix: 16) }
            if numbers.count > 2, (numbers[0]..<numbers[1]).contains(address) {
                return address - numbers[0] + numbers[2]
            }
        }
        return nil
    }
}
