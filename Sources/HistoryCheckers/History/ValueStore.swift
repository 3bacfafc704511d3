import MeshCore

/// Flat storage for the texts and collections of a history, which keeps each distinct one once.
struct ValueStore: Sendable {
    private var bytes: [UInt8] = []
    /// Text `n` is `bytes[textBounds[n]..<textBounds[n + 1]]`.
    private var textBounds: [Int] = [0]
    private var texts: HashIndex = HashIndex()
    private var words: [Value] = []
    private var collectionBounds: [Int] = [0]
    private var collections: HashIndex = HashIndex()

    /// The number of distinct collections, which is the index of the next new one.
    var collectionCount: Int { collections.count }

    /// The elements of a list or set; `nil` for other kinds.
    func elements(_ value: Value) -> Elements? { value.kind == .list || value.kind == .set ? contents(value) : nil }

    /// The keys and values of a map, alternating; `nil` for other kinds.
    func entries(_ value: Value) -> Elements? { value.kind == .map ? contents(value) : nil }

    /// The two elements of a list of two; `nil` for anything else.
    func pair(_ value: Value) -> (first: Value, second: Value)? {
        guard value.kind == .list else { return nil }
        let elements = contents(value)
        return elements.count == 2 ? (elements[0], elements[1]) : nil
    }

    /// The value for a key of a map, where a string matches a keyword; `nil` if there is none.
    func entry(_ key: Value, in map: Value) -> Value? {
        guard let entries = entries(map) else { return nil }
        for index in 0..<entries.count / 2 where entries[2 * index].asKeyword == key.asKeyword {
            return entries[2 * index + 1]
        }
        return nil
    }

    /// The keyword with this name; `Value.absent` if the history does not contain the text.
    func keyword(_ name: String) -> Value {
        let text = Array(name.utf8)[...]
        return findText(text, Self.hash(text)).map { Value(.keyword, index: $0) } ?? .absent
    }

    /// The text of a string, keyword or symbol; `nil` for other kinds.
    func name(_ value: Value) -> String? {
        guard value.kind == .string || value.kind == .keyword || value.kind == .symbol else { return nil }
        return String(decoding: spelling(value), as: UTF8.self)
    }

    /// The bytes of a value that is a string, keyword, symbol or `number`.
    func spelling(_ value: Value) -> ArraySlice<UInt8> { bytes[textBounds[value.index]..<textBounds[value.index + 1]] }

    /// The words of a value that is a list, set or map.
    func contents(_ value: Value) -> Elements {
        let start = collectionBounds[value.index]
        return Elements(words: words, start: start, endIndex: collectionBounds[value.index + 1] - start)
    }

    mutating func add(integer: Int64) -> Value {
        (integer << 1) >> 1 == integer ? Value(small: integer) : add(.number, text: Array(String(integer).utf8)[...])
    }

    mutating func add(_ kind: Value.Kind, text: ArraySlice<UInt8>) -> Value {
        let hash = Self.hash(text)
        if let index = findText(text, hash) { return Value(kind, index: index) }
        bytes.append(contentsOf: text)
        textBounds.append(bytes.count)
        return Value(kind, index: texts.add(hash))
    }

    /// Adds the collection whose words are `stack[start...]`, and removes them from the stack.
    mutating func add(_ kind: Value.Kind, popping stack: inout [Value], from start: Int) -> Value {
        if kind == .set { stack[start...].sort() }
        if kind == .map { Self.sortEntries(&stack, from: start) }
        let count = stack.count - start
        var hash: UInt64 = 0
        for position in start..<stack.count { hash = HashIndex.mix(hash, stack[position]) }
        var index = collections.find(hash) { candidate in
            let first = collectionBounds[candidate]
            guard collectionBounds[candidate + 1] - first == count else { return false }
            for offset in 0..<count where words[first + offset] != stack[start + offset] { return false }
            return true
        }
        if index == nil {
            for position in start..<stack.count { words.append(stack[position]) }
            collectionBounds.append(words.count)
            index = collections.add(hash)
        }
        stack.removeLast(count)
        return Value(kind, index: index ?? 0)
    }

    mutating func add(_ kind: Value.Kind, words: consuming [Value]) -> Value { add(kind, popping: &words, from: 0) }

    mutating func add(_ datum: History.Datum) -> Value {
        switch datum {
        case .null: return .null
        case .bool(let flag): return Value(flag)
        case .integer(let integer): return add(integer: integer)
        case .number(let text):
            return Int64(text).map { add(integer: $0) } ?? add(.number, text: Array(text.utf8)[...])
        case .string(let text): return add(.string, text: Array(text.utf8)[...])
        case .keyword(let text): return add(.keyword, text: Array(text.utf8)[...])
        case .symbol(let text): return add(.symbol, text: Array(text.utf8)[...])
        case .list(let elements): return add(.list, words: elements.map { add($0) })
        case .set(let elements): return add(.set, words: elements.map { add($0) })
        case .map(let entries): return add(.map, words: entries.flatMap { [add($0.key), add($0.value)] })
        }
    }

    func datum(_ value: Value) -> History.Datum {
        switch value.kind {
        case .null: return .null
        case .bool: return .bool(value.index == 1)
        case .integer: return .integer(value.bits >> 1)
        case .number:
            let text = String(decoding: spelling(value), as: UTF8.self)
            return Int64(text).map { .integer($0) } ?? .number(text)
        case .string: return .string(name(value) ?? "")
        case .keyword: return .keyword(name(value) ?? "")
        case .symbol: return .symbol(name(value) ?? "")
        case .list: return .list(contents(value).map { datum($0) })
        case .set: return .set(contents(value).map { datum($0) })
        case .map:
            let words = contents(value)
            return .map((0..<words.count / 2).map { .init(datum(words[2 * $0]), datum(words[2 * $0 + 1])) })
        }
    }

    private func findText(_ text: ArraySlice<UInt8>, _ hash: UInt64) -> Int? {
        texts.find(hash) { candidate in
            let first = textBounds[candidate]
            guard textBounds[candidate + 1] - first == text.count else { return false }
            for offset in 0..<text.count where bytes[first + offset] != text[text.startIndex + offset] { return false }
            return true
        }
    }

    private static func hash(_ text: ArraySlice<UInt8>) -> UInt64 {
        var hash: UInt64 = 0xcbf2_9ce4_8422_2325
        for byte in text { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
        return HashIndex.mix(0, hash)
    }

    private static func sortEntries(_ stack: inout [Value], from start: Int) {
        guard stack.count - start > 2 else { return }
        let words = Array(stack[start...])
        let order = (0..<words.count / 2).sorted { words[2 * $0] < words[2 * $1] }
        for (rank, index) in order.enumerated() {
            stack[start + 2 * rank] = words[2 * index]
            stack[start + 2 * rank + 1] = words[2 * index + 1]
        }
    }
}
