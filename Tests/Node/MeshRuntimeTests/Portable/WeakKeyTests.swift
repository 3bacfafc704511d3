import MeshCore
import MeshCryptography
import MeshRuntime
import Testing

@Suite("Keys and signatures on which implementations of Ed25519 disagree")
struct WeakKeyTests {
    private static let neutral: [UInt8] = [1] + [UInt8](repeating: 0, count: 31)

    private static func bytes(_ text: String) -> [UInt8] { Hash256(hexadecimal: text)?.bytes ?? [] }

    /// The y coordinates of all points of small order, and all encodings of y that are not reduced; with either sign.
    private static var weakPoints: [[UInt8]] {
        let large = (0xec...0xff).map { [UInt8($0)] + [UInt8](repeating: 0xff, count: 30) + [0x7f] }
        let small = [
            [UInt8](repeating: 0, count: 32), neutral,
            bytes("26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05"),
            bytes("c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a"),
        ]
        return (small + large).flatMap { [$0, $0.dropLast() + [$0[31] | 0x80]] }
    }

    @Test("A signature that OpenSSL accepts for every message, under the neutral point as key, is refused")
    func universalSignature() throws {
        let signature = Self.neutral + [UInt8](repeating: 0, count: 32)
        // The second key is y = p + 1.
        for bytes in [Self.neutral, [0xee] + [UInt8](repeating: 0xff, count: 30) + [0x7f]] {
            let key = try #require(PublicKey(bytes))
            #expect(!key.verifies(signature, of: [1, 2, 3]))
        }
    }

    @Test("Weak points are refused as key and as R, and so is an S that is not reduced")
    func encodings() {
        let identity = Identity()
        let (key, signature) = (identity.publicKey.bytes, identity.sign([1]))
        #expect(Ed25519.isAcceptable(signature: signature, key: key))
        for point in Self.weakPoints {
            #expect(!Ed25519.isAcceptable(signature: signature, key: point))
            #expect(!Ed25519.isAcceptable(signature: point + signature[32...], key: key))
        }
        var order = Self.bytes("edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010")
        #expect(!Ed25519.isAcceptable(signature: signature[..<32] + order, key: key))
        order[0] -= 1
        #expect(Ed25519.isAcceptable(signature: signature[..<32] + order, key: key))
        #expect(Ed25519.isAcceptable(key: [0xeb] + [UInt8](repeating: 0xff, count: 30) + [0x7f]))
        #expect(!Ed25519.isAcceptable(signature: signature.dropLast(), key: key))
    }
}
