import MeshCore

extension ScenarioPrinter: StatementCoder {
    typealias Failure = Never

    package mutating func action(_ action: Scenario.Action) { _ = action.coded(by: &self) }

    mutating func aim() {
        guard let aim = lineAim.take() else { return }
        word(aim.isBefore ? "before" : "after")
        word(aim.point.kind.noun)
        if aim.count != 1 { text("\(aim.count)") }
        if aim.point.kind.verb != nil { _ = text(aim.point.pattern, "", after: "of") }
        _ = setting(aim.until, .time, ifAfter: "until")
    }

    mutating func option(_ word: Bytes?, _ isPresent: Bool) -> Bool {
        if isPresent, let word { self.word(word) }
        return isPresent
    }

    mutating func hasSetting(_ word: Bytes, _ isPresent: Bool) -> Bool {
        if isPresent { beginSetting(word) }
        return isPresent
    }

    mutating func nextLine(hasGaps: Bool) { beginSettings(hasGaps: hasGaps) }

    mutating func groups(_ groups: [Scenario.Target]) -> [Scenario.Target] {
        for index in 0..<groups.count {
            if index > 0 { word("|") }
            target(groups[index])
        }
        return groups
    }

    mutating func rule(_ rule: Scenario.LinkRule) -> Scenario.LinkRule {
        settings(rule.conditions)
        if rule.links != .every {
            word("on")
            links(rule.links)
        }
        kinds(rule.kinds)
        return rule
    }

    mutating func number(_ number: UInt64, _ what: String) -> UInt64 {
        text("\(number)")
        return number
    }

    mutating func text(_ text: Bytes, _ what: String) -> Bytes {
        string(text)
        return text
    }

    mutating func choice<Value: Equatable & Sendable>(
        _ value: Value, among cases: [(word: Bytes, value: Value)], _ what: String?
    ) -> Value {
        word(Keywords.word(value, in: cases))
        return value
    }
}
