import MeshCore

/// Formats any value with the names of its fields, in the same way in every process.
package enum ReflectedText {
    /// The length in bytes beyond which no text is needed.
    private static var longest: Int { 600 }
    /// The deepest nesting that is shown, which also ends cycles of references.
    private static var depthLimit: Int { 12 }

    /// Formats the fields of a value, ignoring a description of its own.
    ///
    /// A space follows the name, because the viewer groups messages by their first word.
    ///
    /// - Parameter limit: The maximum length in bytes, at most 600, not counting the final `...`.
    package static func description(of value: Any, limit: Int = 200) -> String {
        let text = structure(of: value, Mirror(reflecting: value), separator: " ", depth: 0)
        guard text.utf8.count > limit else { return text }
        var bytes = Array(text.utf8.prefix(limit + 1))
        // Do not split a UTF-8 sequence.
        while bytes.removeLast() & 0xc0 == 0x80 {}
        return String(decoding: bytes, as: UTF8.self) + "..."
    }

    private static func text(of value: Any, depth: Int) -> String {
        guard depth <= depthLimit else { return "..." }
        let mirror = Mirror(reflecting: value)
        let parts = mirror.children.lazy.map { text(of: $0.value, depth: depth + 1) }
        if mirror.displayStyle == .optional { return parts.first ?? "nil" }
        if let leaf = value as? any TextLeaf { return leaf.leafText }
        if let map = value as? any OrderedEntries { return text(ofEntries: map.entries, isSorted: true, depth: depth) }
        if let set = value as? any OrderedElements { return text(of: set.elements, depth: depth) }
        switch mirror.displayStyle {
        case .collection: return "[\(joined(parts))]"
        case .set: return "[\(joined(sorted(Array(parts))))]"
        case .dictionary: return text(ofEntries: mirror.children.map { $0.value }, isSorted: false, depth: depth)
        case .tuple: return "(\(fields(of: mirror, depth: depth)))"
        case _:
            if let described = value as? any CustomStringConvertible { return described.description }
            return structure(of: value, mirror, separator: "", depth: depth)
        }
    }

    private static func structure(of value: Any, _ mirror: Mirror, separator: String, depth: Int) -> String {
        guard mirror.displayStyle == .enum else {
            let name = String("\(type(of: value))".prefix { $0 != "<" })
            return mirror.children.isEmpty ? name : "\(name)\(separator)(\(fields(of: mirror, depth: depth)))"
        }
        guard let payload = mirror.children.first else { return caseName(of: value) }
        let values = Mirror(reflecting: payload.value)
        let inner =
            values.displayStyle == .tuple ? fields(of: values, depth: depth) : text(of: payload.value, depth: depth + 1)
        return "\(payload.label ?? "")\(separator)(\(inner))"
    }

    private static func caseName(of value: Any) -> String {
        func name<Opened>(_ value: Opened) -> String {
            EnumerationCases<Opened>().map { $0.names[$0.index(of: value)].description } ?? "\(Opened.self)"
        }
        return _openExistential(value, do: name)
    }

    private static func fields(of mirror: Mirror, depth: Int) -> String {
        let parts = mirror.children.lazy.map { child in
            // The unlabelled members of a tuple are called `.0`, `.1` and so on.
            let label = child.label.flatMap { $0.hasPrefix(".") ? nil : "\($0): " } ?? ""
            return label + text(of: child.value, depth: depth + 1)
        }
        return joined(parts)
    }

    private static func text(ofEntries entries: [Any], isSorted: Bool, depth: Int) -> String {
        let parts = entries.map { entry in
            Mirror(reflecting: entry).children.map { text(of: $0.value, depth: depth + 1) }.joined(separator: ": ")
        }
        return parts.isEmpty ? "[:]" : "[\(joined(isSorted ? parts : sorted(parts)))]"
    }

    private static func sorted(_ parts: [String]) -> [String] {
        parts.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    /// Joins the parts that can be within the limit.
    private static func joined(_ parts: some Sequence<String>) -> String {
        var text = ""
        for part in parts {
            text += text.isEmpty ? part : ", \(part)"
            if text.utf8.count > longest { break }
        }
        return text
    }
}

/// A value that has another text as a field than its description.
protocol TextLeaf {
    var leafText: String { get }
}

extension Bytes: TextLeaf {
    var leafText: String { count > 100 ? "(\(count) bytes)" : "\"\(self)\"" }
}

extension String: TextLeaf {
    var leafText: String { Bytes(self).leafText }
}

/// A map whose stored fields are not its entries.
private protocol OrderedEntries {
    var entries: [Any] { get }
}

extension SortedMap: OrderedEntries {
    fileprivate var entries: [Any] { zip(keys, values).map { ($0, $1) } }
}

/// A set whose stored fields are not its elements.
private protocol OrderedElements {
    var elements: [Any] { get }
}

extension SortedSet: OrderedElements {
    fileprivate var elements: [Any] { map { $0 } }
}
