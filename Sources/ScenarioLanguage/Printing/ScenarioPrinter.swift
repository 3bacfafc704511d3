package import MeshCore

/// Prints the canonical text of a scenario: one statement per line, indented by two spaces.
struct ScenarioPrinter {
    /// The aim of the current line, until it is printed.
    var lineAim: Scenario.Aim?

    private(set) var bytes: [UInt8] = []

    /// Whether the next word needs a leading space.
    private var needsSpace = false

    /// Where the next setting of a ``SettingList`` is printed.
    private enum SettingPosition {
        case here
        case afterGap
        case onNewLine(after: Bytes?, hasGaps: Bool)
    }

    private var settingPosition = SettingPosition.here

    /// Begins a top-level line.
    mutating func begin(_ word: Bytes) {
        endLine()
        self.word(word)
    }

    /// Begins a section, with an empty line above it.
    mutating func beginSection(_ word: Bytes) {
        endLine()
        if !bytes.isEmpty { bytes.append(0x0a) }
        self.word(word)
    }

    /// Writes a section with a line for each of its statements, or nothing without any.
    mutating func section<Statement>(
        _ word: Bytes, _ statements: [Statement], _ write: (Statement, inout ScenarioPrinter) -> Void
    ) {
        guard !statements.isEmpty else { return }
        beginSection(word)
        for statement in statements {
            newLine()
            write(statement, &self)
        }
    }

    /// Writes a section of settings, or nothing when it equals an empty one.
    mutating func section<List: SettingList & Equatable>(_ word: Bytes, _ list: List, unlessEqualTo empty: List) {
        guard list != empty else { return }
        beginSection(word)
        beginSettings()
        settings(list)
    }

    /// Begins an indented line.
    mutating func newLine() {
        endLine()
        bytes.append(0x20)
        bytes.append(0x20)
    }

    /// Ends the current line, if it is not empty.
    mutating func endLine() {
        if let last = bytes.last, last != 0x0a { bytes.append(0x0a) }
        needsSpace = false
        settingPosition = .here
    }

    /// Places the following settings on a new line, after this keyword.
    mutating func beginSettings(after head: Bytes? = nil, hasGaps: Bool = true) {
        settingPosition = .onNewLine(after: head, hasGaps: hasGaps)
    }

    /// Writes the keyword of a setting.
    mutating func beginSetting(_ word: Bytes) {
        switch settingPosition {
        case .here: break
        case .afterGap: gap()
        case .onNewLine(let head, let hasGaps):
            newLine()
            if let head { self.word(head) }
            settingPosition = hasGaps ? .afterGap : .here
        }
        self.word(word)
    }

    mutating func settings<List: SettingList>(_ list: List) {
        var list = list
        list.code(by: &self)
    }

    /// Separates two settings on one line.
    mutating func gap() {
        bytes.append(0x20)
    }

    /// Writes a word, separated by a space from any previous word on the line.
    mutating func word(_ word: Bytes) {
        let punctuation = word.count == 1 ? word[0] : 0
        if needsSpace, punctuation != 0x3a { bytes.append(0x20) }
        bytes += word.storage
        // No space follows the first character of "{n1}" or "~2s".
        needsSpace = punctuation != 0x7b && punctuation != 0x7e
    }

    /// Writes a phrase of several keywords.
    mutating func words(_ text: Bytes) { word(text) }

    /// Writes generated text, such as a number.
    mutating func text(_ text: String) { word(Bytes(text)) }

    /// Writes text without a leading space.
    mutating func attach(_ text: Bytes) { bytes += text.storage }

    /// Writes a string in quotes.
    mutating func string(_ value: Bytes) {
        word(quoted(value))
    }

    /// Writes a setting's value or range.
    @discardableResult
    mutating func setting<Value>(
        _ setting: Scenario.Setting<Value>, _ dimension: Dimension = .time
    ) -> Scenario.Setting<Value> {
        let suffix = dimension.suffix
        switch setting {
        case .fixed(let value): text(value.description + suffix)
        case .drawn(let low, let high): text(low.description + suffix + ".." + high.description + suffix)
        }
        return setting
    }

    /// Writes a clock offset with its sign.
    @discardableResult
    mutating func difference(_ setting: Scenario.Setting<Interval>) -> Scenario.Setting<Interval> {
        switch setting {
        case .fixed(let value): text(signed(value))
        case .drawn(let low, let high): text(signed(low) + ".." + signed(high))
        }
        return setting
    }

    private func signed(_ interval: Interval) -> String {
        (interval.nanoseconds < 0 ? "" : "+") + interval.description
    }

    /// Writes a duration or a range of durations.
    @discardableResult
    mutating func range(_ range: Scenario.IntervalRange, _: Dimension = .time) -> Scenario.IntervalRange {
        text(range.description)
        return range
    }

}

extension Scenario.Quantity {
    /// The quantity in scenario syntax.
    func text(unit suffix: String = "") -> String {
        switch self {
        case .count(let value): "\(value)"
        case .time(let value): value.description
        case .share(let value): value.description
        case .size(let value): value.description + suffix
        case .rate(let value): value.description
        case .times(let range): range.description
        case .flag(let isOn): isOn ? "on" : "off"
        }
    }
}

extension Scenario.IntervalRange {
    /// The range in scenario syntax, or a single duration if its bounds are equal.
    fileprivate var description: String { low == high ? "\(low)" : "\(low)..\(high)" }
}

/// Quotes a byte string, escaping everything but printable UTF-8 so that any string round-trips.
package func quoted(_ value: Bytes) -> Bytes {
    var result: [UInt8] = [0x22]
    var index = 0
    while index < value.count {
        let byte = value.storage[index]
        let length = TerminalText.length(in: value.storage[...], at: index)
        if let escape = escape(byte) {
            result += [0x5c, escape]
        } else if length == 0 {
            result += Array("\\x\(twoDigits(byte))".utf8)
        } else {
            result += value.storage[index..<index + length]
        }
        index += length == 0 ? 1 : length
    }
    result.append(0x22)
    return Bytes(result)
}

/// The character that represents a byte after a backslash.
private func escape(_ byte: UInt8) -> UInt8? {
    switch byte {
    case 0x22, 0x5c: return byte
    case 0x0a: return 0x6e
    case 0x0d: return 0x72
    case 0x09: return 0x74
    default: return nil
    }
}
