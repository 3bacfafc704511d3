import Foundation
import MeshCore
import MeshCryptography
import MeshRuntime
import Testing

@Suite("Cryptography")
struct CryptographyTests {
    private typealias Provider = (
        key: PeerKey, perform: (Cryptography.Operation) -> Result<Bytes, Cryptography.Failure>
    )

    private func hex(_ text: String) -> [UInt8] {
        let digits = Array(text)
        return stride(from: 0, to: digits.count, by: 2).compactMap { UInt8(String(digits[$0...$0 + 1]), radix: 16) }
    }

    private func provider(isReal: Bool, _ number: UInt64) -> Provider {
        let identity = Identity()
        if isReal { return (PeerKey(identity.publicKey), OpenSSLCryptography(identity).perform) }
        let simulated = SimulatedCryptography(identity: SimulatedCryptography.key(of: NodeID(number)))
        var entropy = number << 32
        return (
            simulated.identity,
            { operation in
                entropy += 1
                return simulated.perform(operation, entropy: entropy)
            }
        )
    }

    /// The bytes with one bit changed in each byte, cut at each length, and extended.
    private func corruptions(of bytes: Bytes) -> [Bytes] {
        (0..<bytes.count).flatMap { index in
            var flipped = bytes
            flipped.storage[index] ^= 1 << UInt8(index % 8)
            return [flipped, bytes.part(0..<index)]
        } + [Bytes(bytes.storage + [0])]
    }

    @Test("HPKE reproduces RFC 9180, appendix A.1.1, sequence number 0")
    func hpkeVector() throws {
        let ephemeral = try #require(
            X25519Key(secret: hex("52c4a758a802cd8b936eceea314432798d5baf2d7e9235dc084ab1b9cfa2f736")))
        let recipient = try #require(
            X25519Key(secret: hex("4612c550263fc8ad58375df3f557aac531d26850903e55a9f23f21d8534e8ac8")))
        #expect(recipient.publicKey == hex("3948cfe0ad1ddb695d780e59077195da6c56506b027329794ab02bca80815c4d"))
        let (info, associated) = (Array("Ode on a Grecian Urn".utf8), Array("Count-0".utf8))
        let plaintext = Array("Beauty is truth, truth beauty".utf8)
        let expected =
            hex("37fda3567bdbd628e88668c3c8d7e97d1d1253b6d4ea6d44c150f741f1bf4431")
            + hex("f938558b5d72f1a23810b4be2ab4f84331acc02fc97babc53a52ae8218a355a96d8770ac83d07bea87e13c512a")
        let sealed = try HPKE.seal(
            plaintext, for: recipient.publicKey, ephemeral: ephemeral, info: info, associated: associated)
        #expect(sealed == expected)
        #expect(try HPKE.open(expected, with: recipient, info: info, associated: associated) == plaintext)
    }

    @Test(
        "Ed25519 reproduces RFC 8032, section 7.1, tests 1 to 3 and SHA(abc), and each key maps to one X25519 pair",
        arguments: [
            [
                "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60",
                "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a", "",
                "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e06522490155",
                "5fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b",
            ],
            [
                "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
                "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c", "72",
                "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da",
                "085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00",
            ],
            [
                "c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7",
                "fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025", "af82",
                "6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac",
                "18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a",
            ],
            [
                "833fe62409237b9d62ec77587520911e9a759cec1d19755b7da901b96dca3d42",
                "ec172b93ad5e563bf4932c70e1245034c35467ef2efd4d64ebf819683467e2bf",
                "ddaf35a193617abacc417349ae20413112e6fa4e89a97ea20a9eeee64b55d39a"
                    + "2192992a274fc1a836ba3c23a3feebbd454d4423643ce80e2a9ac94fa54ca49f",
                "dc2a4459e7369633a52b1bf277839a00201009a3efbf3ecb69bea2186c26b589",
                "09351fc9ac90b3ecfdfbc7c66431e0303dca179c138ac17ad9bef1177331a704",
            ],
        ])
    func signatureVector(_ vector: [String]) throws {
        let folder = try TemporaryFolder()
        let identity = try Identity(secret: hex(vector[0]), in: folder)
        #expect(identity.publicKey.bytes == hex(vector[1]))
        #expect(identity.sign(hex(vector[2])) == hex(vector[3] + vector[4]))
        #expect(identity.publicKey.verifies(hex(vector[3] + vector[4]), of: hex(vector[2])))
        #expect(try X25519Key.publicKey(fromEd25519: hex(vector[1])) == X25519Key(identity)?.publicKey)
    }

    @Test("The portable map from Ed25519 to X25519 agrees with OpenSSL, and refuses weak keys")
    func portableMap() throws {
        for _ in 0..<20 {
            let identity = Identity()
            let expected = try #require(X25519Key(identity)).publicKey
            #expect(Curve25519.agreementKey(fromEd25519: identity.publicKey.bytes) == expected)
        }
        for key in [[1] + [UInt8](repeating: 0, count: 31), [UInt8](repeating: 0xff, count: 32), [3]] {
            #expect(Curve25519.agreementKey(fromEd25519: key) == nil)
        }
    }

    @Test("Both providers open only unaltered ciphertexts, with the right key and context", arguments: [true, false])
    func ciphertexts(isReal: Bool) throws {
        let (one, other) = (provider(isReal: isReal, 1), provider(isReal: isReal, 2))
        let (key, otherKey) = (try one.perform(.random(count: 32)).get(), try one.perform(.random(count: 32)).get())
        for text: Bytes in ["", "a secret text"] {
            let encrypted = try one.perform(.encrypt(text, context: "c", key: key)).get()
            let sealed = try one.perform(.seal(text, context: "c", recipient: other.key)).get()
            #expect(max(encrypted.count, sealed.count) <= text.count + Cryptography.overheadLimit)
            #expect(!(encrypted.storage + sealed.storage).contains(Array("secret".utf8)))
            #expect(try one.perform(.encrypt(text, context: "c", key: key)).get() != encrypted)
            #expect(try one.perform(.seal(text, context: "c", recipient: other.key)).get() != sealed)
            #expect(other.perform(.decrypt(encrypted, context: "c", key: key)) == .success(text))
            #expect(other.perform(.open(sealed, context: "c")) == .success(text))
            var wrong: [Cryptography.Operation] = [
                .decrypt(encrypted, context: "d", key: key), .decrypt(encrypted, context: "c", key: otherKey),
                .open(sealed, context: ""), .open(encrypted, context: "c"),
            ]
            wrong += corruptions(of: encrypted).map { .decrypt($0, context: "c", key: key) }
            wrong += corruptions(of: sealed).map { .open($0, context: "c") }
            #expect(wrong.filter { other.perform($0) != .failure(.rejected) } == [])
            #expect(one.perform(.open(sealed, context: "c")) == .failure(.rejected))
        }
        let invalid: [Cryptography.Operation] = [
            .encrypt("a", context: "", key: key.part(0..<16)), .decrypt("a", context: "", key: ""), .random(count: -1),
            .random(count: Cryptography.randomByteLimit + 1),
        ]
        #expect(invalid.filter { one.perform($0) != .failure(.invalidArgument) } == [])
    }

    @Test("Both providers bind a signature to its key, context and message", arguments: [true, false])
    func signatures(isReal: Bool) throws {
        let (one, other) = (provider(isReal: isReal, 1), provider(isReal: isReal, 2))
        let signature = try one.perform(.sign("bc", context: "a")).get()
        #expect(signature.count == Cryptography.signatureByteCount)
        #expect(other.perform(.verify("bc", context: "a", signature: signature, signer: one.key)) == .success(""))
        var wrong: [Cryptography.Operation] = [
            .verify("bc", context: "a", signature: signature, signer: other.key),
            .verify("c", context: "ab", signature: signature, signer: one.key),
            .verify("bc\0", context: "a", signature: signature, signer: one.key),
        ]
        wrong += corruptions(of: signature).map { .verify("bc", context: "a", signature: $0, signer: one.key) }
        #expect(wrong.filter { other.perform($0) != .failure(.rejected) } == [])
    }

    @Test("Nothing is sealed for a key of small order, off the curve, or not canonical")
    func unusableKeys() throws {
        let provider = provider(isReal: true, 1)
        let (zeros, ones) = (String(repeating: "00", count: 31), String(repeating: "ff", count: 30))
        // y = 1, 0 and -1 have the orders 1, 4 and 2; no point has y = 2; the last is the point y = 3, plus p.
        for text in ["01" + zeros, "00" + zeros, "ec" + ones + "7f", "02" + zeros, "f0" + ones + "7f"] {
            let key = try #require(PeerKey(bytes: hex(text)))
            #expect(provider.perform(.seal("a", context: "", recipient: key)) == .failure(.invalidArgument), "\(text)")
        }
    }

    @Test("A checker finds the simulator's ciphertexts inside other bytes, with what opens them")
    func transparency() throws {
        let (one, other) = (provider(isReal: false, 1), provider(isReal: false, 2))
        let key = try one.perform(.random(count: 32)).get()
        let encrypted = try one.perform(.encrypt("value", context: "c", key: key)).get()
        let sealed = try one.perform(.seal(key, context: "c", recipient: other.key)).get()
        let frame: [UInt8] = [[1, 2], encrypted.storage, [3], sealed.storage].flatMap { $0 }
        let found = SimulatedCryptography.ciphertexts(in: Bytes(frame))
        #expect(found.map(\.lock) == [.symmetric(key), .recipient(other.key)])
        #expect(found.map(\.plaintext) == ["value", key])
        #expect(!frame.contains(key.storage))
    }

    @Test("Ids agree with arithmetic on their bytes, in every bucket")
    func ids() throws {
        let own = Hash256(hashing: Array("abc".utf8))
        #expect(own.hexadecimalText == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")
        #expect(Hash256(hexadecimal: own.hexadecimalText.uppercased()) == own)
        for text in ["", "ab", own.hexadecimalText + "0", own.hexadecimalText.dropLast() + "g"] {
            #expect(Hash256(hexadecimal: text) == nil)
        }
        var writer = WireWriter()
        own.encode(into: &writer)
        var reader = WireReader(writer.bytes)
        #expect(try writer.bytes == own.bytes && Hash256(from: &reader) == own)
        #expect(own.bucket(of: own) == nil)
        var closer = own
        for bucket in 0..<256 {
            let id = own.id(inBucket: bucket, noise: Hash256(hashing: [UInt8(bucket)]))
            let distance = zip(own.bytes, id.bytes).map { $0 ^ $1 }
            let first = try #require(distance.firstIndex { $0 != 0 })
            #expect(255 - 8 * first - distance[first].leadingZeroBitCount == bucket && own.bucket(of: id) == bucket)
            #expect(own.distance(to: id).bytes == distance)
            #expect(own.isCloser(closer, than: id) && !own.isCloser(id, than: closer) && !own.isCloser(id, than: id))
            #expect((id < closer) == id.bytes.lexicographicallyPrecedes(closer.bytes))
            closer = id
        }
    }
}

extension Identity {
    /// Loads the identity that has an Ed25519 secret key, through a file in a folder.
    init(secret: [UInt8], in folder: borrowing TemporaryFolder) throws {
        // The PKCS #8 prefix of RFC 8410, section 7.
        let prefix: [UInt8] = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20]
        let encoded = Data(prefix + secret).base64EncodedString()
        let pem = ["-----BEGIN PRIVATE KEY-----", encoded, "-----END PRIVATE KEY-----", ""].joined(separator: "\n")
        let path = folder.path + "/key"
        try Data(pem.utf8).write(to: URL(fileURLWithPath: path))
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
        self = try Identity.load(from: path)
    }
}
