package import HistoryCheckers
import MeshCore

/// The account of a campaign as a whole: its properties, its `sometimes` marks and the user's snapshot code.
package struct CampaignEvidence: Sendable {
    /// The rows that some run must close.
    package private(set) var account: EvidenceAccount = EvidenceAccount()
    /// What no run tested, although a pass does not need it.
    package private(set) var notes: [String] = []
    /// The untested lines of a built-in profile that too few scenarios had to be rows.
    package private(set) var rareLines: [String] = []

    /// The number of runs in which a built-in mark must be reached; the rarest is in one run of a hundred.
    private static var builtInMarkSampleSize: UInt64 { 1_000 }

    /// - Parameter isOwnCode: Whether the user has declared the lines, so that a pass must cover each of them.
    package init(_ lines: [PropertyTests], isOwnCode: Bool) {
        for line in lines {
            if line.isOptional {
                if isOwnCode, let reason = line.untested { notes.append("no run tested \(line.text): \(reason)") }
            } else if isOwnCode || line.runs >= PropertyTests.sampleSize {
                let gap = line.untested.map { EvidenceAccount.Gap($0, "--effective prints a scenario") }
                account.add(.property, Bytes(line.text), gap)
            } else if line.untested != nil {
                rareLines.append(line.text)
            }
        }
    }

    /// Adds the row of a mark that some runs evaluated, unless it is a fault point.
    package mutating func add(mark text: String, evaluations: UInt64, isSatisfied: Bool, isOwnCode: Bool) {
        guard Bytes(text).hasPrefix("sometimes "), isOwnCode || evaluations >= Self.builtInMarkSampleSize else {
            return
        }
        let gap = EvidenceAccount.Gap(
            "none of the \(evaluations) runs that evaluated it satisfied it",
            "run more seeds, or write a scenario that reaches it")
        account.add(.property, Bytes(text), isSatisfied ? nil : gap)
    }

    package var openRows: [(text: String, reason: String, advice: String, isMark: Bool)] {
        account.rows.compactMap { row in
            let text = String(decoding: row.name.slice, as: UTF8.self)
            return row.gap.map { (text, $0.reason, $0.advice, row.name.hasPrefix("sometimes ")) }
        }
    }
}
