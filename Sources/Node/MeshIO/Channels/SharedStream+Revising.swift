public import MeshCore

extension SharedStream {
    /// Applies the changes that a user made to an earlier version of the text.
    ///
    /// Concurrent edits by other members are kept.
    ///
    /// ```swift
    /// shown = try await draft.revise(shown, to: Bytes(field.text))   // whenever typing pauses
    /// field.text = String(decoding: shown.elements, as: UTF8.self)
    /// ```
    ///
    /// - Parameters:
    ///   - base: The text before the change, as read from this node.
    ///   - text: The text after the change, in UTF-8.
    /// - Returns: The merged text, including the edits of other members.
    @discardableResult
    public func revise(
        _ base: Channel.Text, to text: Bytes, until durability: SharedChannel.Durability = .here
    ) async throws(MeshError) -> Channel.Text {
        let edits = ChannelRequest.Edits.computed { [name] node in
            let present = node.content(of: name) ?? .empty
            return present.text.edits(turning: base, into: text).map { Channel.EditRequest(name, $0) }
        }
        try await channel.submit(edits, until: durability)
        return try await content.text
    }
}
