package import MeshCore
package import MeshCryptography
package import MeshSignalling

extension Hub {
    /// A peer's announcement at one hub.
    package struct Member: Sendable {
        package let address: PeerAddress
        /// The hub that holds the peer's socket.
        package let hub: PeerAddress
        /// The network that the peer asked for.
        package let network: Bytes
        /// The proven key of a Mesh client; `nil` for a PeerPigeon client.
        package let key: PeerKey?
        /// Orders the announcements of one address: the time in milliseconds, raised above any known predecessor.
        let claim: Int64
        let allowsFallback: Bool
        /// To how many peers, by XOR distance, a Mesh client is introduced.
        var closest: Int
        /// The `data` of the `peer-discovered` message that introduces the peer.
        let details: JSON

        /// Returns whether this announcement replaces another one of the same address.
        ///
        /// Every hub decides alike.
        func supersedes(_ other: Member) -> Bool {
            guard (key == nil) == (other.key == nil) else { return key != nil }
            return claim == other.claim ? other.hub < hub : other.claim < claim
        }

        /// The form in which hubs exchange it.
        var json: JSON {
            .object([
                ("peerId", JSON(address)), ("hub", JSON(hub)), ("network", .utf8(network)),
                ("key", key.map { JSON($0) } ?? .null), ("claim", .number(UInt64(claim))),
                ("fallback", .flag(allowsFallback)), ("closest", .count(closest)),
                // As a string, so that a client's values do not count against the limits of a hub's message.
                ("details", .utf8(Bytes(details.encoded(.minimal)))),
            ])
        }
    }

    /// The peers that can reach each other: those of one network that speak the same protocol over WebRTC.
    struct Group: Hashable, Comparable, Sendable {
        let network: Bytes
        let isMesh: Bool

        static func < (left: Group, right: Group) -> Bool {
            left.network == right.network ? !left.isMesh && right.isMesh : left.network < right.network
        }
    }

    /// The current announcement of an address in the whole federation.
    struct Listing: Sendable {
        var member: Member
        /// The group that the peer is in, which is the global one during a fallback; `nil` until it is placed.
        var group: Group?
    }
}

extension Hub.Member {
    init?(_ json: JSON) {
        guard let address = json["peerId"]?.peerAddress, let hub = json["hub"]?.peerAddress,
            let network = json["network"]?.utf8, let claim = json["claim"]?.count, let closest = json["closest"]?.int,
            let text = json["details"]?.utf8, text.count <= 2 * Hub.Settings.detailsLimit,
            let details = try? JSON(parsing: text.storage)
        else { return nil }
        self.init(
            address: address, hub: hub, network: network, key: json["key"]?.peerKey, claim: claim,
            allowsFallback: json["fallback"]?.bool == true, closest: Self.clamped(closest), details: details)
    }

    static func clamped(_ closest: Int) -> Int { min(max(closest, 1), SignallingClient.closestLimit) }
}

extension JSON {
    /// A number that is not negative, and can be incremented without overflow.
    var count: Int64? { literal.flatMap { Int64($0) }.flatMap { $0 >= 0 && $0 < 1 << 62 ? $0 : nil } }
}
