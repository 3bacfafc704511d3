import CommandTestKit
import Foundation
import Testing

@Suite("Mutants")
struct MutantTests {
    @Test("The command contains no mutants")
    func absent() throws {
        let core = MeshCommand.root.appendingPathComponent("Sources/MeshCore")
        let prefix = "    public static var "
        let names = try FileManager.default.subpathsOfDirectory(atPath: core.path).filter { $0.contains("/Mutant+") }
            .flatMap { try String(contentsOf: core.appendingPathComponent($0), encoding: .utf8).split(separator: "\n") }
            .filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count).prefix { $0 != ":" }) }
        #expect(names.count >= 30)
        let command = try Data(contentsOf: MeshCommand.executable)
        // Case names appear in a binary: a case of another enumeration shows that the search would find one.
        #expect(command.range(of: Data("preCandidate".utf8)) != nil)
        for name in names { #expect(command.range(of: Data(name.utf8)) == nil, "\(name) is in the command") }
    }
}
