import MeshCore
import MeshRuntime

/// Decides which channel an operand means: the open one, or the closed one of some creator.
///
/// Any trusted node can add this node to a closed channel of any name. A bare name therefore selects another
/// creator's channel only for reading, and with a notice.
struct ChannelResolver {
    let name: Bytes
    let arguments: Arguments

    /// Returns the name of the open channel, or the qualified name of a closed one.
    ///
    /// - Parameter isChange: Whether the command changes the channel or this node's copy.
    func resolve(isChange: Bool, _ client: inout ControlClient) throws -> Bytes {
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
        guard !arguments.has("--open") else { return name }
        if creator == "self" || arguments.operands[0] == "create" {
            return ClosedChannelName(name, creator: try ownKey).qualified
        }
        // The request itself reports a node that cannot list its channels.
        let listing = try client.request("GET", "/channels")
        let names = (listing.status == 200 ? try JSON(parsing: listing.body).array ?? [] : []).map {
            Bytes(ChannelSubcommand.bytes($0))
        }
        let closed = names.compactMap { ClosedChannelName(qualified: $0) }.filter { $0.shortName == name }
        if let creator { return ClosedChannelName(name, creator: try key(of: creator, closed, &client)).qualified }
        guard closed.isEmpty else {
            return try choose(among: closed, hasOpen: names.contains(name), isChange: isChange)
        }
        if arguments.operands[0] == "join", !names.contains(name) { try checkFormerNamesake(listing, &client) }
        return name
    }

    /// Refuses to join the open channel in place of a closed one that the node has left, and therefore does not list.
    ///
    /// The node refuses every other request for that name, but takes a join for the decision to use the open channel.
    private func checkFormerNamesake(_ listing: ControlClient.Response, _ client: inout ControlClient) throws {
        let hint = "add --creator for a closed channel, or --open for the one that every node can read"
        guard listing.status < 500 else { throw UsageError(listing.reason, hint: hint) }
        guard Channel.Address(name: name) != nil else { return }
        let answer = try client.request("GET", ControlClient.path("channels", name) + "?health")
        if answer.status == 409 { throw UsageError(answer.reason, hint: hint) }
    }

    private var ownKey: PublicKey { get throws { try NodeFolder(arguments.operands[1]).identity().publicKey } }

    private func choose(among closed: [ClosedChannelName], hasOpen: Bool, isChange: Bool) throws -> Bytes {
        let ownKey = try ownKey
        let own = closed.first { $0.creator == ownKey }
        let options = closed.map { "--creator \($0 == own ? "self" : "\($0.creator.id)")" }.joined(separator: ", ")
        // Only closed channels have roles.
        let hasOpen = hasOpen && !["add", "remove"].contains(arguments.operands[0])
        if let own, !hasOpen { return own.qualified }
        if own == nil, hasOpen {
            Terminal.error(
                "mesh: warning: using the open channel \"\(name)\"; a closed one has that name too: \(options)")
            return name
        }
        if own == nil, closed.count == 1, !isChange {
            Terminal.error("mesh: using the \(closed[0])")
            return closed[0].qualified
        }
        let isSingle = closed.count == 1 && !hasOpen
        throw UsageError(
            isSingle ? "\"\(name)\" is a closed channel of another node" : "several channels are named \"\(name)\"",
            hint: "say which one you mean: \(options), or --open for the channel that every node can read")
    }

    /// Returns the key of `--creator`; a node ID counts only for the key that this node trusts under that ID.
    private func key(of text: String, _ closed: [ClosedChannelName], _ client: inout ControlClient) throws -> PublicKey
    {
        guard text.hasPrefix("n"), let id = NodeID(text: text), Files.isFolder(text) != true else {
            return try Self.key(text)
        }
        if let key = try ([ownKey] + Self.trustedKeys(&client)).first(where: { $0.id == id }) { return key }
        throw UsageError(
            "--creator: this node trusts no key with the id \(id)",
            hint: closed.first { $0.creator.id == id }.map { "give the whole key; the channel names \($0.creator)" }
                ?? "give the whole key, as \"mesh keys\" prints it")
    }

    /// Parses what `mesh keys` prints, or reads the key of the node in a folder.
    static func key(_ text: String) throws -> PublicKey {
        if let contact = try? Contact(text) { return contact.key }
        guard Files.isFolder(text) != true else { return try NodeFolder(text).identity().publicKey }
        throw UsageError(
            "\"\(text)\" is neither a whole public key nor the folder of a node",
            hint: "\"mesh keys FOLDER\" prints a node's key")
    }

    static func trustedKeys(_ client: inout ControlClient) throws -> [PublicKey] {
        let peers = try JSON(parsing: client.expect("GET", "/peers"))["peers"]?.array ?? []
        return peers.compactMap { $0["key"]?.string.flatMap { try? PublicKey($0) } }
    }
}
