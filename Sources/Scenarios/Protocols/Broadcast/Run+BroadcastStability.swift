import MeshCore
import Simulator

extension Run {
    func checkBroadcastStability() -> StabilityResult { .untested(UntestedReason("not written yet", "")) }
}
