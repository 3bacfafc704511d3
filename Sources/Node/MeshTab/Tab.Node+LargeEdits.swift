import MeshCore
import MeshPortable
import MeshRoom

/// Appending edits of any size.
///
/// A call that takes several batches is accepted or refused as a whole, and is stored in one commit. All of its batches
/// but the last are marked as continued, so that peers apply them together.
extension Tab.Node {
    private typealias ChannelEffects = [Effect<ChannelHostMachine>]

    mutating func append(
        _ requests: [Channel.EditRequest], to name: Bytes, id: Int64, others: Int
    ) throws(Tab.Failure) {
        var effects = ChannelEffects()
        let whole = Channel.Append(id: UInt64(bitPattern: id), requests, others: others)
        var refusal = attempt(whole, in: name, &effects)
        if refusal == .tooLarge {
            let before = (channels, effects)
            refusal = appendInHalves(whole, in: name, &effects)
            if refusal != nil { (channels, effects) = before }
            // With other members to wait for, the call ends only after its commit.
            if refusal == nil, others == 0 { unsignedCalls.append(id) }
        }
        perform(effects)
        if let refusal { throw Tab.Failure(refusal) }
    }

    /// Appends one batch, or returns why not; the ID 0 stands for a batch that another one follows.
    private mutating func attempt(
        _ append: Channel.Append, in name: Bytes, _ effects: inout ChannelEffects
    ) -> Channel.RefusalReason? {
        var requests = append.requests
        // More edits rarely fit, at about 16 bytes each, and building a batch to find that out takes long.
        guard requests.count <= Channel.Settings().maxMessageBytes / 16 else { return .tooLarge }
        if append.id == 0 {
            requests = requests.continued
        } else if requests.count == 1, case .type(let text, _) = requests[0].edit,
            text.count > Channel.Settings().maxMessageBytes / 2
        {
            // The channel might split it without markers.
            return .tooLarge
        }
        let command = Channel.Command.append(id: append.id, requests, others: append.others)
        var refusal: Channel.RefusalReason?
        for effect in Tab.effects(of: &channels, .command(.channel(name, command)), at: now) {
            if case .output(.channel(_, .refused(append.id, let reason))) = effect {
                refusal = reason
            } else {
                effects.append(effect)
            }
        }
        return refusal
    }

    private mutating func appendInHalves(
        _ append: Channel.Append, in name: Bytes, _ effects: inout ChannelEffects
    ) -> Channel.RefusalReason? {
        var requests = append.requests
        if requests.count == 1 { requests = channels[name].map { requests[0].parts(in: $0) } ?? [] }
        guard !requests.isEmpty else { return .tooLarge }
        let middle = requests.count / 2
        for half in [
            Channel.Append(id: 0, Array(requests[..<middle]), others: 0),
            Channel.Append(id: append.id, Array(requests[middle...]), others: append.others),
        ] where !half.requests.isEmpty {
            var refusal = attempt(half, in: name, &effects)
            if refusal == .tooLarge { refusal = appendInHalves(half, in: name, &effects) }
            if let refusal { return refusal }
        }
        return nil
    }
}

extension Channel.EditRequest {
    /// Returns smaller edits with the same effect, or none if this one cannot be divided.
    fileprivate func parts(in node: Channel.Node) -> [Channel.EditRequest] {
        var (path, leaf) = ([Bytes](), edit)
        while case .at(let key, let inner) = leaf { (path, leaf) = (path + [key], inner) }
        // The bytes that continue a UTF-8 character, of which there are at most three.
        func tail(_ bytes: ArraySlice<UInt8>) -> Int { bytes.prefix(3).prefix { $0 >> 6 == 2 }.count }
        var edits: [Channel.Edit] = []
        switch leaf {
        case .type(let text, let index) where text.count >= 8 && text.count <= KeyValueStore.longValueByteLimit:
            let cut = text.count / 2 + tail(text.slice.dropFirst(text.count / 2))
            edits = [.type(text.part(0..<cut), at: index), .type(text.part(cut..<text.count), at: index + cut)]
        case .erase(let index, let count) where count >= 8:
            let (text, middle) = (node.storedContent(of: stream, at: path).text, index + count / 2)
            let cut = count / 2 + tail(text.elements(in: middle..<middle + 3)[...])
            edits = [.erase(at: index, count: cut), .erase(at: index, count: count - cut)]
        case .place(let elements, let index) where elements.count > 1:
            let cut = elements.count / 2
            edits = [.place(Array(elements[..<cut]), at: index), .place(Array(elements[cut...]), at: index + cut)]
        case .drop(let index, let count) where count > 1:
            edits = [.drop(at: index, count: count / 2), .drop(at: index, count: count - count / 2)]
        case .clear(let key):
            path.append(key)
            edits = node.storedContent(of: stream, at: path).clearingEdits
        case _: break
        }
        return edits.map { edit in
            var part = Channel.EditRequest(stream, edit, at: path)
            // As in a deletion that is not divided, the keys of a map keep no record of their writes.
            if case .clear = edit { part.basis = WriteBasis(dismissing: 0) } else { part.basis = basis }
            return part
        }
    }

    init(_ stream: Bytes, _ edit: Channel.Edit, at path: [Bytes]) {
        var edit = edit
        for key in path.reversed() { edit = .at(key, edit) }
        self.init(stream, edit)
    }
}

extension Channel.Content {
    fileprivate var clearingEdits: [Channel.Edit] {
        var edits: [Channel.Edit] = set.values.map { .remove($0) } + map.keys.map { .clear($0) } + [.write(nil)]
        if counter.hasAdditions { edits.append(.reset) }
        if text.count > 0 { edits.append(.erase(at: 0, count: text.count)) }
        if list.count > 0 { edits.append(.drop(at: 0, count: list.count)) }
        return edits
    }
}
