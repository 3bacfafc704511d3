import MeshCore
import Simulator

/// The result of checking a stability property.
enum StabilityResult {
    case holds
    case broken(Violation)
    /// The run had no period to which the property applies.
    case untested(UntestedReason)
}

/// Checks the stability properties of the built-in protocols.
extension Run {
    /// The steady periods of the run so far, in order.
    var steadyPeriodsSoFar: [SteadyPeriod] { steadyPeriods.all(until: simulation.now) }

    /// Checks a stability property at the end of the run; returns `nil` for any other property.
    func checkStability(_ property: Property) -> StabilityResult? {
        if property == StabilityProperties.raft { return checkRaftStability() }
        if property == StabilityProperties.membership { return checkMembershipStability() }
        if property == StabilityProperties.gossip { return checkGossipStability() }
        if property == StabilityProperties.broadcast { return checkBroadcastStability() }
        return nil
    }
}
