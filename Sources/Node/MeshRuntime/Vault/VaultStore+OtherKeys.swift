public import MeshCore
import MeshCryptography
import MeshVault

// Reads with a key that is not the node's, such as that of a node from before a restore.
extension VaultStore {
    /// Returns a value that another key than this node's may read.
    ///
    /// The nodes of a restored cluster have new keys, so this is how they read the objects of the old one.
    ///
    /// - Parameters:
    ///   - owner: The object's owner; `nil` means the reader.
    ///   - reader: The key of the owner, or one with a grant. It does not leave this process.
    /// - Throws: ``VaultError/Reason/notFound`` if there is no value.
    public func read(
        _ name: Bytes, owner: PublicKey? = nil, as reader: Identity
    ) async throws(VaultError) -> (value: Bytes, info: Info) {
        try await stored(name, owner: owner ?? reader.publicKey).open(with: reader)
    }

    /// Returns an object as its replicas store it.
    package func stored(_ name: Bytes, owner: PublicKey?) async throws(VaultError) -> StoredVaultObject {
        let (success, outcome) = try await send(Vault.Request(.export, name, owner: owner.map { PeerKey($0) }))
        guard let object = success.object else { throw VaultError(.corrupt, "the object is not authentic") }
        return StoredVaultObject(object, isConfirmed: outcome.isConfirmed)
    }
}

extension VaultDocument {
    /// Returns the entries that this node has, decrypted with another key than its own.
    ///
    /// - Parameter reader: The key of the owner or of a member. It does not leave this process.
    public func entries(as reader: Identity) async throws(VaultError) -> [Entry] {
        try await stored().open(with: reader)
    }

    package func stored() async throws(VaultError) -> StoredDocument {
        let keys = try await vault.stored(keysName, owner: owner)
        return StoredDocument(keys: keys, entries: try await encryptedEntries())
    }
}

/// The encrypted entries of a shared document, and the object with their keys.
package struct StoredDocument {
    fileprivate let keys: StoredVaultObject
    fileprivate let entries: [VaultDocument.Entry]

    package var bytes: [UInt8] {
        var writer = WireWriter()
        writer.bytes(Bytes(keys.bytes))
        for entry in entries {
            writer.node(entry.author)
            writer.bytes(entry.value ?? Bytes())
        }
        return writer.take()
    }

    /// Decrypts the entries, without a running node.
    package func open(with identity: Identity) throws(VaultError) -> [VaultDocument.Entry] {
        let (value, info) = try keys.open(with: identity)
        return try Vault.DocumentKeys(value, info).decrypt(entries, with: OpenSSLCryptography(identity))
    }
}

extension StoredDocument {
    /// Decodes the answer of `GET /documents/NAME?stored`.
    package init(_ bytes: [UInt8]) throws(VaultError) {
        var reader = WireReader(bytes)
        var (keys, entries): (Bytes, [VaultDocument.Entry]) = (Bytes(), [])
        do throws(WireError) {
            keys = try reader.bytes(limit: bytes.count)
            while reader.remaining > 0 {
                entries.append(
                    VaultDocument.Entry(author: try reader.node(), value: try reader.bytes(limit: bytes.count)))
            }
        } catch {
            throw VaultError(.corrupt, "the document is damaged: \(error)")
        }
        self.init(keys: try StoredVaultObject(keys.storage), entries: entries)
    }
}

/// An object of the vault as its replicas store it, which is encrypted if it is private.
package struct StoredVaultObject {
    private let object: Vault.Object
    private let isConfirmed: Bool

    init(_ object: Vault.Object, isConfirmed: Bool) { (self.object, self.isConfirmed) = (object, isConfirmed) }

    /// Decodes the answer of `GET /vault/NAME?stored`.
    package init(_ bytes: [UInt8]) throws(VaultError) {
        var reader = WireReader(bytes)
        do throws(WireError) {
            (isConfirmed, object) = (try reader.flag(), try Vault.Object(from: &reader))
            try reader.finish()
        } catch {
            throw VaultError(.corrupt, "the object is damaged: \(error)")
        }
    }

    package var bytes: [UInt8] { [isConfirmed ? 1 : 0] + Vault.encoding(of: object).storage }

    /// Verifies and decrypts the object, without a running node.
    package func open(with identity: Identity) throws(VaultError) -> (value: Bytes, info: VaultStore.Info) {
        let provider = OpenSSLCryptography(identity)
        guard var outcome = object.open(as: KeyedNode(identity.publicKey), provider: provider.perform) else {
            throw VaultError(.accessDenied, "access denied: the key \(identity.publicKey) has no grant for the object")
        }
        switch outcome.result {
        case .success(let success):
            outcome.isConfirmed = isConfirmed
            return (success.value, try VaultStore.Info(success, outcome, Vault.Request(.open)))
        case .failure(let failure): throw VaultError(failure, outcome)
        }
    }
}
