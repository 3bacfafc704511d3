extension Contact {
    /// - Throws: ``TransportError/notAContact(text:)`` for an invalid string.
    public init(_ text: some StringProtocol) throws(TransportError) {
        let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = parts.first, let key = try? PublicKey(first) else { throw .notAContact(text: String(text)) }
        self.init(key: key, address: parts.count == 2 ? try Address(parts[1]) : nil)
    }
}
