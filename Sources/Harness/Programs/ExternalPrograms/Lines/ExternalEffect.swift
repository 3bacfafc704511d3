import Foundation
import MeshCore

/// An effect as a stepped program wrote it, with canonical JSON values and relative timer deadlines.
enum ExternalEffect: Sendable, Equatable {
    case send(ExternalMessage, to: NodeID)
    case timer(ExternalTimer, after: Interval?)
    case persist(ExternalRecord, ticket: Int64?)
    /// An answer without a value; `nil` refuses the request.
    case answer(UInt64, KeyValueStore.Result?)
    /// An answer with a value, and the result for a key-value client unless the value is neither a string nor null.
    case value(UInt64, Bytes, KeyValueStore.Result?)
    case reply(UInt64, body: Bytes)
    case note(Bytes)
    case agree(Bytes, Bytes)
    case broken(Bytes)
    case leads(UInt64?)
    case state(Bytes)
    case declare(Bytes)
}

/// How a program failed to complete a step.
enum StepError: Error {
    /// It closed one of its streams.
    case closed
    /// The time ran out; the payload is the end of its output.
    case silent([UInt8])
    case tooLong
    case notAnObject(ArraySlice<UInt8>)
    /// The line is no effect at all.
    case unknownEffect(ArraySlice<UInt8>)
    /// The line is a malformed effect; the reason is phrased to follow "which".
    case malformed(ArraySlice<UInt8>, reason: String)
}

/// Parses the responses of one incarnation of a node.
struct ResponseParser: Sendable {
    private let nodes: [NodeID]
    /// The latest lines that set timers, most of which recur unchanged.
    private var timers: [(line: [UInt8], effect: ExternalEffect)] = []
    /// Whether the first response said that the process can serve another incarnation.
    private(set) var isReusable: Bool?
    /// Whether it said that the process can serve several incarnations at a time.
    private(set) var isShared: Bool = false

    init(among nodes: [NodeID]) { self.nodes = nodes }

    /// Parses the output of a step, whose last line ends it.
    mutating func effects(in lines: [ArraySlice<UInt8>]) throws(StepError) -> [ExternalEffect] {
        var effects: [ExternalEffect] = []
        for line in lines.dropLast() { effects.append(try effect(in: line)) }
        guard let last = lines.last, isReusable == nil || !Self.usualEnds.contains(where: { $0[...] == last })
        else { return effects }
        let end = try EffectReader(last, nodes)
        if isReusable == nil {
            (isReusable, isShared) = (end.isSet("reusable") || end.isSet("shared"), end.isSet("shared"))
        }
        return effects
    }

    private mutating func effect(in line: ArraySlice<UInt8>) throws(StepError) -> ExternalEffect {
        for timer in timers where timer.line[...] == line {
            return timer.effect
        }
        let effect = try EffectReader(line, nodes).effect()
        if case .timer = effect { timers = [(Array(line), effect)] + timers.prefix(3) }
        return effect
    }

    private static let usualEnds: [[UInt8]] = ["", ",\"reusable\":true", ",\"shared\":true"].map {
        Array("{\"done\":true\($0)}".utf8)
    }
}

/// Parses one effect, whose type is given by one of its JSON members.
private struct EffectReader {
    private let members: [(String, JSON)]
    private let line: ArraySlice<UInt8>
    private let nodes: [NodeID]

    /// The allowed members of each effect, starting with the one that gives its type.
    private static let forms: [[String]] = [
        ["send", "to"], ["timer", "after"], ["save", "ticket"], ["append", "ticket"],
        ["answer", "value", "mismatch", "refused", "body", "session", "expired"],
        ["agree", "on"], ["broken"], ["leads"], ["state"], ["note"], ["declare"],
    ]

    init(_ line: ArraySlice<UInt8>, _ nodes: [NodeID]) throws(StepError) {
        guard case .object(let members)? = CanonicalForm.parse(Array(line)).map(CanonicalForm.normalized)
        else { throw .notAnObject(line) }
        (self.members, self.line, self.nodes) = (members, line, nodes)
    }

    private subscript(name: String) -> JSON? {
        for (key, value) in members where key == name { return value }
        return nil
    }

    func effect() throws(StepError) -> ExternalEffect {
        guard let form = Self.forms.first(where: { self[$0[0]] != nil }), let value = self[form[0]] else {
            throw .unknownEffect(line)
        }
        for (name, _) in members where !form.contains(name) {
            let others = form.count == 1 ? "no others" : form.dropFirst().map { "\"\($0)\"" }.joined(separator: ", ")
            throw malformed("has a member \"\(name)\"; \"\(form[0])\" takes \(others)")
        }
        switch (form[0], value) {
        case ("send", _): return .send(ExternalMessage(Self.text(value), type: value["type"]?.string), to: try peer())
        case ("timer", _): return try timer(value)
        case ("save", _), ("append", _):
            let record = ExternalRecord(Self.text(value), replacesAll: form[0] == "save")
            return .persist(record, ticket: self["ticket"].flatMap(Self.number)?.int64Value)
        case ("answer", _): return try answer(value)
        case ("agree", .text(let subject)):
            guard let claim = self["on"] else { throw malformed("needs \"on\" with the value") }
            return .agree(Bytes(subject), Self.text(claim))
        case ("broken", .text(let text)): return .broken(Bytes(text))
        case ("leads", _): return .leads(Self.number(value)?.uint64Value)
        case ("state", .object): return .state(Self.text(value))
        case ("note", _): return .note(Self.text(value))
        case ("declare", .object): return .declare(Self.text(value))
        case _: throw .unknownEffect(line)
        }
    }

    private func malformed(_ reason: String) -> StepError { .malformed(line, reason: reason) }

    private static func text(_ value: JSON) -> Bytes { Bytes(value.encoded(.minimal)) }

    /// Converts a number, or a Boolean as 0 or 1.
    private static func number(_ value: JSON) -> NSNumber? {
        if let flag = value.bool { return NSNumber(value: flag ? 1 : 0) }
        return value.int.map { NSNumber(value: $0) } ?? value.literal.flatMap(CanonicalForm.number)
    }

    func isSet(_ name: String) -> Bool { self[name].map { $0.bool ?? ($0.int == 1) } ?? false }

    private func peer() throws(StepError) -> NodeID {
        guard let name = self["to"]?.string, let node = nodes.first(where: { $0.description == name }) else {
            throw malformed("needs \"to\" with one of the nodes of the first input")
        }
        return node
    }

    private func timer(_ name: JSON) throws(StepError) -> ExternalEffect {
        guard let name = name.string else { throw malformed("needs a text as name") }
        let timer = ExternalTimer(name: Bytes(name))
        guard let after = self["after"], !after.isNull else { return .timer(timer, after: nil) }
        guard let milliseconds = after.int.map({ Double($0) }) ?? Self.number(after)?.doubleValue, milliseconds >= 0,
            milliseconds < 1e12
        else { throw malformed("needs \"after\" in milliseconds, from 0 and below 10^12") }
        return .timer(timer, after: Interval(nanoseconds: Int64((milliseconds * 1e6).rounded())))
    }

    private func answer(_ request: JSON) throws(StepError) -> ExternalEffect {
        guard let id = request.string.flatMap({ UInt64($0) }) else {
            throw malformed("needs the \"id\" of a request, as it was given")
        }
        if let body = self["body"] { return .reply(id, body: Self.text(body)) }
        if isSet("refused") { return .answer(id, nil) }
        if isSet("expired") { return .answer(id, .refused(.expired)) }
        if let session = self["session"] {
            guard let number = Self.number(session).flatMap({ UInt64(exactly: $0) }) else {
                throw malformed("needs a whole number as \"session\"")
            }
            return .answer(id, .session(number))
        }
        if let found = self["mismatch"] {
            guard found.isNull || found.string != nil else {
                throw malformed("needs a value as it was put: a text or null")
            }
            return .answer(id, .mismatch(found.string.map { Bytes($0) }))
        }
        guard let found = self["value"] else { return .answer(id, .done) }
        let isStored = found.isNull || found.string != nil
        return .value(id, Self.text(found), isStored ? .value(found.string.map { Bytes($0) }) : nil)
    }
}
