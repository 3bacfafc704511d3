import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The arguments of one `mesh channel` command, and the URLs that they stand for.
struct ChannelRequest {
    let arguments: Arguments
    /// The channel and the stream, as far as they are given.
    private(set) var names: [Bytes]
    /// The value of `--time`, in Unix milliseconds.
    private(set) var time: String?

    init(_ arguments: Arguments) throws {
        self.arguments = arguments
        names = arguments.operands.dropFirst(2).prefix(2).map { Bytes($0) }
        // A URL with an empty segment would name something else.
        guard !names.contains(where: \.isEmpty) else { throw UsageError("a channel or a stream needs a name") }
        guard !(isJSON && isRaw) else { throw UsageError("--json and --raw exclude each other") }
        time = try arguments.value("--time").map(Self.milliseconds)
    }

    private static func milliseconds(_ text: String) throws -> String {
        if UInt64(text) != nil { return text }
        let styles: [Date.ISO8601FormatStyle] = [true, false].map { .init(includingFractionalSeconds: $0) }
        // The parser would take 31 February for a day in March.
        let day: String = String(text.prefix(10))
        let isDay: Bool = (try? styles[1].parse(day + "T00:00:00Z"))?.ISO8601Format().hasPrefix(day) == true
        guard isDay, let date = styles.lazy.compactMap({ try? $0.parse(text) }).first, date.timeIntervalSince1970 >= 0
        else {
            throw UsageError("--time: \"\(text)\" is not a time", hint: "write one like 2028-02-29T23:59:58.250Z")
        }
        return "\(Int((date.timeIntervalSince1970 * 1_000).rounded()))"
    }

    /// Replaces the name of the channel by the qualified one, if it means a closed channel.
    mutating func resolveChannel(_ client: inout ControlClient) throws {
        guard let name = names.first else {
            guard !arguments.has("--creator") else { throw UsageError("--creator needs a channel") }
            return
        }
        let resolver = ChannelResolver(name: name, arguments: arguments)
        names[0] = try resolver.resolve(&client)
        if names[0] == name, action == "append" || action == "edit" { try resolver.warnOfNamesakes(&client) }
    }

    var action: String { arguments.operands[0] }
    var isJSON: Bool { arguments.has("--json") }
    var isRaw: Bool { arguments.has("--raw") }

    /// The operands after the stream.
    var words: ArraySlice<Bytes> { arguments.operands.dropFirst(4).map { Bytes($0) }[...] }

    /// The URL of the channel, or of all channels if none is given.
    var channel: String { "/channels" + names.prefix(1).map { "/" + ControlClient.encoded($0) }.joined() }

    /// The URL of the stream.
    var stream: String { channel + "/" + ControlClient.encoded(names[1]) }

    func url(of path: CRDTPath) throws -> String {
        let keys = try path.keys.map(decoded)
        guard !keys.contains(where: \.isEmpty) else { throw UsageError("a key in a path cannot be empty") }
        return stream + keys.map { "/map/" + ControlClient.encoded($0) }.joined() + "/\(path.kind)"
    }

    /// Parses words that are a path and nothing else; no words are the path of the log.
    func path(_ words: ArraySlice<Bytes>) throws -> CRDTPath {
        var words = words
        let path = words.isEmpty ? CRDTPath() : try CRDTPath(taking: &words, trailingCount: 0)
        guard let extra = words.first else { return path }
        throw UsageError("unexpected operand \"\(extra)\" after the type", hint: "a path is [map KEY]... TYPE")
    }

    /// Returns the query that passes on those of the named options that are given.
    func query(_ names: String...) -> String {
        Self.query(names.map { ($0, $0 == "time" ? time : arguments.value("--" + $0)) })
    }

    static func query(_ parameters: [(name: String, value: String?)]) -> String {
        let given = parameters.compactMap { name, value in value.map { "\(name)=\(ControlClient.encoded(Bytes($0)))" } }
        return given.isEmpty ? "" : "?" + given.joined(separator: "&")
    }

    /// Returns a value operand, or standard input if it is missing or `-`.
    func value(_ word: Bytes?, isText: Bool = false) throws -> [UInt8] {
        guard let word, word != "-" else { return try StoredValue.value(nil) }
        return try (isText ? word : decoded(word)).storage
    }

    private func decoded(_ word: Bytes) throws -> Bytes {
        guard arguments.has("--hex") else { return word }
        guard let bytes = Bytes(hexadecimalDigits: word.description) else {
            throw UsageError("--hex: \"\(word)\" is not an even number of hexadecimal digits")
        }
        return bytes
    }
}
