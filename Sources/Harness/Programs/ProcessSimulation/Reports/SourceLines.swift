import Foundation

/// Names the function and the line of an instruction, with the `addr2line` of GNU Binutils if that is installed.
package enum SourceLines {
    /// Returns a phrase such as `in work at counter.c:4`, or else one with the file and the offset.
    package static func describe(offset: Int, in file: String) -> String {
        let hexadecimal: String = "0x" + String(offset, radix: 16)
        guard !file.isEmpty else { return "in code that the program has compiled, at \(hexadecimal)" }
        let name: String = URL(fileURLWithPath: file).lastPathComponent
        guard let (function, path, line) = locate(offset: offset, in: file) else {
            return "in \(name) at \(hexadecimal)"
        }
        let source: Substring = path.split(separator: "/").last ?? path
        return "in \(readable(function)) " + (line.isEmpty ? "of \(name)" : "at \(source):\(line)")
    }

    /// The line is empty if the file has no debug information.
    package static func locate(offset: Int, in file: String) -> (function: Substring, path: Substring, line: Substring)?
    {
        let address: Int? = address(ofOffset: offset, in: file)
        let text: String? = address.flatMap { output(of: ["addr2line", "-fC", "-e", file, String($0, radix: 16)]) }
        guard case let lines = (text ?? "").split(separator: "\n"), lines.count == 2, lines[0] != "??" else {
            return nil
        }
        let place = lines[1].prefixMatch(of: /(.*):([1-9]\d*)/)
        return (lines[0], place?.1 ?? "", place?.2 ?? "")
    }

    /// Demangles a name of Swift, and leaves out the hashes and the generic arguments of Rust and C++.
    package static func readable(_ function: Substring) -> String {
        if function.hasPrefix("$s"),
            let text = output(of: ["swift", "demangle", "--simplified", "--compact", String(function)]),
            let name = text.split(separator: "\n").first
        {
            return String(name)
        }
        let name: Substring = function.replacing(/::h[0-9a-f]{16}$|\[[0-9a-f]{8,16}\]/, with: "")
        return String(name.prefixMatch(of: /[^<]+(?=<.*>$)/)?.output ?? name)
    }

    /// Runs a program from `PATH`, and returns what it prints; `nil` if it is missing.
    package static func output(of command: [String]) -> String? {
        let (process, pipe) = (Process(), Pipe())
        (process.executableURL, process.arguments) = (URL(fileURLWithPath: "/usr/bin/env"), command)
        (process.standardInput, process.standardError) = (FileHandle.nullDevice, FileHandle.nullDevice)
        process.standardOutput = pipe
        guard (try? process.run()) != nil else { return nil }
        let data: Data = pipe.fileHandleForReading.readDataToEndOfFile()
        process.waitUntilExit()
        return process.terminationStatus == 127 ? nil : String(decoding: data, as: UTF8.self)
    }

    /// Translates an offset by the program headers of an ELF file.
    private static func address(ofOffset offset: Int, in file: String) -> Int? {
        guard let head = try? FileHandle(forReadingAtPath: file)?.read(upToCount: 4_096) else { return nil }
        func field(_ position: Int, size: Int) -> Int {
            head.dropFirst(max(position, 0)).prefix(size).reversed().reduce(0) { $0 &<< 8 | Int($1) }
        }
        let (headerSize, loaded) = (56, 1)
        for index in 0..<min(field(56, size: 2), head.count / headerSize) {
            let header: Int = field(32, size: 4) + index * headerSize
            let start: Int = field(header + 8, size: 6)
            guard field(header, size: 4) == loaded, (0..<field(header + 32, size: 6)).contains(offset - start) else {
                continue
            }
            return offset - start + field(header + 16, size: 6)
        }
        return nil
    }
}
