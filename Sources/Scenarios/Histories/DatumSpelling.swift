import MeshCore

/// Turns the keys or the values of a history into bytes.
///
/// Strings get quotes only if the history has both `1` and `"1"`, or the like, which is known after one pass.
struct DatumSpelling {
    var quotesStrings: Bool = false
    /// Whether values are appended to each other, so that all are text.
    var isText: Bool = false
    private var strings: [Bytes] = []
    private var others: [Bytes] = []

    mutating func bytes(of datum: Datum) -> Bytes {
        if quotesStrings { return datum.unambiguous }
        let bytes = datum.canonical
        if datum.isString { strings.append(bytes) } else { others.append(bytes) }
        return bytes
    }

    /// Whether a string and another datum were given the same bytes.
    var isAmbiguous: Bool {
        guard !isText, !strings.isEmpty, !others.isEmpty else { return false }
        let sorted = others.sorted()
        var index = 0
        for string in strings.sorted() {
            while index < sorted.count, sorted[index] < string { index += 1 }
            if index < sorted.count, sorted[index] == string { return true }
        }
        return false
    }
}
