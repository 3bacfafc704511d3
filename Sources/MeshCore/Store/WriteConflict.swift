/// A write that does not show, although nobody who had seen it has replaced it; see ``WriteBasis``.
package struct WriteConflict: Hashable, Sendable {
    /// What dismisses it; `nil` for a value in a container that has ended, which is deleted instead.
    package let id: UInt64?
    /// `nil` for a deletion.
    package let value: Bytes?

    package init(id: UInt64?, value: Bytes?) { (self.id, self.value) = (id, value) }

    /// Returns the conflicts of a key, given its value and the writes that have lost against that.
    ///
    /// The key of a field is that of its container, a name such as `~{}` or `~[2]`, and its own name, with slashes in
    /// between. The container lasts as long as its key has the value `~mesh:` and that name.
    package static func all(
        of key: Bytes, shown: Bytes?, losers: [WriteConflict], valueOf: (Bytes) -> Bytes?
    ) -> [WriteConflict] {
        guard shown != nil || !losers.isEmpty, hasEnded(key, valueOf) else { return losers }
        return losers.filter { $0.value != nil } + (shown.map { [WriteConflict(id: nil, value: $0)] } ?? [])
    }

    private static func hasEnded(_ key: Bytes, _ valueOf: (Bytes) -> Bytes?) -> Bool {
        var start: Int = 0
        for end in 0..<key.count where key[end] == UInt8(ascii: "/") {
            defer { start = end + 1 }
            guard start > 0, key[start] == UInt8(ascii: "~"),
                key[start + 1] == UInt8(ascii: "{") || key[start + 1] == UInt8(ascii: "[")
            else { continue }
            let (prefix, value): (Bytes, Bytes) = ("~mesh:", valueOf(key.part(0..<start - 1)) ?? Bytes())
            if !value.hasPrefix(prefix) || value.part(prefix.count..<value.count) != key.part(start..<end) {
                return true
            }
        }
        return false
    }
}
