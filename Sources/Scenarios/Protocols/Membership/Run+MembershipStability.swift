import MeshCore
import Simulator

extension Run {
    func checkMembershipStability() -> StabilityResult { .untested(UntestedReason("not written yet", "")) }
}
