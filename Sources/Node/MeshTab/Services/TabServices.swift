package import MeshCore
package import MeshCryptography
package import MeshRoom

/// The protocols that a build of the library has besides channels.
package protocol TabServices: Sendable {
    associatedtype Stable: StableState where Stable.Record == Bytes

    static var features: Room.Features { get }
    /// Whether this is the whole build; otherwise the linker drops the node's code for ciphers and for blocking.
    static var isWhole: Bool { get }

    /// Whether all records of a state could be decoded.
    static func isReadable(_ stable: Stable) -> Bool

    /// Returns the records that add another tab's shared state to this tab's.
    static func records(merging other: Stable, into own: Stable) -> [Bytes]

    init(_ plan: Tab.Plan)

    mutating func restore(_ stable: Stable)

    mutating func step(_ input: Tab.ServiceInput, in network: Room.Network, at now: Instant) -> [Tab.ServiceEffect]
}

extension Tab {
    /// The machine that a timer, a record or a cryptographic request belongs to.
    package enum ServicePart: UInt8, Tagged {
        case broadcast, gossip, dht, vault, raft
        /// The record of the Raft group that the tab has joined.
        case group
        /// The record of the replicas of the DHT and the vault.
        case replicas
        /// The cryptography of reads with another key of the profile.
        case profile
    }

    package enum ServiceInput: Sendable {
        case restarted
        /// Another ``Room/Network/tickInterval`` has passed.
        case tick
        case timer(ServicePart, UInt16)
        case persisted(Ticket)
        /// The peers or their announcements have changed; these have joined or restarted.
        case peers(new: [NodeID])
        case frame(Room.Frame, from: NodeID)
        case call(Call)
        /// Asks a peer for the hash of its shared state, and unless `hashOnly` also reconciles with it.
        case compare(with: NodeID, hashOnly: Bool)
        case answer(ServicePart, Cryptography.Answer)
    }

    package enum ServiceEffect: Sendable {
        case send(Room.Frame, to: NodeID)
        case sendWhenDurable(Room.Frame, to: NodeID)
        case emit(CBOR)
        case emitWhenDurable(CBOR)
        /// Completes a call, with an error if a frame of this step was dropped.
        case confirmSending(Int64)
        case ask(ServicePart, Cryptography.Request)
        /// Asks for an operation with another key of the profile; the answer is for ``Tab/ServicePart/profile``.
        case askAs(PeerKey, id: UInt64, Cryptography.Operation)
        case setTimer(ServicePart, UInt16, at: Instant)
        case cancelTimer(ServicePart, UInt16)
        /// Stores a record; a ticket comes back as ``Tab/ServiceInput/persisted(_:)``.
        case persist(Bytes, Ticket?)
        case announce(Room.Network.Input)
        /// A peer has the shared state that this tab has, or had at its last comparison.
        case hasSameState(NodeID)
    }

    /// The services of the build that has only channels.
    package struct NoServices: TabServices {
        package static var features: Room.Features { [] }
        package static var isWhole: Bool { false }

        package static func isReadable(_ stable: EveryRecord<Bytes>) -> Bool { true }

        package static func records(merging other: EveryRecord<Bytes>, into own: EveryRecord<Bytes>) -> [Bytes] { [] }

        package init(_ plan: Plan) {}

        package mutating func restore(_ stable: EveryRecord<Bytes>) {}

        package mutating func step(_ input: ServiceInput, in network: Room.Network, at now: Instant) -> [ServiceEffect]
        {
            guard case .call(let call) = input else { return [] }
            return [
                .emit(.error(call.id, Failure("unsupported", "this build has only channels; import the whole one")))
            ]
        }
    }
}
