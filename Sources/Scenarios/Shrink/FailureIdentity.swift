package import MeshCore
package import Simulator

/// What shrinking preserves of a failure: the property and the check that found it, but not the violation's text.
///
/// A text may contain any value of the run, so a smaller run with the same bug often has another text.
struct FailureIdentity: Equatable {
    private let property: Property
    private var site: Violation.Site
    /// `all know "k"` also fails once the line that sets the key is gone, but that is another failure.
    private let lacksInput: Bool

    /// Returns `nil` if the run has no violation.
    init?(_ report: Report, lacksInput: Bool) {
        guard let violation = report.violation else { return nil }
        self.lacksInput = lacksInput
        property = violation.property
        site = violation.site
        // The site of an expectation is its line in the scenario, whose nodes the shrinker may renumber.
        let label = FailureSignature.brokenClaim(report).map { Array($0.description.utf8) } ?? site.label.storage
        site.label = FailureSignature.shape(of: label)
    }
}

extension Violation {
    /// Returns the violation as an anomaly in a history, whose text begins with this name.
    package func classified(as anomaly: Bytes) -> Violation {
        // The checkers of orders have one name for all that they find, such as both a lost and a duplicated element.
        let isOrder: Bool = anomaly == "not-linearizable" || anomaly == "not-sequential"
        var violation: Violation = labeled(isOrder ? Bytes(Array(text.utf8)) : "")
        violation.site.anomaly = anomaly
        return violation
    }
}

/// The circumstances of a run in which a correct protocol may fail too.
struct Excuses: OptionSet {
    let rawValue: UInt8

    /// At least a third of the nodes were Byzantine.
    private static var tooFewHonestNodes: Excuses { Excuses(rawValue: 1) }
    /// A client used a Byzantine node, which gives it no guarantees.
    private static var storeAtByzantineNode: Excuses { Excuses(rawValue: 2) }
    private static var operationAtByzantineNode: Excuses { Excuses(rawValue: 4) }
}

extension Excuses {
    init<Tested: Subject>(_ run: BasicRun<Tested>) {
        self = []
        if run.byzantineCount * 3 >= run.simulation.nodeCount { insert(.tooFewHonestNodes) }
        let served = run.servedByByzantineNode
        if served.store { insert(.storeAtByzantineNode) }
        if served.own { insert(.operationAtByzantineNode) }
    }
}

extension Report {
    /// Whether the same check has found the same property broken in both runs.
    package func hasSameFailure(as other: Report) -> Bool {
        verdict == .broken && FailureIdentity(self, lacksInput: false) == FailureIdentity(other, lacksInput: false)
    }
}
