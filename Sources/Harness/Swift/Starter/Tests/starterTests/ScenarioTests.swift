import Foundation
import MeshTesting
import Testing

@testable import starter

/// Runs the scenarios of the package.
struct ScenarioTests {
    // Add "crashes" once you have fixed the deliberate bug in Starter.swift.
    @Test("A scenario's properties hold for every seed", arguments: ["calm"])
    func scenario(_ name: String) throws {
        let package = URL(filePath: #filePath).appending(path: "../../..").standardized
        let text = try String(contentsOf: package.appending(path: "scenarios/\(name).mesh"), encoding: .utf8)
        try simulate(Starter.self, text, seeds: 1...20)
    }
}
