package import MeshCore
package import MeshCryptography

extension ChannelHostMachine {
    /// The application's requests, and its replies to the host's outputs.
    package enum Command: Traceable, FieldListable {
        /// Joins a channel by its name, or by the qualified name of a closed one, which its creator thereby creates.
        case open(Bytes)
        /// Joins a channel if necessary, and gives its machine a command.
        case channel(Bytes, Channel.Command)
        /// Replaces the list of the reachable peers, whose keys the links must have authenticated.
        case peers([PeerKey])
        /// Answers a request, in any order: with the signature, or with any bytes if a verification has succeeded.
        case answer(id: UInt64, Bytes?)

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .open(let name): sink.tag(0, name)
            case .channel(let name, let command): sink.tag(1, name, command)
            case .peers(let keys): sink.tag(2, keys)
            case .answer(let id, let result): sink.tag(3, id, result)
            }
        }

        package var description: String {
            switch self {
            case .open(let name): "open \(name.description)"
            case .channel(let name, let command): "\(name.description): \(command.description)"
            case .peers(let keys): "\(keys.count) peers"
            case .answer(let id, let result): "#\(id) \(result == nil ? "failed" : "done")"
            }
        }
    }
}
