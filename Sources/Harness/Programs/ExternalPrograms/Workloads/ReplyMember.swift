import MeshCore

/// The member that carries the result in a successful reply.
///
/// Source: Maelstrom, doc/workloads.md. `null` stands for an empty array or object, which is how Go writes them.
struct ReplyMember {
    enum Shape: String {
        case any = "any value"
        case integer = "an integer"
        case list = "an array"
        case steps = "an array of [function, key, value]"
        case listSteps = "an array of [\"append\", key, value] and [\"r\", key, array]"
        case offsets = "an object with an integer for each key"
        case messages = "an object with an array of [offset, message] for each key"
    }

    let name: String
    let shape: Shape

    init(_ name: String, _ shape: Shape) { (self.name, self.shape) = (name, shape) }

    /// What is wrong with a reply that is not an error, phrased to follow "the reply"; `nil` if nothing is.
    static func defect(of reply: JSON, to kind: String, with member: ReplyMember?) -> String? {
        guard reply["type"]?.string == kind + "_ok" else { return "must have the type \"\(kind)_ok\" or \"error\"" }
        guard let member else { return nil }
        guard let value = reply[member.name] else { return "lacks \"\(member.name)\"" }
        return member.accepts(value) ? nil : "must have in \"\(member.name)\" \(member.shape.rawValue)"
    }

    /// The first member of a successful reply that the protocol does not define.
    static func undefinedMember(of reply: JSON, with member: ReplyMember?) -> String? {
        let members = reply.members
        // A valid reply has "type", "in_reply_to" and the result, and may have "msg_id".
        if members.count == (member == nil ? 2 : 3) + (reply["msg_id"] == nil ? 0 : 1) { return nil }
        return members.map { name, _ in name }.first { !["type", "in_reply_to", "msg_id", member?.name].contains($0) }
    }

    private func accepts(_ value: JSON) -> Bool {
        switch shape {
        case .any: true
        case .integer: value.int != nil
        case .list: Self.isList(value)
        case .steps, .listSteps: Self.isList(value) { step in accepts(step: step) }
        case .offsets: Self.isObject(value) { $0.int != nil }
        case .messages:
            Self.isObject(value) { log in Self.isList(log) { $0.array?.count == 2 && $0.array?[0].int != nil } }
        }
    }

    private func accepts(step: JSON) -> Bool {
        guard let parts = step.array, parts.count == 3, let function = parts[0].string else { return false }
        if shape == .steps { return function == "r" || function == "w" }
        return function == "append" || (function == "r" && Self.isList(parts[2]))
    }

    private static func isList(_ value: JSON) -> Bool { value.isNull || value.array != nil }

    private static func isList(_ value: JSON, of isElement: (JSON) -> Bool) -> Bool {
        value.array?.allSatisfy(isElement) ?? value.isNull
    }

    private static func isObject(_ value: JSON, of isElement: (JSON) -> Bool) -> Bool {
        guard case .object(let members) = value else { return value.isNull }
        return members.allSatisfy { _, element in isElement(element) }
    }
}

extension JSON {
    /// The members of an object; empty for any other value.
    var members: [(String, JSON)] { if case .object(let members) = self { members } else { [] } }
}
