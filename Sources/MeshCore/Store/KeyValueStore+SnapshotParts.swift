extension KeyValueStore {
    /// The size of ``snapshot`` in bytes, counted without encoding it.
    ///
    /// - Complexity: O(`count`).
    package var snapshotByteCount: Int { wireCount }

    /// Encodes ``snapshot`` in parts, so that a large store can be written out without a second copy in memory.
    ///
    /// - Parameters:
    ///   - position: Zero for the first part; the call advances it, and sets it to `nil` after the last part.
    ///   - byteLimit: The size after which a part ends; one entry is never split.
    package func snapshotPart(at position: inout Int?, byteLimit: Int) -> Bytes {
        guard var index = position else { return Bytes() }
        var writer = WireWriter()
        if index == 0 { writer.field(entries.count) }
        for (key, value) in entries.all.elements(from: index) {
            writer.fields(key.bytes, value)
            index += 1
            if writer.count >= byteLimit { break }
        }
        if index == entries.count { writer.field(sessions) }
        position = index < entries.count ? index : nil
        return Bytes(writer.take())
    }
}
