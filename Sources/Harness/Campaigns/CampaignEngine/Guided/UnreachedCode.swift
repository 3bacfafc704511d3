import CommandArguments
import CommandSupport
import Foundation

/// Finds the source lines of the edges that no run has taken.
enum UnreachedCode {
    private struct Line: Hashable {
        var file: String
        var number: Int
    }

    /// The distance between the addresses that are looked up, and the most bytes that a block is assumed to have.
    private static let (step, blockLimit): (Int, UInt64) = (4, 4_096)

    /// Returns `FILE:LINE: TEXT` for each line whose code lies only in blocks that no run has reached.
    ///
    /// Each edge starts a block, which extends to the next edge or to the end of its function.
    ///
    /// - Throws: `UsageError` if `llvm-symbolizer` or the debug information is missing.
    static func lines(_ edges: [(address: UInt64, isReached: Bool)]) throws -> [String] {
        let edges = edges.sorted { $0.address < $1.address }
        let blocks = edges.indices.map { index in
            let (start, next) = (edges[index].address, index + 1 < edges.count ? edges[index + 1].address : .max)
            return Array(stride(from: start, to: min(next, start + blockLimit), by: step))
        }
        // Each address gets a paragraph with a function and a location for each inlined call, the innermost first.
        var paragraphs = try symbolize(blocks.flatMap { $0 }).components(separatedBy: "\n\n")[...]
        var isReached: [Line: Bool] = [:]
        for (edge, block) in zip(edges, blocks) {
            var (function, previous): (Substring?, String?)
            for paragraph in paragraphs.prefix(block.count) where paragraph != previous {
                previous = paragraph
                let rows = paragraph.split(separator: "\n")
                function = function ?? rows.dropLast().last
                guard rows.dropLast().last == function else { break }
                for line in rows.compactMap(line) { isReached[line] = isReached[line] == true || edge.isReached }
            }
            paragraphs = paragraphs.dropFirst(block.count)
        }
        guard !isReached.isEmpty else { throw UsageError("the executable has no debug information") }
        let unreached = Dictionary(grouping: isReached.filter { !$0.value }.keys, by: \.file)
        return unreached.sorted { $0.key < $1.key }.flatMap { describe($1.map(\.number).sorted(), of: $0) }
    }

    /// Quotes these lines of a file, except those that only begin or end a function.
    ///
    /// Such a line has code only in the function's own copy, which no run reaches if all calls were inlined.
    private static func describe(_ numbers: [Int], of file: String) -> [String] {
        let folder = FileManager.default.currentDirectoryPath + "/"
        let name = file.hasPrefix(folder) ? String(file.dropFirst(folder.count)) : file
        let source = (try? Files.lines(file)) ?? []
        return numbers.compactMap { number in
            let text = number <= source.count ? source[number - 1].trimmingCharacters(in: .whitespaces) : ""
            let beginsFunction = text.hasSuffix("{") && (text.contains("func ") || text.contains("init("))
            return text == "}" || beginsFunction ? nil : "\(name):\(number): \(text)"
        }
    }

    /// Parses `FILE:LINE:COLUMN`; `nil` for a function's name and for code that the compiler generated.
    private static func line(_ text: Substring) -> Line? {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).dropLast()
        let file = parts.dropLast().joined(separator: ":")
        guard file.hasSuffix(".swift"), let number = parts.last.flatMap({ Int($0) }), number > 0 else { return nil }
        return Line(file: file, number: number)
    }

    private static func symbolize(_ addresses: [UInt64]) throws -> String {
        var text = ""
        // The length of a command line is limited.
        for start in stride(from: 0, to: addresses.count, by: 20_000) {
            let (process, output) = (Process(), Pipe())
            process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
            process.arguments =
                ["llvm-symbolizer", "--no-demangle", "--obj=\(Bundle.main.executablePath ?? CommandLine.arguments[0])"]
                + addresses[start...].prefix(20_000).map { "0x" + String($0, radix: 16) }
            process.standardOutput = output
            process.standardError = FileHandle.nullDevice
            do { try process.run() } catch { throw UsageError("llvm-symbolizer cannot start: \(Files.reason(error))") }
            text += String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
            process.waitUntilExit()
            guard process.terminationStatus == 0 else { throw UsageError("llvm-symbolizer is missing or failed") }
        }
        return text
    }
}
