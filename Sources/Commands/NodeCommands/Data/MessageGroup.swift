import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The options with which `mesh send` and `mesh events` name a group.
enum MessageGroup {
    static let ownerOption: Option = Option(
        name: "--owner", value: "KEY", summary: "with --group: the owner of the document (default: this node)")

    /// Returns the path and the query for an action on the group; `nil` without `--group`.
    static func target(_ action: String, _ arguments: Arguments, excluding others: [String]) throws -> String? {
        guard let name = arguments.value("--group") else {
            guard !arguments.has("--owner") else { throw UsageError("--owner needs --group") }
            return nil
        }
        if let other = others.first(where: arguments.has) {
            throw UsageError("--group and \(other) cannot be combined")
        }
        guard !name.isEmpty else { throw UsageError("--group needs the name of a document") }
        let owner: PublicKey? = try arguments.value("--owner").map(ChannelResolver.key)
        return ControlClient.path("documents", Bytes(name)) + "?\(action)" + (owner.map { "&owner=\($0)" } ?? "")
    }
}
