import MeshCore

/// A list of keyword-value settings that may appear in any order in a section or statement.
protocol SettingList {
    /// Passes every setting to the coder, in the order of the canonical text.
    mutating func code<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure)
}

extension SettingList {
    /// The keywords of all settings.
    var words: [Bytes] {
        var list = self
        var collector = KeywordCollector()
        list.code(by: &collector)
        return collector.found
    }
}

private struct KeywordCollector: StatementCoder {
    typealias Failure = Never

    var found: [Bytes] = []

    mutating func hasSetting(_ word: Bytes, _: Bool) -> Bool {
        found.append(word)
        return false
    }
}

extension StatementCoder {
    mutating func field<Value>(
        _ word: Bytes, _ setting: inout Scenario.Setting<Value>?, _ dimension: Dimension
    ) throws(Failure) {
        guard try hasSetting(word, setting != nil) else { return }
        setting = try self.setting(setting ?? .fixed(Value(smallestUnits: 0)), dimension)
    }

    /// Codes a setting that takes a single value, not a range.
    mutating func field<Value: Scenario.Countable>(
        _ word: Bytes, fixed value: inout Value?, _ dimension: Dimension
    ) throws(Failure) {
        guard try hasSetting(word, value != nil) else { return }
        let setting = try self.setting(.fixed(value ?? Value(smallestUnits: 0)), dimension)
        if case .drawn = setting { try reject("\"\(word)\" takes one value, not a range") }
        value = setting.value
    }

    mutating func field(
        _ word: Bytes, _ range: inout Scenario.IntervalRange?, _ dimension: Dimension
    ) throws(Failure) {
        guard try hasSetting(word, range != nil) else { return }
        range = try self.range(range ?? Scenario.IntervalRange(.zero, .zero), dimension)
    }

    mutating func field(_ word: Bytes, _ flag: inout Bool?) throws(Failure) {
        guard try hasSetting(word, flag != nil) else { return }
        flag = try choice(flag ?? true, among: Keywords.flags, "\"on\" or \"off\"")
    }
}

extension Parser {
    /// Parses settings until the end of the line; each may appear once in its scope, which defaults to the section.
    mutating func settings<List: SettingList>(
        _ list: inout List, of name: Bytes, scope: Bytes? = nil
    ) throws(Scenario.ParseError) {
        settingScope = scope ?? name
        defer { settingScope = nil }
        repeat {
            guard try acceptSetting(of: &list) else { throw unknown("setting", in: name, .setting) }
        } while !isAtEnd
    }

    /// Parses one setting, if one comes next.
    mutating func acceptSetting<List: SettingList>(of list: inout List) throws(Scenario.ParseError) -> Bool {
        settingStart = position
        try list.code(by: &self)
        return position > settingStart
    }

    mutating func hasSetting(_ word: Bytes, _ isPresent: Bool) throws(Scenario.ParseError) -> Bool {
        // Settings may appear in any order, so each pass over the list consumes at most one.
        guard position == settingStart else { return false }
        if let token = current, isAhead(word) {
            if let settingScope {
                try requireUnique(word, in: settingScope, at: token)
            } else if isPresent {
                throw error("\(displayText(token)) is given twice", at: token)
            }
        }
        return accept(word)
    }
}
