/// The checks of keys and signatures on which implementations of Ed25519 disagree.
///
/// A node makes them before it asks any library, so that all platforms accept the same signatures. Otherwise an author
/// could sign a batch that only some members accept. Honest keys and signatures pass.
///
/// Source: Chalkias, Garillot and Nikolaenko, "Taming the many EdDSAs", SSR 2020, sections 3 and 5.
package enum Ed25519 {
    /// The order of the base point, 2^252 + 27742317777372353535851937790883648493.
    private static var groupOrder: Hash256 { Hash256(1 << 60, 0, 0x14de_f9de_a2f7_9cd6, 0x5812_631a_5cf5_d3ed) }

    /// The y coordinates of the four points of order 8.
    private static var orderEight: (Hash256, Hash256) {
        (
            Hash256(0x05fc_536d_8802_38b1, 0x3933_c6d3_05ac_dfd5, 0xf098_eff2_89f4_c345, 0xb027_b2c2_8f95_e826),
            Hash256(0x7a03_ac92_77fd_c74e, 0xc6cc_392c_fa53_202a, 0x0f67_100d_760b_3cba, 0x4fd8_4d3d_706a_17c7)
        )
    }

    /// Whether 32 bytes are a canonical encoding, and not that of a point of small order.
    ///
    /// Whether the point is on the curve is left to the library.
    package static func isAcceptable(key: [UInt8]) -> Bool {
        guard let encoding = Hash256(bytes: key.reversed()) else { return false }
        let y = Hash256(encoding.word0 & (.max >> 1), encoding.word1, encoding.word2, encoding.word3)
        // The points of order 4, 1 and 2 have y = 0, 1 and p - 1, and no canonical y is greater.
        guard y > Hash256(0, 0, 0, 1), y < Hash256(.max >> 1, .max, .max, .max - 19) else { return false }
        return y != orderEight.0 && y != orderEight.1
    }

    /// Whether a library may be asked to verify a signature: the key and R are acceptable points, and S is reduced.
    package static func isAcceptable(signature: [UInt8], key: [UInt8]) -> Bool {
        guard signature.count == 64, let scalar = Hash256(bytes: signature[32...].reversed()) else { return false }
        return scalar < groupOrder && isAcceptable(key: key) && isAcceptable(key: Array(signature[..<32]))
    }
}
