import MeshCore
import Scenarios

/// Keeps two sides of the cluster apart, so that they compete for the one node that both reach.
///
/// Their quorums meet only in that node, so whatever it forgets or hears too late decides.
extension FaultGenerator {
    mutating func addRivalry(_ calm: CalmRun) {
        var others: [NodeID] = nodes
        let middle: Scenario.Target = .node(others.remove(at: draws.number(0...others.count - 1)))
        let sides: [Scenario.Target] = [others[..<(others.count / 2)], others[(others.count / 2)...]].map { side in
            side.count == 1 ? .node(side[side.startIndex]) : .list(side.map { .node($0) })
        }
        let apart: Scenario.Links = Scenario.Links(from: sides[0], to: sides[1], isBothWays: true)
        add(Scenario.TimelineEvent(at: 0, .cut(apart), for: window.upperBound))
        if allows(.kills), allows(.powerFailures), allows(.disks), draws.chance(25) {
            return addHandovers(between: sides, through: middle)
        }
        let restarts: Int = allows(.kills) ? draws.one(of: [0, 2, 4, 4]) : 0
        for _ in 0..<restarts { addRestarts(of: middle, calm) }
        var time: Milliseconds = window.lowerBound
        while time + timeout < window.upperBound {
            let side: Scenario.Target = draws.one(of: sides)
            let links: Scenario.Links = draws.one(of: [
                .init(from: side, to: middle), .init(from: middle, to: side),
                .init(from: side, to: middle, isBothWays: true),
            ])
            let length: Milliseconds = draws.magnitude(timeout / 4, timeout * 3 / 2)
            let action: Scenario.Action = allows(.delays) && draws.chance(65) ? .clog(links) : .cut(links)
            add(Scenario.TimelineEvent(at: time, action, for: length))
            if draws.chance(restarts * 10) {
                add(Scenario.TimelineEvent(at: min(time + length, window.upperBound) - 1, .restart(middle)))
            }
            time += length + draws.number(0...timeout)
        }
    }

    /// Lets the middle node change sides, and often lose power just then, while its disk is stalled.
    private mutating func addHandovers(between sides: [Scenario.Target], through middle: Scenario.Target) {
        var time: Milliseconds = window.lowerBound
        while time + timeout < window.upperBound {
            let length: Milliseconds = min(draws.magnitude(timeout / 4, timeout * 3), window.upperBound - time)
            let links: Scenario.Links = .init(from: middle, to: draws.one(of: sides + [.rest]), isBothWays: true)
            add(Scenario.TimelineEvent(at: time, .cut(links), for: length))
            if draws.chance(50) {
                if draws.chance(50) { add(Scenario.TimelineEvent(at: time, .restart(middle))) }
                add(Scenario.TimelineEvent(at: time, .stallDisk(middle), for: length))
                add(Scenario.TimelineEvent(at: time + length - 1, .crash(middle, .losingUnsynced), for: 1))
            }
            time += length
        }
    }

    private mutating func addRestarts(of node: Scenario.Target, _ calm: CalmRun) {
        let points: [PointSurvey.Entry] = calm.survey.entries.filter {
            $0.point.kind == .send || $0.point.kind == .receive
        }
        guard let entry = choosePoint(among: points.rarestFirst) else { return }
        var line: Scenario.TimelineEvent = Scenario.TimelineEvent(at: 0, .restart(node))
        line.aim = Scenario.Aim(entry.point, isBefore: entry.point.kind.hasBefore)
        line.trigger = repetition(every: timeout / 2 + 1)
        add(line)
    }
}
