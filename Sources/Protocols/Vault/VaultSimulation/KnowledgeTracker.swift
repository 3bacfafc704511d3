import MeshCore
import MeshCryptography
import MeshVault

/// Works out what each node could read if it had every message and every disk, but only its own private key.
struct KnowledgeTracker {
    /// Who can read something.
    struct Audience: Equatable {
        var isEverybody: Bool = false
        var nodes: [NodeID] = []

        /// Adds another audience, and returns whether this one grew.
        mutating func add(_ other: Audience) -> Bool {
            let before = self
            isEverybody = isEverybody || other.isEverybody
            nodes += other.nodes.filter { !before.nodes.contains($0) }
            return self != before
        }
    }

    /// A symmetric key with the plaintexts that were encrypted under it.
    private struct Key {
        var audience: Audience = Audience()
        var plaintexts: [Bytes] = []
    }

    private var keys: SortedMap<Bytes, Key> = SortedMap()
    /// The plaintexts that have become readable since they were last taken.
    var disclosures: [(plaintext: Bytes, audience: Audience)] = []

    /// Takes a field that is stored or sent, whether it is a ciphertext or not.
    mutating func observe(_ field: Bytes) {
        guard let contents = SimulatedCryptography.contents(of: field) else {
            return disclose(field, to: Audience(isEverybody: true))
        }
        switch contents.lock {
        case .recipient(let key):
            disclose(contents.plaintext, to: Audience(nodes: [SimulatedCryptography.node(of: key)]))
        case .symmetric(let key):
            keys[key, default: Key()].plaintexts.append(contents.plaintext)
            if let audience = keys[key]?.audience, audience != Audience() { disclose(contents.plaintext, to: audience) }
        }
    }

    private mutating func disclose(_ plaintext: Bytes, to audience: Audience) {
        guard !plaintext.isEmpty else { return }
        disclosures.append((plaintext, audience))
        if plaintext.count == Cryptography.keyByteCount { disclose(key: plaintext, to: audience) }
        var reader = WireReader(plaintext)
        if let key = (try? Vault.Header(from: &reader))?.chunkKey, !key.isEmpty { disclose(key: key, to: audience) }
    }

    private mutating func disclose(key: Bytes, to audience: Audience) {
        guard keys[key, default: Key()].audience.add(audience) else { return }
        for plaintext in keys[key]?.plaintexts ?? [] { disclose(plaintext, to: audience) }
    }
}
