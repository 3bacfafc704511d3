import MeshCore

extension ScenarioPrinter {
    @discardableResult
    mutating func target(_ target: Scenario.Target, as _: Parser.TargetUse = .nodes) -> Scenario.Target {
        switch target {
        case .node(let node): text(node.description)
        case .nodes(let first, let last): text("\(first)..\(last)")
        case .group(let name): word(name)
        case .region(let name):
            word("region")
            word(name)
        case .leader: word("leader")
        case .previousLeader: words("previous leader")
        case .followers: word("followers")
        case .random(.fixed(1), of: .followers): words("random follower")
        case .random(let count, of: let set):
            word("random")
            setting(count)
            if set != .all {
                word("of")
                self.target(set)
            }
        case .share(let share, of: let set):
            setting(share)
            word("of")
            if set == .all { word("nodes") } else { self.target(set) }
        case .healthy: word("healthy")
        case .minority: word("minority")
        case .majority: word("majority")
        case .all: word("all")
        case .rest: word("rest")
        case .crashed: word("crashed")
        case .paused: word("paused")
        case .any: word("any")
        case .allBut(let excluded):
            words("all but")
            self.target(excluded)
        case .list(let parts):
            word("{")
            for index in 0..<parts.count {
                if index > 0 { attach(",") }
                self.target(parts[index])
            }
            attach("}")
        }
        return target
    }
}

extension Scenario.Target {
    /// Whether a sentence about the target says `know` and not `knows`.
    var isPlural: Bool {
        switch self {
        case .node, .leader, .previousLeader, .minority, .majority, .any, .group, .region: return false
        case .nodes, .followers, .all, .rest, .crashed, .paused, .allBut, .list, .share, .healthy: return true
        case .random(let count, _): return count != .fixed(1)
        }
    }
}
