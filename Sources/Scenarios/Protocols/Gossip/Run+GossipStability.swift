import MeshCore
import Simulator

extension Run {
    func checkGossipStability() -> StabilityResult { .untested(UntestedReason("not written yet", "")) }
}
