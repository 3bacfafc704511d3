import MeshCore
import Scenarios

/// Aims several faults together at single links and kinds of message.
///
/// A partition stops every part of a protocol at once. Deep bugs need one part to go on while another fails: a node
/// wins its election but replicates to one peer only, or a reply outlives the round that asked for it.
///
/// Source: Drăgoi et al., "Testing consensus implementations using communication closure", OOPSLA 2020.
extension FaultGenerator {
    /// The kinds of fault that can single out a kind of message.
    var messageFaults: [FaultKind] { [.loss, .loss, .reordering, .duplication].filter(allows) }

    /// Divides the window into phases, each with a few faults of messages and perhaps of a node at such a message.
    mutating func addCombinations(among kinds: [Bytes]) {
        // Each run favours some messages and some faults, so that these meet.
        let kinds: [Bytes] =
            kinds + [Bytes](repeating: draws.one(of: kinds), count: kinds.count * draws.number(0...2) / 2)
        let faults: [FaultKind] = messageFaults + [FaultKind](repeating: draws.one(of: messageFaults), count: 2)
        let most: Int = draws.number(1...3)
        let strikeShare: Int = draws.one(of: [0, 10, 20])
        let longest: Milliseconds = timeout * draws.number(2...6) / 2
        var time: Milliseconds = window.lowerBound
        while time + timeout / 2 < window.upperBound {
            let length: Milliseconds = min(draws.number(longest / 4...longest) + 1, window.upperBound - time)
            for _ in 0..<draws.number(1...most) {
                let kind: Bytes = draws.one(of: kinds)
                let links: Scenario.Links = chooseDirectedLinks()
                let rule: Scenario.LinkRule = .init(
                    links: links, kinds: [kind], conditions: chooseFate(draws.one(of: faults), until: time + length))
                add(Scenario.TimelineEvent(at: time, .degrade(rule), for: length))
                if draws.chance(strikeShare) { addStrike(at: kind, during: time...time + length) }
            }
            time += length
        }
    }

    /// The links from or to one node, with one peer, several or all; or else every link.
    private mutating func chooseDirectedLinks() -> Scenario.Links {
        let index: Int = draws.number(0...nodes.count - 1)
        let node: Scenario.Target = calm?.hasLeaders == true && draws.chance(40) ? .leader : .node(nodes[index])
        if draws.chance(15) { return .every }
        let peers: Scenario.Target =
            draws.chance(40) ? .rest : .random(.fixed(Int64(draws.number(1...max(nodes.count - 2, 1)))), of: .all)
        return draws.chance(50) ? .init(from: node, to: peers) : .init(from: peers, to: node)
    }

    /// Every message is lost, is late by up to several timeouts, or comes once in time and once late.
    private mutating func chooseFate(_ fault: FaultKind, until end: Milliseconds) -> Scenario.LinkConditions {
        var conditions: Scenario.LinkConditions = Scenario.LinkConditions()
        if fault == .loss { conditions.loss = .fixed(.one) }
        if fault == .duplication { conditions.duplicate = .fixed(.one) }
        if fault != .loss, allows(.reordering) {
            // The quiet time begins four timeouts after the window, and no message may be later.
            let delay: Milliseconds = min(draws.magnitude(timeout, timeout * 8), window.upperBound - end + timeout * 4)
            conditions.reorder = Scenario.Reorder(share: .fixed(.one), by: delay.setting)
        }
        return conditions
    }

    /// Hits the sender or the receiver of such a message, just as it handles one.
    private mutating func addStrike(at kind: Bytes, during phase: ClosedRange<Milliseconds>) {
        let faults: [FaultKind] = [.kills, .powerFailures, .partitions].filter(allows)
        guard !faults.isEmpty else { return }
        var aim: Scenario.Aim = chooseAim(at: Scenario.Point(draws.chance(50) ? .send : .receive, kind))
        aim.count = Int64(draws.magnitude(1, nodes.count))
        aim.until = phase.upperBound.setting
        let strike: Strike = Strike(
            time: phase.lowerBound, length: draws.number(timeout / 2...timeout * 2) + 1, victim: .any, aim: aim)
        add(Source(draws.one(of: faults)), strike, until: window.upperBound)
    }
}
