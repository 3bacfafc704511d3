import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The actions that create closed channels, and change and list their members.
extension ChannelSubcommand {
    @Sendable static func create(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let name = Bytes(request.arguments.operands[2])
        guard let closed = ClosedChannelName(qualified: request.names[0]), closed.shortName == name else {
            throw UsageError("a channel name must be 1 to \(Channel.Address.nameLimit) bytes long")
        }
        let before = try JSON(parsing: client.expect("GET", "/channels")).array?.map { Bytes(bytes($0)) } ?? []
        let result = try JSON(parsing: client.expect("POST", request.channel + "?create"))
        let isNew = result["created"]?.bool == true
        let json: JSON = [
            "created": .flag(isNew), "name": .bytes(closed.qualified), "creator": .text("\(closed.creator)"),
        ]
        let text =
            (isNew ? "created the \(closed)" : "the \(closed) exists already")
            + "\nname it with --creator self here, and with --creator \(closed.creator.id) on other nodes"
        Terminal.print(request.isJSON ? "\(json)" : text)
        if let former = result["formerMembers"]?.array, !former.isEmpty {
            Terminal.error(
                "mesh: warning: the members of the earlier channel with this name are removed "
                    + "(\(former.map { line($0) }.joined(separator: ", "))); "
                    + "run \"mesh channel delete\" on each before you add it again, or its old contents return")
        }
        if before.contains(name) {
            Terminal.error(
                "mesh: warning: the open channel \"\(name)\" stays open and separate; "
                    + "every command without --creator uses that one")
        }
        return .success
    }

    /// Runs `add` and `remove`.
    @Sendable static func assign(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        var words = request.arguments.operands.dropFirst(3)
        let role = request.action == "add" ? words.popFirst() : nil
        if let role, role != "reader", role != "writer" {
            throw UsageError(
                "\"\(role)\" is not a role", hint: "write \"mesh channel add FOLDER CHANNEL reader|writer KEY...\"")
        }
        // A mistake in any key must change nothing.
        let keys = try words.map(ChannelResolver.key)
        let trusted = role == nil ? [] : try ChannelResolver.trustedKeys(&client)
        let signer: Identity? = try ChannelResolver(name: request.names[0], arguments: request.arguments).signerFolder?
            .identity()
        if let signer, let closed = ClosedChannelName(qualified: request.names[0]), closed.creator != signer.publicKey {
            throw UsageError(
                "--key: that folder has the key of \(signer.publicKey.id), which has not created the \(closed)")
        }
        var status = ExitStatus.success
        for key in keys {
            let signed = signer.map {
                sign(role == "writer" ? .writer : .reader, for: key, in: request.names[0], as: $0)
            }
            let query = ChannelRequest.query([(request.action, "\(key)"), ("role", role)] + (signed ?? []))
            var json = try JSON(parsing: client.expect("POST", request.channel + query))
            let isChanged = json["changed"]?.bool == true
            json.add("key", .text("\(key)"))
            if request.isJSON { Terminal.print("\(json)") }
            if let role {
                if !request.isJSON { Terminal.print("\(key.id) is \(isChanged ? "now" : "already") a \(role)") }
                if isChanged, !trusted.contains(key), try key != NodeFolder(request.arguments.operands[1]).publicKey() {
                    Terminal.error(
                        "mesh: warning: \(key.id) is not a trusted peer; a node gets the channel once it is trusted, "
                            + "and a tab while it is in this node's room")
                }
            } else if !isChanged {
                status = failure("\(key.id) is not a member, so nothing was removed")
            } else if !request.isJSON {
                Terminal.print("\(key.id) is removed")
            }
            guard json["incomplete"]?.bool == true else { continue }
            if role != nil {
                Terminal.error(
                    "mesh: warning: \(key.id) has made edits that this node lacks, which may be withdrawn; "
                        + "to keep them, make it a writer again, run \"mesh sync\" while it is connected, "
                        + "and then make it a reader")
            } else {
                Terminal.error(
                    "mesh: warning: \(key.id) has edits that this node lacks; its own may be withdrawn, and those of "
                        + "other writers are lost unless another member has them; to keep them, add it again, run "
                        + "\"mesh sync\" while it is connected, and then remove it")
            }
        }
        return status
    }

    /// Returns the parameters with which any member accepts a role from the creator's key.
    private static func sign(_ role: Channel.Role, for key: PublicKey, in channel: Bytes, as creator: Identity)
        -> [(name: String, value: String?)]
    {
        let number: UInt64 = UInt64(max(0, Date().timeIntervalSince1970 * 1_000))
        let change = Channel.MembershipChange(Channel.Identity(key), role, number: number)
        let signature: [UInt8] = creator.sign(ChannelSignature.message(of: change.hash, in: channel))
        return [("number", "\(number)"), ("signature", Bytes(signature).hexadecimalDigits)]
    }

    /// Prints the readers and writers of a closed channel.
    static func roster(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        for member in try JSON(parsing: client.expect("GET", request.channel + "?roster")).array ?? [] {
            let columns = [
                line(member["node"]), member["isCreator"]?.bool == true ? "creator" : line(member["role"]),
                member["online"]?.bool == true ? "online" : "offline", line(member["key"]),
            ]
            Terminal.print(request.isJSON ? "\(member)" : columns.joined(separator: "\t"))
        }
        return .success
    }

    /// Prints the open channels, and then the closed ones with their creators and this node's role.
    static func listChannels(_ request: ChannelRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let names = try JSON(parsing: client.expect("GET", "/channels")).array ?? []
        let open = names.filter { ClosedChannelName(qualified: Bytes(bytes($0))) == nil }
        for name in open { Terminal.print(line(name)) }
        guard open.count < names.count else { return .success }
        for channel in try JSON(parsing: client.expect("GET", "/closed-channels")).array ?? [] {
            let creator = channel["isCreator"]?.bool == true ? "self" : line(channel["creatorNode"])
            Terminal.print("\(line(channel["shortName"])) --creator \(creator)\tclosed, \(line(channel["role"]))")
        }
        return .success
    }
}
