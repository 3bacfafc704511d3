/// Symmetry reduction: a state stands for all states that differ from it only in the names of symmetric nodes.
///
/// Source: Ip and Dill, "Better verification through symmetry", 1996.
extension StateSpace {
    /// Returns every permutation of `0..<count` that moves only these indices, the identity first.
    static func renamings(of symmetric: [Int], among count: Int) -> [[Int]] {
        guard symmetric.count > 1 else { return [] }
        var renamings = [Array(0..<count)]
        for (position, index) in symmetric.enumerated() {
            renamings += symmetric[..<position].flatMap { other in
                renamings.map { renaming in renaming.map { $0 == index ? other : ($0 == other ? index : $0) } }
            }
        }
        return renamings
    }

    /// Writes a state with its nodes renamed, unless its nodes alone show that it follows `bound`.
    ///
    /// - Returns: Whether the state was written in full.
    @discardableResult
    func rename(_ state: [UInt32], by renaming: Int, into renamed: inout [UInt32], bound: [UInt32] = []) -> Bool {
        renamed.removeAll(keepingCapacity: true)
        renamed.append(contentsOf: state)
        for node in 0..<rules.nodeCount {
            renamed[renamings[renaming][node]] = nodes.image(of: state[node], under: renaming)
        }
        for node in 0..<min(rules.nodeCount, bound.count) where renamed[node] != bound[node] {
            guard renamed[node] < bound[node] else { return false }
            break
        }
        renamed[monitorIndex] = monitors.image(of: state[monitorIndex], under: renaming)
        let exclusive = Int(state[exclusiveIndex]) - 1
        if exclusive >= 0 { renamed[exclusiveIndex] = UInt32(renamings[renaming][exclusive] + 1) }
        func link(_ message: UInt32) -> (Int, Int) {
            let summary = messages.summaries[Int(message)]
            return (renamings[renaming][summary.sender], renamings[renaming][summary.node])
        }
        if rules.links.areOrdered { renamed[messagesIndex...].sort { link($0) < link($1) } }
        for index in messagesIndex..<state.count {
            renamed[index] = messages.image(of: renamed[index], under: renaming)
        }
        if !rules.links.areOrdered { renamed[messagesIndex...].sort() }
        return true
    }

    func findLeastRenaming(of state: [UInt32], _ least: inout [UInt32], _ renamed: inout [UInt32]) {
        rename(state, by: 0, into: &least)
        for renaming in 1..<renamings.count where rename(state, by: renaming, into: &renamed, bound: least) {
            if renamed.lexicographicallyPrecedes(least) { swap(&least, &renamed) }
        }
    }
}

/// Tests the claim that nodes are symmetric: deliveries that differ only in names must have such outcomes too.
///
/// It compares the deliveries that the search executes, so it can refute the claim but not prove it.
struct SymmetryCheck: Sendable {
    private var deliveries = WordTable()
    private var outcomes: [[UInt32]] = []

    /// Records a delivery under every renaming, and returns whether it agrees with the earlier ones.
    mutating func add(message: UInt32, to node: UInt32, _ outcome: StateSpace.Outcome, in space: StateSpace) -> Bool {
        for renaming in space.renamings.indices {
            let key = [
                space.nodes.image(of: node, under: renaming), space.messages.image(of: message, under: renaming),
            ]
            let sent = space.sentMessages.lists[outcome.sent].map { space.messages.image(of: $0, under: renaming) }
            let result = [space.nodes.image(of: outcome.node, under: renaming)] + sent.sorted()
            let (number, isNew) = deliveries.insert(key.span)
            if isNew { outcomes.append(result) }
            guard outcomes[number] == result else { return false }
        }
        return true
    }
}
