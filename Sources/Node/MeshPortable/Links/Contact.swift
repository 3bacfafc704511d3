/// A peer's key and address; written `KEY@host:port`, or `KEY` if only the peer can connect.
public struct Contact: Hashable, Sendable {
    /// The key that the peer must prove it owns.
    public var key: PublicKey
    /// `nil` while the address is unknown.
    public var address: Address?

    public init(key: PublicKey, address: Address?) {
        self.key = key
        self.address = address
    }
}

extension Contact: CustomStringConvertible {
    public var description: String { address.map { "\(key.description)@\($0.description)" } ?? key.description }
}
