import MeshCore

/// The sequence of commands that the tabs of a room have applied.
struct CommandHistory: Sendable {
    /// For each index, the state of the tab that reached it first, which is a hash of all commands so far.
    private var states: [(state: UInt64, node: NodeID)] = []
    /// By command: `true` if it was applied, and `false` if its call has failed without effect.
    private var outcomes: SortedMap<UInt64, Bool> = SortedMap()
    /// Whether the states of two tabs were compared.
    private(set) var isShared: Bool = false

    var count: UInt64 { UInt64(states.count) }

    /// Takes a tab's output, and returns how it contradicts the earlier ones.
    mutating func objection(to output: SimulatedTab.Output, at node: NodeID) -> String? {
        if case .proposed(let number, let isApplied) = output {
            defer { outcomes[number] = isApplied }
            guard isApplied != (outcomes[number] ?? false) else { return nil }
            return isApplied ? "#\(number) is confirmed, but was not applied" : "#\(number) is refused, but was applied"
        }
        guard case .applied(let number, let index, let state) = output else { return nil }
        if index >= 1, index <= count {
            let first = states[Int(index) - 1]
            if first.node != node { isShared = true }
            return first.state == state ? nil : "\(node) and \(first.node) differ after \(index) commands"
        }
        guard let number, index == count + 1 else { return "\(node) has skipped to command \(index)" }
        states.append((state, node))
        defer { outcomes[number] = true }
        return outcomes[number].map { $0 ? "#\(number) is applied twice" : "#\(number) was refused, but is applied" }
    }
}
