import MeshCore
import Simulator

/// What shrinking preserves of a failure: the property and the check that found it, but not the violation's text.
///
/// A text may contain any value of the run, so a smaller run with the same bug often has another text.
struct FailureIdentity: Equatable {
    private let property: Property
    private var site: Violation.Site

    /// Returns `nil` if the run has no violation.
    init?(_ report: Report) {
        guard let violation = report.violation else { return nil }
        property = violation.property
        site = violation.site
        // The site of an expectation is its line in the scenario, whose nodes the shrinker may renumber.
        let label = FailureSignature.brokenClaim(report).map { Array($0.description.utf8) } ?? site.label.storage
        site.label = FailureSignature.shape(of: label)
    }
}
