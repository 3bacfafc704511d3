/// The addresses of endpoints as programs write them.
///
/// Each IPv4 address of the simulation has a twin in IPv6: `::` for 0.0.0.0, `::1` for 127.0.0.1, and `fd00::1:2` for
/// 10.1.0.2. Every other IPv6 address stands for one that nothing reaches.
extension Endpoint {
    /// The sizes of a `sockaddr_in` and of a `sockaddr_in6`, and that of the latter without its scope.
    static let shortestAddress: Int = 16, longestAddress: Int = 28
    private static let unscopedAddress: Int = 24
    private static let mappedPrefix: [UInt8] = [UInt8](zeros: 10) + [0xff, 0xff]
    private static let hostPrefix: [UInt8] = [0xfd] + [UInt8](zeros: 12)
    private static let foreignAddress: Int = 0xffff_ffff

    /// Reads a `sockaddr_in` or a `sockaddr_in6`; `nil` for another family, or if it is too short.
    init?(socketAddress bytes: [UInt8]) {
        let port: Int = bytes.field(at: 2, size: 1) << 8 | bytes.field(at: 3, size: 1)
        switch bytes.field(at: 0, size: 2) {
        case SocketKind.internet where bytes.count >= Self.shortestAddress: self.init(Array(bytes[4..<8]), port: port)
        case SocketKind.internet6 where bytes.count >= Self.unscopedAddress: self.init(Array(bytes[8..<24]), port: port)
        case _: return nil
        }
    }

    /// Takes the 4 or 16 bytes of an address.
    init(_ bytes: [UInt8], port: Int) {
        let last: Int = bytes.suffix(4).reduce(0) { $0 << 8 | Int($1) }
        self.init(address: last, port: port)
        guard bytes.count > 4, !bytes.starts(with: Self.mappedPrefix) else { return }
        isIPv6 = true
        if bytes.starts(with: Self.hostPrefix) {
            address = HostAddress.network | last
        } else if last <= 1, bytes.prefix(12).allSatisfy({ $0 == 0 }) {
            address = last == 0 ? 0 : HostAddress.loopback
        } else {
            address = Self.foreignAddress
        }
    }

    /// The bytes of the address; a socket of IPv6 sees one of IPv4 as `::ffff:10.0.0.1`.
    func addressBytes(inIPv6: Bool) -> [UInt8] {
        let bytes: [UInt8] = [UInt8](address, size: 4).reversed()
        guard isIPv6 else { return (inIPv6 ? Self.mappedPrefix : []) + bytes }
        if address == 0 || isLoopback { return [UInt8](zeros: 15) + [isLoopback ? 1 : 0] }
        return Self.hostPrefix + bytes.suffix(3)
    }

    func socketAddress(inIPv6: Bool) -> [UInt8] {
        let head: [UInt8] =
            [UInt8](inIPv6 ? SocketKind.internet6 : SocketKind.internet, size: 2) + [UInt8](port, size: 2).reversed()
        let address: [UInt8] = addressBytes(inIPv6: inIPv6)
        return inIPv6 ? head + [UInt8](zeros: 4) + address + [UInt8](zeros: 4) : head + address + [UInt8](zeros: 8)
    }

    var addressText: String {
        guard isIPv6 else { return HostAddress.text(of: address) }
        if address == 0 || isLoopback { return isLoopback ? "::1" : "::" }
        guard address != Self.foreignAddress else { return "outside" }
        let (high, low) = (address >> 16 & 0xff, address & 0xffff)
        return "fd00::" + (high == 0 ? "" : String(high, radix: 16) + ":") + String(low, radix: 16)
    }

    var text: String { (isIPv6 ? "[\(addressText)]" : addressText) + ":\(port)" }
}
