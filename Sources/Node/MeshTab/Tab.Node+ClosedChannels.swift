import MeshCore
import MeshCryptography
import MeshPortable
import MeshRoom

/// Naming closed channels, and changing their members.
extension Tab.Node {
    /// Returns the qualified name for a name, or for the list of a name and the key of its creator.
    static func qualifiedName(of channel: CBOR) throws(Tab.Failure) -> Bytes {
        let isClosed = channel.content == nil
        let name = try (isClosed ? channel[at: 0] : channel).string()
        let creator = isClosed ? try channel[at: 1].parsedKey() : nil
        // The host recognises the events of a channel by this text.
        guard creator.map({ CBOR($0) == channel[at: 1] }) ?? true else {
            throw Tab.Failure("bad-argument", "write the creator's key in lower case, and without an address")
        }
        guard let address = Channel.Address(name: name, creatorKey: creator.map { Bytes($0.bytes) }) else {
            throw Tab.Failure("bad-argument", "the name of a channel must have 1 to 64 bytes")
        }
        return address.qualifiedName
    }

    /// The fields that name a channel in an event.
    static func fields(naming name: Bytes) -> [CBOR.Field] {
        let closed = ClosedChannelName(qualified: name)
        let creator = closed.map { CBOR.text(Bytes($0.creator.description)) } ?? .null
        return [.field("channel", .bytes(closed?.shortName ?? name)), .field("creator", creator)]
    }

    mutating func assignRole(in name: Bytes, _ call: Tab.Call) throws(Tab.Failure) {
        guard plan.pass.role >= .writer else { throw .readOnly }
        let (key, word) = (try call.arguments["key"].parsedKey(), call.arguments["role"])
        let role: Channel.Role = word.isWord("writer") ? .writer : word.isWord("reader") ? .reader : .outsider
        guard role != .outsider || word == .null, let member = PublicKey(key.bytes) else {
            throw Tab.Failure("bad-argument", "the role must be reader or writer")
        }
        guard role == .outsider || network.role(of: member.id) != .member else {
            throw Tab.Failure("unsupported", "a native node joins no closed channel of a tab; let a node create it")
        }
        let command = Channel.Command.assign(id: UInt64(bitPattern: call.id), role, to: Channel.Identity(member))
        stepChannels(.command(.channel(name, command)))
    }

    mutating func reportRoster(of name: Bytes, hasWithdrawnEdits: Bool) {
        invalidateWatches(of: name, streams: nil)
        guard hasWithdrawnEdits, let closed = ClosedChannelName(qualified: name) else { return }
        let text = ("a change of roles has withdrawn edits from the closed channel " as Bytes).storage
        items.append(Tab.Failure("withdrawn", explained: Bytes(text + closed.shortName.slice)).problem(with: nil))
    }
}

extension CBOR {
    /// The creator and the other members of a closed channel.
    init(membersOf roster: Channel.Roster?) {
        var members: [CBOR] = []
        func add(_ member: Channel.Identity?, isWriter: Bool) {
            guard let member, let key = PeerKey(bytes: member.key.storage) else { return }
            let role = CBOR.word(isWriter ? "writer" : "reader")
            members.append(.object([.field("id", CBOR(member.id)), .field("key", CBOR(key)), .field("role", role)]))
        }
        add(roster?.creator, isWriter: true)
        for entry in roster?.entries ?? [] where entry.role != .outsider {
            add(entry.member, isWriter: entry.role == .writer)
        }
        self = .list(members)
    }
}
