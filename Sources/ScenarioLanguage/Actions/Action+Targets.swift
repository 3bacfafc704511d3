import MeshCore

extension Scenario.Action {
    /// The action's targets, in source order.
    package var targets: [Scenario.Target] {
        var found: [Scenario.Target] = []
        _ = mapped { target in
            found.append(target)
            return target
        }
        return found
    }

    /// Returns the action with every target transformed, in source order, or `nil` if a required target maps to `nil`.
    package func mapped(_ change: (Scenario.Target) -> Scenario.Target?) -> Scenario.Action? {
        replacing(change) { coded(by: &$0) }
    }
}

extension Scenario.Claim {
    /// Returns the claim with every target transformed, or `nil` if any target maps to `nil`.
    package func mapped(_ change: (Scenario.Target) -> Scenario.Target?) -> Scenario.Claim? {
        replacing(change) { coded(by: &$0) }
    }
}

extension Scenario.Event {
    /// Returns the event with every target transformed, or `nil` if any target maps to `nil`.
    package func mapped(_ change: (Scenario.Target) -> Scenario.Target?) -> Scenario.Event? {
        replacing(change) { coded(by: &$0) }
    }
}

extension Scenario.Condition {
    /// Returns the condition with every target transformed, or `nil` if any target maps to `nil`.
    package func mapped(_ change: (Scenario.Target) -> Scenario.Target?) -> Scenario.Condition? {
        replacing(change) { coded(by: &$0) }
    }
}

extension Scenario.Links {
    /// Returns the links with both endpoints transformed, or `nil` if either maps to `nil`.
    package func mapped(_ change: (Scenario.Target) -> Scenario.Target?) -> Scenario.Links? {
        replacing(change) { $0.links(self) }
    }
}

private func replacing<Part>(
    _ change: (Scenario.Target) -> Scenario.Target?, _ code: (inout TargetMapper) -> Part
) -> Part? {
    withoutActuallyEscaping(change) { change in
        var coder = TargetMapper(change: change)
        let coded = code(&coder)
        return coder.hasLostTarget ? nil : coded
    }
}

private struct TargetMapper: StatementCoder {
    typealias Failure = Never

    let change: (Scenario.Target) -> Scenario.Target?
    /// Whether a required target was mapped to `nil`.
    var hasLostTarget = false

    mutating func target(_ target: Scenario.Target, as use: Parser.TargetUse) -> Scenario.Target {
        guard let changed = change(target) else {
            hasLostTarget = true
            return target
        }
        return changed
    }

    /// If the recipient maps to `nil`, the request goes to the leader.
    mutating func recipient(_ target: Scenario.Target?) -> Scenario.Target? { target.flatMap(change) }

    mutating func groups(_ groups: [Scenario.Target]) -> [Scenario.Target] {
        let left = groups.compactMap(change)
        hasLostTarget = left.isEmpty || left == [.rest]
        return left
    }
}
