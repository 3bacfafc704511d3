import MeshCore
import Simulator

extension Run {
    func checkRaftStability() -> StabilityResult { .untested(UntestedReason("not written yet", "")) }
}
