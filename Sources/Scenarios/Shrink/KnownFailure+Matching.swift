import MeshCore
package import ScenarioLanguage
import Simulator

extension Scenario.KnownFailure {
    /// Whether the text occurs in the property, the signature, the message or the evidence of a run's failure.
    package func matches(_ report: Report) -> Bool {
        guard report.verdict == .broken, let violation = report.violation, let signature = FailureSignature(report)
        else { return false }
        let needle: [UInt8] = text.storage
        let texts: [String] = [signature.name, signature.description, violation.text]
        return (texts + violation.evidence.map { $0.text }).contains { text in
            let bytes: [UInt8] = Array(text.utf8)
            return bytes.indices.contains { bytes[$0...].starts(with: needle) }
        }
    }
}
