public import MeshCore
public import ScenarioLanguage

/// A named value of a node's state that scenarios can refer to.
public struct Fact: Equatable, Sendable {
    public var name: Bytes {
        get { assignedName ?? Bytes(stringLiteral: literalName) }
        set { assignedName = newValue }
    }
    public var value: Scenario.FactValue

    /// Facts are made after many events and their names are seldom read, so a literal is not converted in advance.
    private let literalName: StaticString
    private var assignedName: Bytes?

    /// Creates a numeric fact.
    public init(_ name: StaticString, _ number: Int64) {
        self.literalName = name
        self.value = .number(number)
    }

    /// Creates a numeric fact from any integer, clamped to 64 bits.
    @inlinable
    public init<Number: BinaryInteger>(_ name: StaticString, _ number: Number) {
        self.init(name, Int64(clamping: number))
    }

    /// Creates a fact whose value is a word, such as `head`.
    public init(_ name: StaticString, _ word: Bytes) {
        self.literalName = name
        self.value = .word(word)
    }

    /// Creates a fact whose value is a word, such as `head`.
    public init(_ name: StaticString, _ word: String) { self.init(name, Bytes(word)) }

    /// Creates a fact from a case of an enumeration such as `enum Role: String { case head, tail }`.
    public init<Word: RawRepresentable>(_ name: StaticString, _ word: Word) where Word.RawValue == String {
        self.init(name, Bytes(word.rawValue))
    }

    /// Creates a fact whose value is `yes` or `no`.
    public init(_ name: StaticString, _ isTrue: Bool) { self.init(name, isTrue ? "yes" as Bytes : "no") }

    /// Compares names and values.
    public static func == (left: Fact, right: Fact) -> Bool {
        guard left.value == right.value else { return false }
        if left.assignedName == nil, right.assignedName == nil { return left.literalName.equals(right.literalName) }
        return left.name == right.name
    }

    /// Returns whether a word in a scenario names this fact, as `epoch` or as `state.epoch`.
    func isCalled(_ word: Bytes) -> Bool {
        let name = name
        guard word.count > name.count else { return word == name }
        return word.storage == Scenario.CustomProtocol.factPrefix.storage + name.slice
    }
}
