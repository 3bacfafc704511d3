package import CommandSupport
import Foundation
import MeshCore
package import Scenarios

package struct ScenarioFile: Sendable {
    package var path: String
    package var scenario: Scenario

    /// Throws if this machine cannot run the scenario.
    package func checkRunnable() throws { try scenario.kind.checkRunnable(self) }
}

/// The parse errors of a scenario file, rendered for a terminal.
package struct ScenarioError: Error {
    package var text: String

    package init(text: String) { self.text = text }
}

extension Files {
    /// The maximum size of a scenario, 1 MiB.
    private static let scenarioLimit: Int = 1 << 20

    /// Parses a scenario file, and warns about lines whose meaning differs in the newest format of the language.
    ///
    /// - Throws: `UsageError` if it cannot be read; `ScenarioError` with all its parse errors.
    package static func read(_ path: String, warns: Bool = true) throws -> ScenarioFile {
        let source = try bytes(path, limit: scenarioLimit)
        do {
            var scenario = try SubjectCatalog.current.parse(source)
            scenario.kind.resolvePaths(in: &scenario, ofFile: path)
            if warns {
                let text = scenario.warnings.prefix(20).map { $0.render(source: source, file: path) }.joined()
                Terminal.write(text, to: .standardError)
            }
            return ScenarioFile(path: path, scenario: scenario)
        } catch {
            throw ScenarioError(text: error.errors.map { $0.render(source: source, file: path) }.joined())
        }
    }
}
