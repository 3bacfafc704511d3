import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Identity")
struct IdentityTests {
    private func error(_ body: () throws(IdentityError) -> Void) -> IdentityError? {
        do throws(IdentityError) {
            try body()
            return nil
        } catch {
            return error
        }
    }

    @Test("A key is written once, for its owner alone, and read back as the same node")
    func file() throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/node.key"
        let made = try Identity.create(at: path)
        let read = try Identity.load(from: path)
        #expect(read.publicKey == made.publicKey)
        #expect(made.publicKey.id.rawValue != 0)
        let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
        #expect(mode == 0o600)
        #expect(error { () throws(IdentityError) in _ = try Identity.create(at: path) } == .exists(path: path))
    }

    @Test("A key that others can read, that is missing or that is invalid is refused with a hint")
    func refusals() throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/node.key"
        #expect(error { () throws(IdentityError) in _ = try Identity.load(from: path) } == .missing(path: path))
        _ = try Identity.create(at: path)
        try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: path)
        let exposed = error { () throws(IdentityError) in _ = try Identity.load(from: path) }
        #expect(exposed == .exposed(path: path, mode: 0o644))
        #expect(exposed?.description.contains("chmod 600") == true)
        // The permissions that a Kubernetes volume gives the file.
        try FileManager.default.setAttributes([.posixPermissions: 0o660], ofItemAtPath: path)
        _ = try Identity.load(from: path)
        #expect(try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int == 0o600)
        try Data("no key".utf8).write(to: URL(fileURLWithPath: path))
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
        #expect(error { () throws(IdentityError) in _ = try Identity.load(from: path) } == .notAPrivateKey(path: path))
    }

    @Test("A flipped bit in a key never yields another identity; a key made by OpenSSL is accepted")
    func damage() throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/node.key"
        let made = try Identity.create(at: path)
        let whole = try Data(contentsOf: URL(fileURLWithPath: path))
        func load(_ data: Data) throws -> Identity {
            try data.write(to: URL(fileURLWithPath: path))
            try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
            return try Identity.load(from: path)
        }
        var refusals = 0
        for index in whole.indices {
            var damaged = whole
            damaged[index] ^= 2
            do {
                let read = try load(damaged)
                #expect(read.publicKey == made.publicKey, "byte \(index)")
            } catch is IdentityError {
                refusals += 1
            }
        }
        #expect(refusals > 100)
        let key = try #require(whole.firstRange(of: Data("-----BEGIN".utf8)))
        #expect(try load(whole[key.lowerBound...]).publicKey == made.publicKey)
    }

    @Test("Signatures are RFC 8032's: a published key verifies a published signature, and nothing else")
    func signatures() throws {
        // RFC 8032, section 7.1, test 3.
        let key = try #require(
            PublicKey(hexadecimal("fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025")))
        let signature = hexadecimal(
            "6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac"
                + "18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a")
        #expect(key.verifies(signature, of: [0xaf, 0x82]))
        #expect(!key.verifies(signature, of: [0xaf, 0x83]))
        let own = Identity()
        #expect(own.publicKey.verifies(own.sign([1, 2, 3]), of: [1, 2, 3]))
        #expect(!own.publicKey.verifies(signature, of: [0xaf, 0x82]))
    }

    @Test("The text of a key survives a round trip, and every single typo is noticed")
    func text() throws {
        let key = Identity().publicKey
        let text = Array(key.description)
        #expect(text.count == 56)
        #expect(try PublicKey(String(text).uppercased()) == key)
        for index in text.indices {
            var wrong = text
            wrong[index] = text[index] == "k" ? "q" : "k"
            #expect(throws: IdentityError.notAKey(text: String(wrong))) { try PublicKey(String(wrong)) }
        }
        #expect(throws: IdentityError.self) { try PublicKey(String(text.dropLast())) }
    }

    private func hexadecimal(_ text: String) -> [UInt8] {
        let digits = text.compactMap(\.hexDigitValue)
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] * 16 + digits[$0 + 1]) }
    }
}
