public import MeshCore

/// A signed invitation: the issuing member trusts a node that presents the token before it expires.
///
/// The token contains the issuer's key, so the joining node authenticates the issuer before it reveals the token.
/// Unless a token is reusable, it admits one node; the issuer records its use, so a stolen token is worthless
/// afterwards. The issuer stores no secret for the token and only verifies its own signature.
public struct JoinToken: Hashable, Sendable {
    /// The member that issued the token.
    public let issuer: PublicKey
    /// The expiry time, in seconds since 1970.
    public let expiry: UInt64
    /// Whether several nodes may join with the token.
    public let isReusable: Bool
    /// Distinguishes the token from others.
    let serial: UInt64
    package var signature: [UInt8] = []

    private static let signedBytes = 1 + PublicKey.byteCount + 8 + 1 + 8
    private static let byteCount = signedBytes + 64
    /// The maximum size of a token of any future version.
    package static let byteLimit = 1_024

    /// Why bytes with a valid signature are no token.
    package enum DecodingError: Error {
        case newerVersion
        case malformed
    }

    /// Creates a token that still needs the issuer's ``signature`` of its ``signedMessage``.
    package init(unsignedBy issuer: PublicKey, until end: Instant, isReusable: Bool, serial: UInt64) {
        self.issuer = issuer
        self.expiry = UInt64(max(0, end.nanoseconds / 1_000_000_000))
        self.isReusable = isReusable
        self.serial = serial
    }

    package var signedMessage: [UInt8] { Self.signingContext + Self.content(issuer, expiry, isReusable, serial) }

    /// Returns what decides whether an encoded token is genuine; `nil` if it cannot be.
    ///
    /// Every version of the format begins with its version number and the issuer's key, and ends with a signature over
    /// all preceding bytes.
    package static func check(of bytes: [UInt8]) -> SignatureCheck? {
        guard bytes.count > 33 + 64 else { return nil }
        return PublicKey(Array(bytes[1..<33]))?.check(Array(bytes.suffix(64)), of: signingContext + bytes.dropLast(64))
    }

    /// Decodes a token that has passed its ``check(of:)``.
    package init(verified bytes: [UInt8]) throws(DecodingError) {
        guard bytes.first ?? 0 <= 1 else { throw .newerVersion }
        guard bytes.count == Self.byteCount, bytes[0] == 1, bytes[41] < 2, let issuer = PublicKey(Array(bytes[1..<33]))
        else { throw .malformed }
        self.issuer = issuer
        self.expiry = bytes[33..<41].reduce(0) { $0 << 8 | UInt64($1) }
        self.isReusable = bytes[41] == 1
        self.serial = bytes[42..<50].reduce(0) { $0 << 8 | UInt64($1) }
        self.signature = Array(bytes[Self.signedBytes...])
    }

    /// Returns the encoding in a token's string form; `nil` if it has none.
    package static func bytes(in text: some StringProtocol) -> [UInt8]? {
        text.hasPrefix(prefix) ? Base32.bytes(text.dropFirst(prefix.count)) : nil
    }

    package var bytes: [UInt8] { Self.content(issuer, expiry, isReusable, serial) + signature }

    /// Whether the token has expired.
    public func isExpired(at now: Instant) -> Bool { Int64(clamping: expiry) <= now.nanoseconds / 1_000_000_000 }

    private static let prefix = "mesh-join-"
    /// The domain separation prefix, which no other signature of a node uses.
    package static let signingContext = Array("mesh join token\0".utf8)

    private static func content(
        _ issuer: PublicKey, _ expiry: UInt64, _ isReusable: Bool, _ serial: UInt64
    ) -> [UInt8] {
        [1] + issuer.bytes + bigEndian(expiry) + [isReusable ? 1 : 0] + bigEndian(serial)
    }

    private static func bigEndian(_ value: UInt64) -> [UInt8] {
        (0..<8).reversed().map { UInt8(truncatingIfNeeded: value >> UInt64($0 * 8)) }
    }
}

extension JoinToken: CustomStringConvertible {
    /// The string form, which only the joining node should see.
    public var description: String { Self.prefix + Base32.text(bytes) }
}
