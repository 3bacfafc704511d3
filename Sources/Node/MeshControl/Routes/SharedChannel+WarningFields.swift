import MeshCore
import MeshRuntime

extension SharedChannel {
    /// The headers that say why a read may lack edits of other nodes, each ending with CRLF; usually there are none.
    package var warningFields: String {
        get async throws(MeshError) {
            let warning: String? = try await Mesh.awaitReply { [name, host] reply in
                host.post(.readWarning(name, reply))
            }
            guard let warning else { return "" }
            // The text has the channel's name, which may contain any byte.
            let printable: [UInt8] = warning.utf8.map { $0 >= 0x20 && $0 < 0x7f ? $0 : UInt8(ascii: "?") }
            let text = String(decoding: printable, as: UTF8.self)
            return "Mesh-Warning: \(text)\r\n"
        }
    }
}
