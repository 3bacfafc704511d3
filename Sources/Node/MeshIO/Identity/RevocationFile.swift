import MeshCore

/// A second copy of the revoked keys, in the log folder and in the format of a ``TrustFile``.
///
/// The settings name keys that may have been revoked since, so losing or rolling back one file must not readmit them.
package struct RevocationFile: Sendable {
    private let file: TrustFile
    /// What the file contains; `nil` if that is not known.
    private var saved: Trust?

    package init(in logFolder: String) { file = TrustFile(path: "\(logFolder)/revoked") }

    /// Adds the stored revocations to `trust`, and returns whether either copy must be written.
    ///
    /// - Parameter other: The trust file, which replaces a damaged copy if it exists.
    package mutating func restore(into trust: inout Trust, beside other: TrustFile?) throws(TransportError) -> Bool {
        let before = trust.revocations
        do { saved = try file.load(for: trust.own) } catch {
            guard case .damaged = error else { throw error }
            guard let other, (try? WholeFile.read(other.path)) != nil else {
                throw .file(
                    .explained(
                        "\(file.path): is damaged, and there is no other list of the revoked keys; remove it, and "
                            + "start this node only while other members are running, which send those keys again"))
            }
        }
        if let saved { trust.addRevocations(of: saved) }
        return saved != before
    }

    /// Writes the file unless it is up to date.
    package mutating func save(_ trust: Trust) throws(TransportError) {
        let revocations = trust.revocations
        guard revocations != saved else { return }
        try file.save(revocations)
        saved = revocations
    }
}
