package import MeshCore
package import MeshCryptography
package import MeshServices

extension Vault {
    /// The time to live from which a value never expires, about 35 years.
    package static var forever: Interval { .milliseconds(OperationParameter.forever) }

    /// What the application asks for.
    package struct Request: FieldListable, CustomStringConvertible {
        /// The kinds of requests.
        package enum Kind: UInt8, Tagged {
            /// Reads and decrypts the value.
            case get
            /// Reads the policy and the header, but no chunks.
            case describe
            /// Reads the object as it is stored.
            case export
            /// Verifies and decrypts ``Request/exported``, without asking other nodes.
            case open
            /// Finds the ids of the objects that this node may read.
            case list
            /// Returns the ids of the objects that this node stores.
            case inventory
            /// Stores this node's copy at a majority of the replicas that the object has without this node.
            case handOver
            case put
            /// Writes a value unless the object has one, or had one that has expired.
            case create
            case delete
            case grant
            case revoke

            /// Whether the request changes the object.
            package var isWrite: Bool { rawValue >= Kind.put.rawValue }

            /// The word for the kind.
            package var name: String {
                switch self {
                case .get: "get"
                case .describe: "describe"
                case .export: "export"
                case .open: "open"
                case .list: "list"
                case .inventory: "inventory"
                case .handOver: "hand over"
                case .put: "put"
                case .create: "create"
                case .delete: "delete"
                case .grant: "grant"
                case .revoke: "revoke"
                }
            }
        }

        package var kind: Kind
        /// The owner of the object; `nil` means this node, or for `list` any owner that has named this node.
        package var owner: PeerKey?
        package var name: Bytes
        /// The id of the object to read, instead of its owner and name.
        package var id: Hash256?
        /// The value to write.
        package var value: Bytes = Bytes()
        /// When the value expires; `nil` for never.
        package var expires: Instant?
        /// Replaces ``expires``; it counts from when the replicas have answered, and so have confirmed the date.
        package var timeToLive: Interval?
        /// See ``Header/metadata``.
        package var metadata: [Bytes] = []
        /// Whether a put takes these from the value that it replaces.
        package var keeps: (expiry: Bool, metadata: Bool) = (false, false)
        /// The space in which to write.
        ///
        /// It must be that of an existing object, so that nothing is published by mistake.
        package var space: Space = .private
        /// The key whose access changes, with the role that it is granted.
        package var grant: Grant?
        /// Whether a majority of the replicas is enough, even if one of them may have lost a revocation.
        package var isForced: Bool = false
        /// Whether `list` may end with a partial result, in which a minority of replicas speaks for some objects.
        package var acceptsMinorities: Bool = false
        /// The members that such a listing gave up on; a read goes on without them if they leave it no majority.
        package var absent: [NodeID] = []
        /// Whether to wait until every member is known to run a build that has groups, as a value's extras always do.
        package var isForGroup: Bool = false
        /// The members of which the transport knows that.
        package var upgradedPeers: [NodeID] = []
        /// The object to open.
        package var exported: Object?

        package init(_ kind: Kind, _ name: Bytes = Bytes(), owner: PeerKey? = nil) {
            (self.kind, self.name, self.owner) = (kind, name, owner)
        }

        package var needsUpgrade: Bool { expires != nil || timeToLive != nil || !metadata.isEmpty || isForGroup }

        /// Makes the request an update: whatever is `nil` stays as the previous value had it.
        ///
        /// - Parameter timeToLive: ``Vault/forever`` removes the expiry.
        package mutating func update(timeToLive: Interval?, metadata: [Bytes]?) {
            keeps = (timeToLive == nil, metadata == nil)
            (self.timeToLive, self.metadata) = (timeToLive.flatMap { $0 < Vault.forever ? $0 : nil }, metadata ?? [])
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(kind, owner, name, id, value)
            sink.fields(space, grant, isForced, exported)
            sink.fields(acceptsMinorities, absent)
            if needsUpgrade { sink.fields(expires, metadata, isForGroup, upgradedPeers) }
        }

        /// The kind, without the name or the value.
        package var description: String { kind.name }
    }

    /// The inputs that a driver supplies.
    package enum Command: Traceable, FieldListable {
        /// A request with the number that its outcome repeats.
        indirect case request(UInt64, Request)
        /// The other members.
        case members([KeyedNode])
        /// The answer to a cryptographic request.
        case answer(Cryptography.Answer)
        /// Offers some of this node's objects to a member that lacks them.
        case offer([Hash256], to: NodeID)
        /// Copies a member's changes without waiting for its turn.
        case pull(from: NodeID)
        /// Replaces the regions over which replicas are spread.
        case layout(Regions.Layout)

        package static var kinds: [StaticString] { ["request", "members", "answer", "offer", "pull", "layout"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .request(let number, let request): sink.tag(0, number, request)
            case .members(let members): sink.tag(1, members)
            case .answer(let answer): sink.tag(2, answer)
            case .offer(let ids, let peer): sink.tag(3, ids, peer)
            case .pull(let peer): sink.tag(4, peer)
            case .layout(let layout): sink.tag(5, layout)
            }
        }
    }

    /// The timers of a node.
    package enum Timer: String, Traceable {
        /// Retransmits and counts down timeouts; it runs only while there are jobs.
        case retry
        /// Continues the writes that waited for an earlier one.
        case queue
        /// Pulls changes and hands objects off.
        case sync
    }
}
