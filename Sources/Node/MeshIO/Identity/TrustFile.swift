import MeshCore

/// Stores the trusted keys in a file, so that a restarted node knows its peers.
///
/// The first line is a checksum of the rest, because a lost line must not restore trust in a revoked key. A file
/// without a checksum, such as a handwritten one, is accepted.
package struct TrustFile: Sendable {
    let path: String

    package init(path: String) { self.path = path }

    /// Loads the trusted keys; if the file is missing, no other node is trusted.
    package func load(for own: PublicKey) throws(TransportError) -> Trust {
        let found: [UInt8]?
        do { found = try WholeFile.read(path) } catch { throw .file(error) }
        guard let found else { return Trust(own: own) }
        // A valid file is never empty: its first line is always present.
        guard let text = try? TextFile(found), let first = text.strings.first else { throw .damaged(path: path) }
        let rest = TextFile.content(of: text.lines.dropFirst())
        guard !first.hasPrefix("# sum") || first == Self.checksumLine(rest) else { throw .damaged(path: path) }
        do {
            return try Trust(own: own, text: String(decoding: text.bytes, as: UTF8.self))
        } catch {
            // If the checksum matches, a newer version must have written the line.
            throw first.hasPrefix("# sum") ? .file(.newer(path)) : .damaged(path: path)
        }
    }

    /// The first line of the file, with the checksum of the rest.
    private static func checksumLine(_ text: some Sequence<UInt8>) -> String {
        "# sum \(Checksum.crc32c(Array(text)))"
    }

    /// Replaces the whole file, so that a crash leaves the old one or the new one.
    package func save(_ trust: Trust) throws(TransportError) {
        let text = Array(trust.description.utf8)
        do { try WholeFile.replace(path, with: Array((Self.checksumLine(text) + "\n").utf8) + text) } catch {
            throw .file(error)
        }
    }
}
