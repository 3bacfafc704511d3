import MeshCore
import MeshCryptography
import MeshVault
import Testing

@Suite("The keys of a shared document")
struct DocumentKeysTests {
    private let provider = SimulatedCryptography(identity: SimulatedCryptography.key(of: NodeID(1)))

    private func epochs(_ numbers: UInt8...) -> Bytes { Bytes(numbers.flatMap { [UInt8](repeating: $0, count: 40) }) }

    private func keys(_ bytes: Bytes, named name: Bytes = "document/a") -> Vault.DocumentKeys? {
        Vault.DocumentKeys(bytes, named: name, in: .private, owner: provider.identity)
    }

    @Test("A value is encrypted with the last key, and read with any later keys of the same document")
    func encryption() throws {
        let (label, operation) = try #require(keys(epochs(1, 2))).encryption(of: "text")
        let ciphertext = Bytes(label.storage + (try provider.perform(operation, entropy: 1).get()).storage)
        func read(_ keys: Vault.DocumentKeys?) -> Bytes? {
            keys?.decryption(of: ciphertext).flatMap { try? provider.perform($0, entropy: 2).get() }
        }
        #expect(read(keys(epochs(1, 2, 3))) == "text")
        #expect(read(keys(epochs(1))) == nil && read(keys(epochs(1, 2), named: "document/b")) == nil)
        #expect(keys(Bytes()) == nil && keys("short") == nil && keys(epochs(1), named: "a") == nil)
    }

    @Test("A restore drops no key, and never makes a saved key the last one")
    func restore() {
        let presents: [Bytes?] = [nil, epochs(4), epochs(1, 2), epochs(5, 1, 2, 3)]
        let stored = presents.map { Vault.DocumentKeys.restoring(epochs(1, 2), over: $0, fresh: epochs(9)) }
        #expect(stored == [epochs(1, 2, 9), epochs(1, 2, 4), nil, nil])
    }
}
