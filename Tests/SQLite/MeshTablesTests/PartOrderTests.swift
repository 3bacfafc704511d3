import Foundation
import Testing

/// Every part can name every other one, so only this test keeps their dependencies free of cycles.
struct PartOrderTests {
    @Test func `A part of the database uses only those that are listed before it`() throws {
        let folder = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../../Sources/SQLite/MeshTables")
            .standardized.path
        func lines(of file: String) throws -> [Substring] {
            try String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8).split(separator: "\n")
        }
        let parts: [(name: Substring, type: Substring)] = try lines(of: "DatabaseParts.swift").compactMap { line in
            line.firstMatch(of: /lazy var (\w+): (\w+)/).map { ($0.1, $0.2) }
        }
        try #require(parts.count > 1)
        for file in try FileManager.default.subpathsOfDirectory(atPath: folder) where file.hasSuffix(".swift") {
            let type = file.split(separator: "/").last?.prefix { $0.isLetter }
            guard let position = parts.firstIndex(where: { $0.type == type }) else { continue }
            let code = try lines(of: file).filter { !$0.drop { $0 == " " }.hasPrefix("//") }
            let words = code.flatMap { $0.split { !$0.isLetter && $0 != "." } }
            let receivers = words.compactMap { $0.split(separator: ".").dropLast().first { $0 != "parts" } }
            let later = Set(parts[(position + 1)...].map { $0.name }).intersection(receivers)
            #expect(later.isEmpty, "\(file)")
        }
    }
}
