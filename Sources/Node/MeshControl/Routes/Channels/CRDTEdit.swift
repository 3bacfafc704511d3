import MeshCore
import MeshHTTP
import MeshRuntime

/// A client's request to edit one CRDT, which is checked against the CRDT's state when it is applied.
struct CRDTEdit: Sendable {
    let path: CRDTPath
    let operation: CRDTPath.Operation
    private let value: Bytes
    /// The position in a list or a text; `nil` means the end.
    private let index: Int?
    private let count: Int
    private var amount: Int64 = 0

    /// - Throws: A `RequestError` if the parameters or the body do not fit the operation.
    init(_ path: CRDTPath, _ operation: CRDTPath.Operation, _ request: HTTPRequest) throws {
        (self.path, self.operation, value) = (path, operation, Bytes(request.body))
        index = try request.number("at", in: 0...Int(Int32.max))
        count = try request.number("count", in: 1...Int(Int32.max)) ?? 1
        let name = "\"\(path.kind) \(operation)\""
        let removesRange = path.kind.isSequence && operation == .remove
        guard index == nil || path.kind.isSequence && operation != .replace else {
            throw RequestError("\(name) takes no position")
        }
        guard removesRange || !request.has("count") else { throw RequestError("\(name) takes no count") }
        guard !removesRange || index != nil else { throw RequestError("\(name) needs \"at\", the first position") }
        guard path.takesValue(operation) || value.isEmpty else { throw RequestError("\(name) takes no value") }
        guard path.kind != .text || String(validating: value.slice, as: UTF8.self) != nil else {
            throw RequestError("a text must be valid UTF-8; use a register or a list for binary data")
        }
        guard operation == .add || operation == .subtract else { return }
        let words = String(decoding: value.slice.prefix(64), as: UTF8.self).split(whereSeparator: \.isWhitespace)
        guard value.count <= 64, words.count == 1, let number = Int64(words[0]), operation == .add || number != .min
        else { throw RequestError("\(name) needs an integer of at most 64 bits, such as 5") }
        amount = operation == .add ? number : -number
    }

    /// Whether the effect depends on what this node has received.
    var dependsOnState: Bool { ![.append, .add, .subtract].contains(operation) }

    /// The edit of the stream, if it is the same in every state.
    var fixedEdit: Channel.Edit? {
        switch (path.kind, operation) {
        case (.log, _), (.register, .write), (.set, .insert): (try? edits(of: .empty))?.first.map(atPath)
        case _: nil
        }
    }

    private func atPath(_ edit: Channel.Edit) -> Channel.Edit { path.keys.reversed().reduce(edit) { .at($1, $0) } }

    /// Returns the edits of the stream; none if the request would change nothing.
    func edits(of stream: Bytes, in node: Channel.Node) -> Result<[Channel.Edit], MeshError> {
        do {
            let edits = try edits(of: node.storedContent(of: stream, at: path.keys))
            return .success(edits.map(atPath))
        } catch {
            return .failure(error)
        }
    }

    private func edits(of content: Channel.Content) throws(MeshError) -> [Channel.Edit] {
        switch (path.kind, operation) {
        case (.log, _): return [.append(value)]
        case (.register, .write): return [.write(value)]
        case (.register, _): return content.register.value == nil ? [] : [.write(nil)]
        case (.counter, .reset): return content.counter.hasAdditions ? [.reset] : []
        case (.counter, _):
            guard !content.counter.value.addingReportingOverflow(amount).overflow else {
                throw .configuration("the counter, which is \(content.counter.value), would overflow 64 bits")
            }
            return [.add(amount)]
        case (.set, .insert): return [.insert(value)]
        case (.set, _): return content.set.contains(value) ? [.remove(value)] : []
        case (.map, _): return content.map[value]?.isClearable == true ? [.clear(value)] : []
        case (.list, _):
            let range = try range(within: content.list.count, "elements", content)
            let start = range.lowerBound
            return [operation == .insert ? .place([value], at: start) : .drop(at: start, count: range.count)]
        case (.text, .replace): return content.text.edits(turning: content.text, into: value)
        case (.text, _):
            let range = try range(within: content.text.count, "bytes", content)
            for end in Set([range.lowerBound, range.upperBound]).sorted() where content.text.splitsCharacter(at: end) {
                throw .configuration("position \(end) is inside a character; positions count UTF-8 bytes")
            }
            guard operation == .insert else { return [.erase(at: range.lowerBound, count: range.count)] }
            return value.isEmpty ? [] : [.type(value, at: range.lowerBound)]
        }
    }

    /// Returns the range to remove, or the empty range at which to insert.
    private func range(within length: Int, _ unit: String, _ content: Channel.Content) throws(MeshError) -> Range<Int> {
        let start = index ?? length
        let end = start + (operation == .remove ? count : 0)
        guard end > length else { return start..<end }
        let positions = end - start > 1 ? "positions \(start) to \(end - 1) are" : "position \(start) is"
        let others = length > 0 ? [] : content.sizes.map(\.kind.rawValue)
        throw .configuration(
            "\(positions) out of range: the \(path.kind) has \(length) \(unit), counted from 0"
                + (others.isEmpty ? "" : "; the types in use there are: \(others.joined(separator: ", "))"))
    }
}

extension Channel.Content {
    /// Whether there is anything other than log entries, which cannot be removed.
    fileprivate var isClearable: Bool {
        register.value != nil || counter.hasAdditions || !set.values.isEmpty || text.count > 0 || list.count > 0
            || map.values.contains(where: \.isClearable)
    }
}

extension Channel.List<UInt8> {
    func splitsCharacter(at index: Int) -> Bool {
        index > 0 && index < count && elements(in: index..<index + 1).contains(where: UTF8.isContinuation)
    }
}
