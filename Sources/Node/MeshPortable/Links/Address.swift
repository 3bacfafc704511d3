/// A host name or IP address with a port, written `host:port` or `[::1]:port`.
public struct Address: Hashable, Sendable {
    /// A host name, an IPv4 address or an IPv6 address.
    public var host: String
    /// The port; 0 lets the system choose one for a listener.
    public var port: UInt16

    /// The maximum length of a host in bytes, which is that of a DNS name.
    package static let hostLimit = 253

    public init(host: String, port: UInt16) {
        self.host = host
        self.port = port
    }
}

extension Address: CustomStringConvertible {
    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
