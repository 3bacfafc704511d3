import MeshCore
import Scenarios

/// The keywords that custom protocols add to the scenario language, which an editor's static grammar cannot know.
struct CustomKeywords {
    /// The semantic token type, named as in the Language Server Protocol.
    enum Kind: Int, CaseIterable {
        /// A protocol or one of its message kinds.
        case type
        /// A setting or a fact.
        case property
        /// A client operation or a property.
        case function
    }

    private var kinds: [String: Kind] = [:]

    init(_ vocabularies: [Scenario.Vocabulary]) {
        for vocabulary in vocabularies {
            guard let custom = vocabulary.custom else { continue }
            let messages = vocabulary.kinds.filter { $0.hasPrefix(Bytes("\(custom.name).")) }
            let properties = vocabulary.checkers.filter { $0.needs == [.own] }.map { $0.name }
            for word in custom.settings.map({ $0.word }) + custom.facts { kinds[word.description] = .property }
            for word in custom.operations + properties { kinds[word.description] = .function }
            for word in messages + [custom.name] { kinds[word.description] = .type }
        }
    }

    /// Finds the keywords in a line, outside strings and comments; offsets and lengths are in UTF-16 units.
    func tokens(in line: String) -> [(start: Int, length: Int, kind: Kind)] {
        guard !kinds.isEmpty else { return [] }
        return line.matches(of: /"(?:[^"\\]|\\.)*"?|#.*|[\w.\/%-]+/).compactMap { match in
            guard let kind = kinds[String(match.output)] else { return nil }
            let start = line.utf16.distance(from: line.startIndex, to: match.range.lowerBound)
            return (start, match.output.utf16.count, kind)
        }
    }
}
