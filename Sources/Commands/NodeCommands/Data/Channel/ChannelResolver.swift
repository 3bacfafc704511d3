import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// Decides which channel an operand means: the closed one of the creator that is named, or else the open one.
///
/// The result must not depend on the channels that the node has, because it can lose them.
struct ChannelResolver {
    /// The actions that apply only to the node's own closed channels.
    static let creatorActions: [String] = ["create", "add", "remove"]

    let name: Bytes
    let arguments: Arguments

    /// Returns the name of the open channel, or the qualified name of a closed one.
    func resolve(_ client: inout ControlClient) throws -> Bytes {
        let creator = arguments.value("--creator")
        guard creator == nil || !arguments.has("--open") else {
            throw UsageError("--creator and --open exclude each other")
        }
        if ClosedChannelName(qualified: name) != nil {
            guard creator == nil, !arguments.has("--open") else {
                throw UsageError("this name already includes the key of a creator", hint: "omit --creator and --open")
            }
            return name
        }
        guard creator != nil || Self.creatorActions.contains(arguments.operands[0]) else { return name }
        if let creator { return ClosedChannelName(name, creator: try key(of: creator, &client)).qualified }
        let meant = ClosedChannelName(name, creator: try signerFolder?.publicKey() ?? ownKey)
        if arguments.operands[0] == "add" { try checkIsNoNamesake(meant, &client) }
        return meant.qualified
    }

    /// The folder that `--key` names.
    var signerFolder: NodeFolder? {
        get throws {
            guard let path = arguments.value("--key") else { return nil }
            guard Files.isFolder(path) == true else {
                throw UsageError("--key: \(path) is not a folder", hint: "name the folder that has the file \"key\"")
            }
            return NodeFolder(path)
        }
    }

    /// Refuses a key that has not created a channel of this name, if the node has one of another creator.
    private func checkIsNoNamesake(_ meant: ClosedChannelName, _ client: inout ControlClient) throws {
        let closed = try Self.channelNames(&client).compactMap { ClosedChannelName(qualified: $0) }
        guard !closed.contains(meant), let other = closed.first(where: { $0.shortName == name }) else { return }
        throw UsageError(
            "only the key of its creator can add members to the \(other)",
            hint: "run this on that node, or name a folder that has its key with --key")
    }

    /// Warns if the node has both the open channel and a closed one of this name.
    func warnOfNamesakes(_ client: inout ControlClient) throws {
        let names = try Self.channelNames(&client)
        let closed = names.compactMap { ClosedChannelName(qualified: $0) }.filter { $0.shortName == name }
        guard !closed.isEmpty, names.contains(name) else { return }
        let own = try ownKey
        Terminal.error(
            "mesh: warning: editing the open channel \"\(name)\", which every node can read; the closed one needs "
                + closed.map { $0.option(on: own) }.joined(separator: " or "))
    }

    /// The names of the node's channels; none if it cannot list them, which other requests report.
    static func channelNames(_ client: inout ControlClient) throws -> [Bytes] {
        let listing = try client.request("GET", "/channels")
        guard listing.status == 200 else { return [] }
        return (try JSON(parsing: listing.body).array ?? []).map { Bytes(ChannelSubcommand.bytes($0)) }
    }

    private var ownKey: PublicKey { get throws { try NodeFolder(arguments.operands[1]).publicKey() } }

    /// Returns the key of `--creator`; a node ID counts only for the key that this node trusts under that ID.
    private func key(of text: String, _ client: inout ControlClient) throws -> PublicKey {
        guard text != "self" else { return try ownKey }
        guard text.hasPrefix("n"), let id = NodeID(text: text), Files.isFolder(text) != true else {
            return try Self.key(text)
        }
        if let key = try ([ownKey] + Self.trustedKeys(&client)).first(where: { $0.id == id }) { return key }
        let creators = try Self.channelNames(&client).compactMap { ClosedChannelName(qualified: $0)?.creator }
        throw UsageError(
            "--creator: this node trusts no key with the id \(id)",
            hint: creators.first { $0.id == id }.map { "give the whole key; the channel names \($0)" }
                ?? "give the whole key, as \"mesh keys\" prints it")
    }

    /// Parses what `mesh keys` prints, or reads the key of the node in a folder.
    static func key(_ text: String) throws -> PublicKey {
        if let contact = try? Contact(text) { return contact.key }
        guard text.isEmpty || Files.isFolder(text) != true else { return try NodeFolder(text).publicKey() }
        throw UsageError(
            "\"\(text)\" is neither a whole public key nor the folder of a node",
            hint: "\"mesh keys FOLDER\" prints a node's key")
    }

    static func trustedKeys(_ client: inout ControlClient) throws -> [PublicKey] {
        let peers = try JSON(parsing: client.expect("GET", "/peers"))["peers"]?.array ?? []
        return peers.compactMap { $0["key"]?.string.flatMap { try? PublicKey($0) } }
    }
}
