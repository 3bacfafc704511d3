package import MeshCore

extension ChannelHostMachine {
    /// The host's notifications and requests to the application.
    package enum Output: Traceable, FieldListable {
        /// Requests the Ed25519 signature of exactly these bytes with the node's key.
        case sign(id: UInt64, message: Bytes)
        /// Requests the verification of an Ed25519 signature, whose encoding is known to be acceptable.
        case verify(id: UInt64, key: Bytes, signature: Bytes, message: Bytes)
        /// An output of a channel's machine, other than a request to sign or to verify.
        case channel(Bytes, Channel.Output)
        /// A command had no effect, because this is neither a name nor a qualified name.
        case invalidName(Bytes)
        /// A request to sign has failed, so the channel stores no further edit until the node restarts.
        case signingFailed(Bytes)
        /// The roles of a closed channel have changed, which may have withdrawn the edits of a former writer.
        case roster(Bytes, hasWithdrawnEdits: Bool)

        init(_ operation: ChannelSigning.Operation, id: UInt64) {
            switch operation {
            case .sign(_, let message): self = .sign(id: id, message: Bytes(message))
            case .verify(_, _, _, let check):
                self = .verify(
                    id: id, key: Bytes(check.key), signature: Bytes(check.signature), message: Bytes(check.message))
            }
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .sign(let id, let message): sink.tag(0, id, message)
            case .verify(let id, let key, let signature, let message): sink.tag(1, id, key, signature, message)
            case .channel(let name, let output): sink.tag(2, name, output)
            case .invalidName(let name): sink.tag(3, name)
            case .signingFailed(let name): sink.tag(4, name)
            case .roster(let name, let hasWithdrawnEdits): sink.tag(5, name, hasWithdrawnEdits)
            }
        }

        package var description: String {
            switch self {
            case .sign(let id, _): "#\(id) sign"
            case .verify(let id, _, _, _): "#\(id) verify"
            case .channel(let name, let output): "\(name.description): \(output.description)"
            case .invalidName(let name): "\(name.description): invalid name"
            case .signingFailed(let name): "\(name.description): signing failed"
            case .roster(let name, _): "\(name.description): roles changed"
            }
        }
    }
}
