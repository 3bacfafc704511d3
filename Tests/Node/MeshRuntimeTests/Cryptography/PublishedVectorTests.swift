import Foundation
import MeshCryptography
import MeshRuntime
import Testing

/// The folder of the Python package `cryptography_vectors`, which `scripts/test --only hpke` installs.
private let vectorFolder: String =
    ProcessInfo.processInfo.environment["MESH_VECTORS"].map { $0 + "/cryptography_vectors" } ?? ""

@Suite(
    "The published vectors of HPKE and Ed25519",
    .enabled(if: FileManager.default.fileExists(atPath: vectorFolder), "run scripts/test --only hpke"))
struct PublishedVectorTests {
    private struct Vector: Decodable {
        struct Encryption: Decodable { let aad, ct, nonce, pt: String }

        let mode, kemId, kdfId, aeadId: Int
        let info, skEm, skRm, pkRm, enc, sharedSecret, key, baseNonce: String
        let encryptions: [Encryption]
    }

    private func hex(_ text: some StringProtocol) -> [UInt8] {
        var (bytes, high): ([UInt8], UInt8?) = ([], nil)
        for character in text.utf8 {
            let digit = character & 15 + (character > 64 ? 9 : 0)
            if let first = high.take() { bytes.append(first << 4 | digit) } else { high = digit }
        }
        return bytes
    }

    @Test("Every vector of RFC 9180 passes through the parts of its suite that Mesh has")
    func hpke() throws {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        let data = try Data(contentsOf: URL(fileURLWithPath: vectorFolder + "/HPKE/test-vectors.json"))
        let vectors = try decoder.decode([Vector].self, from: data).filter { $0.kemId == 0x20 }
        // The modes 2 and 3 authenticate the sender, which changes the KEM.
        let encapsulations = vectors.filter { $0.mode < 2 }
        for vector in encapsulations {
            let ephemeral = try #require(X25519Key(secret: hex(vector.skEm)))
            let recipient = try #require(X25519Key(secret: hex(vector.skRm)))
            #expect(ephemeral.publicKey == hex(vector.enc) && recipient.publicKey == hex(vector.pkRm))
            let agreed = try #require(recipient.sharedSecret(with: ephemeral.publicKey))
            #expect(
                HPKE.sharedSecret(agreed, kemContext: hex(vector.enc + vector.pkRm)) == hex(vector.sharedSecret))
        }
        let own = try #require(vectors.first { ($0.mode, $0.kdfId, $0.aeadId) == (0, 1, 1) })
        let schedule = HPKE.schedule(hex(own.sharedSecret), info: hex(own.info))
        #expect(schedule.key == hex(own.key) && schedule.nonce == hex(own.baseNonce))
        // AES-128-GCM of our suite, and AES-256-GCM, with which the vault encrypts.
        var count = 0
        for vector in vectors where vector.mode == 0 && vector.kdfId == 1 && vector.aeadId <= 2 {
            for message in vector.encryptions {
                let (key, nonce, associated) = (hex(vector.key), hex(message.nonce), hex(message.aad))
                #expect(
                    try AESGCM.seal(hex(message.pt), key: key, nonce: nonce, associated: associated) == hex(message.ct))
                #expect(
                    try AESGCM.open(hex(message.ct), key: key, nonce: nonce, associated: associated) == hex(message.pt))
                count += 1
            }
        }
        #expect(encapsulations.count == 16 && count == 2 * 257)
    }

    @Test("All 1,024 vectors of Ed25519's authors pass, of which RFC 8032 prints four")
    func ed25519() throws {
        let data = try Data(contentsOf: URL(fileURLWithPath: vectorFolder + "/asymmetric/Ed25519/sign.input"))
        let lines = String(decoding: data, as: UTF8.self).components(separatedBy: "\n").filter { !$0.isEmpty }
        #expect(lines.count == 1_024)
        let folder = try TemporaryFolder()
        for line in lines {
            // The secret and public key, the public key, the message, and the signature followed by the message.
            let fields = line.components(separatedBy: ":")
            let (message, signature) = (hex(fields[2]), hex(fields[3].prefix(128)))
            let identity = try Identity(secret: hex(fields[0].prefix(64)), in: folder)
            #expect(identity.publicKey.bytes == hex(fields[1]) && identity.sign(message) == signature)
            #expect(identity.publicKey.verifies(signature, of: message))
        }
    }
}
