import Foundation
import MeshRuntime
import Testing

@Suite("Key files")
struct KeyFileTests {
    @Test("A protected key shows its public half, and opens only with its passphrase")
    func passphrase() throws {
        let folder = try TemporaryFolder()
        let (path, identity, passphrase) = (folder.path + "/key", Identity(), Array("pass\0wörd".utf8))
        #expect(throws: KeyFile.Failure.emptyPassphrase) { try KeyFile.create(identity, at: path, passphrase: []) }
        try KeyFile.create(identity, at: path, passphrase: passphrase)
        #expect(throws: KeyFile.Failure.unusable(.exists(path: path))) { try KeyFile.create(Identity(), at: path) }
        let file = try KeyFile(path: path)
        #expect(try file.publicKey == identity.publicKey && file.needsPassphrase())
        #expect(throws: KeyFile.Failure.passphraseNeeded(path: path)) { try file.identity() }
        #expect(throws: KeyFile.Failure.wrongPassphrase(path: path)) {
            try file.identity(passphrase: Array("pass".utf8))
        }
        #expect(try file.identity(passphrase: passphrase).sign([1]) == identity.sign([1]))
        #expect(
            #expect(throws: IdentityError.self) { try Identity.load(from: path) }?.description.contains("KeyFile")
                == true)
        try KeyFile.replace(path, with: identity, passphrase: nil)
        #expect(try Identity.load(from: path).publicKey == identity.publicKey)
        withExtendedLifetime(folder) {}
    }

    @Test("A reference yields its own key or an error, never another identity")
    func reference() throws {
        let folder = try TemporaryFolder()
        let (path, target, identity) = (folder.path + "/key", folder.path + "/else where", Identity())
        let broken = KeyFile.Failure.brokenReference(path: path, target: target)
        try KeyFile.writeReference(at: path, to: target, key: identity.publicKey)
        let file = try KeyFile(path: path)
        #expect(file.publicKey == identity.publicKey && file.target == target)
        #expect(throws: broken) { try file.identity() }
        try KeyFile.create(Identity(), at: target)
        #expect(throws: broken) { try file.identity() }
        try KeyFile.writeReference(at: target, to: path, key: identity.publicKey)
        #expect(throws: broken) { try file.identity() }
        try KeyFile.replace(target, with: identity, passphrase: nil)
        #expect(try file.identity().publicKey == identity.publicKey)
        #expect(throws: KeyFile.Failure.self) {
            try KeyFile.writeReference(at: path, to: "/a\nb", key: identity.publicKey)
        }
        withExtendedLifetime(folder) {}
    }
}
