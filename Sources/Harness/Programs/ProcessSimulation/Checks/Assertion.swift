import Foundation
import MeshCore

/// A line that an SDK of Antithesis writes when an assertion is declared or evaluated.
package struct Assertion {
    package let message: String
    /// Whether the program has reached the assertion; otherwise the line only declares it.
    package let isHit: Bool
    package let isViolated: Bool
    /// Whether this line satisfies what some run of a campaign must; `nil` if nothing must.
    package let isMarkSatisfied: Bool?
    /// The place in the source and the program's details, to follow the message.
    package let details: String

    package init?(_ line: [UInt8]) {
        // Python writes the bytes of a file name that is not UTF-8 as lone surrogates.
        let repaired = { String(decoding: line, as: UTF8.self).replacingOccurrences(of: "\\udc", with: "\\u00") }
        let parsed = (try? JSON(parsing: line)) ?? (try? JSON(parsing: Array(repaired().utf8)))
        guard let json = parsed?["antithesis_assert"], let message = json["message"]?.string else { return nil }
        self.message = message
        isHit = json["hit"]?.bool ?? true
        let (holds, mustHit) = (json["condition"]?.bool ?? false, json["must_hit"]?.bool ?? true)
        switch json["assert_type"]?.string {
        case "sometimes": (isViolated, isMarkSatisfied) = (false, isHit && holds)
        case "reachability": (isViolated, isMarkSatisfied) = (isHit && !mustHit, mustHit ? isHit : nil)
        case _: (isViolated, isMarkSatisfied) = (isHit && !holds, mustHit ? isHit : nil)
        }
        let location = json["location"]
        let place = location?["file"]?.string.map { " at \($0):\(location?["begin_line"]?.int ?? 0)" } ?? ""
        let values = json["details"].map { String(decoding: $0.encoded(.minimal), as: UTF8.self) } ?? "null"
        details = place + (["null", "{}"].contains(values) ? "" : ": \(values)")
    }
}
