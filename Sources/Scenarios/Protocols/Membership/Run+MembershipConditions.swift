import MeshCore
import Simulator

/// Evaluates conditions and eventual properties of the failure detectors.
extension Run {
    /// Reads a node's belief about another from its state; conditions use its reports instead, which are cheaper.
    func belief(_ observer: NodeID, _ subject: NodeID) -> Belief {
        if let swim = simulation[observer].swim { return Belief(swim.status(of: subject)) }
        switch simulation[observer].heartbeat?.status(of: subject) {
        case .connected: return .alive
        case .suspect: return .suspect
        case .dead: return .dead
        case .disconnected:
            return checkers.membership.belief(of: observer, about: subject) == .left ? .left : .unknown
        case nil: return .unknown
        }
    }

    func isBelieved(
        _ target: Scenario.Target, _ membership: Scenario.Membership, _ extent: Scenario.Quantifier,
        among observers: [NodeID]
    ) -> Bool {
        holds(for: target) { subject in
            var agreeing = 0
            var asked = 0
            for observer in observers where observer != subject {
                asked += 1
                if matches(belief(observer, subject, comparedWith: membership), membership) { agreeing += 1 }
            }
            switch extent {
            case .everywhere: return agreeing == asked
            case .somewhere: return agreeing > 0
            case .nowhere: return agreeing == 0
            }
        }
    }

    /// Returns the belief to compare with a status: the reported one, except that nodes do not report evictions.
    func belief(_ observer: NodeID, _ subject: NodeID, comparedWith membership: Scenario.Membership) -> Belief {
        membership == .unknown ? belief(observer, subject) : checkers.membership.belief(of: observer, about: subject)
    }

    /// Returns a view that differs from the truth: observers must consider each other alive, and no stopped node.
    ///
    /// - Complexity: O(n²).
    func firstWrongView(among observers: [NodeID]) -> (observer: NodeID, subject: NodeID, belief: Belief)? {
        let members = observers.filter { !simulation[$0].hasLeftMembership }
        let gone = simulation.nodes.filter {
            [.crashed, .paused].contains(simulation.status(of: $0)) || simulation[$0].hasLeftMembership
        }
        for observer in members {
            for subject in gone {
                let belief = belief(observer, subject)
                if belief == .alive || belief == .suspect { return (observer, subject, belief) }
            }
            for subject in members where subject != observer {
                let belief = belief(observer, subject)
                if belief != .alive { return (observer, subject, belief) }
            }
        }
        return nil
    }

    /// Returns whether a belief matches a status of the scenario language.
    ///
    /// An evicted member keeps its last status, dead or left.
    func matches(_ belief: Belief, _ membership: Scenario.Membership) -> Bool {
        switch membership {
        case .alive: belief == .alive
        case .suspected: belief == .suspect
        case .dead: belief == .dead
        case .left: belief == .left
        case .unknown: belief == .unknown
        }
    }

    /// Returns the violation, if any, of an eventual membership property among the healthy nodes `up`.
    func membershipViolation(of property: Property, among up: [NodeID], at now: Instant) -> Violation? {
        let members = up.filter { !simulation[$0].hasLeftMembership }
        if property == MembershipProperties.contradiction {
            let delay = scenario.cluster.configuration.recoveryTime(for: property, nodeCount: simulation.nodeCount)
            return checkers.membership.checkContradiction(observers: members, at: now, allowing: delay) {
                belief($0, $1)
            }
        }
        if property == MembershipProperties.quiescence {
            return checkers.membership.checkQuiescence(observers: members, at: now) {
                simulation[$0].swim?.rumorCount ?? 0
            }
        }
        if property == MembershipProperties.metadata {
            return checkers.membership.checkMetadata(observers: members, at: now) {
                simulation[$0].swim?.metadata(of: $1) ?? Swim.Metadata()
            }
        }
        let gone = simulation.nodes.filter { [.crashed, .paused].contains(simulation.status(of: $0)) }
        let result = checkers.membership.checkCompletenessAndAccuracy(
            observers: members, gone: gone, isLossy: scenario.network.losesMessages, at: now
        ) { belief($0, $1) }
        return property == MembershipProperties.completeness ? result.completeness : result.accuracy
    }
}
