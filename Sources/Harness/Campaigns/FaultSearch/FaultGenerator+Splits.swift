import MeshCore
import Scenarios

/// Splits the cluster anew at each election, or at another point, so that every round has another quorum.
///
/// The splits overlap and end at different times, so the nodes that one round left behind meet those of another.
extension FaultGenerator {
    mutating func addSplits(_ calm: CalmRun) {
        let other: Scenario.Point? = choosePoint(among: calm.survey.entries.rarestFirst)?.point
        guard let point = calm.hasLeaders && draws.chance(70) ? Scenario.Point(.election) : other else { return }
        var time: Milliseconds = 0
        while time + timeout < window.upperBound {
            let end: Milliseconds = min(time + draws.number(timeout / 2...timeout) + 1, window.upperBound)
            let count: Int = draws.number(0...(nodes.count - 1) / 2)
            let group: Scenario.Target = count == 0 ? .any : .list([.any, .random(.fixed(Int64(count)), of: .all)])
            var line: Scenario.TimelineEvent = .init(
                at: time, .isolate(group), for: draws.number(timeout...timeout * 4))
            line.aim = chooseAim(at: point)
            line.aim?.until = end.setting
            if draws.chance(80) { add(line) }
            time = end
        }
    }
}
