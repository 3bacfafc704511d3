package import MeshCore
package import MeshCryptography

extension BFT {
    /// A request of the application or the host.
    package enum Command: Traceable, FieldListable {
        /// Appends an entry to the log; ``Output/reply(_:index:)`` or ``Output/outcomeUnknown(id:)`` answers it.
        case submit(id: UInt64, Entry)
        /// A link to a peer has come up, so that an idle node can learn what it has missed.
        case connected(NodeID)
        case cryptography(Cryptography.Answer)

        package static var kinds: [StaticString] { ["submit", "connected", "cryptography"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .submit(let id, let entry): sink.tag(0, id, entry)
            case .connected(let peer): sink.tag(1, peer)
            case .cryptography(let answer): sink.tag(2, answer)
            }
        }
    }
}
