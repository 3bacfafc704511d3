import MeshCore
import MeshCryptography
import MeshVault
import Testing

@Suite("Clients of the vault")
struct VaultClientTests {
    private let long: Bytes = Bytes(String(repeating: "secret ", count: 40))
    private let client: PeerKey = VaultCluster.key(9)

    @Test("A client reads only what it is granted, and the members keep what it owns")
    func sharing() throws {
        var cluster = VaultCluster(3)
        cluster.startClient(9)
        try cluster.put(long)
        #expect(cluster.reason { _ = try $0.get(on: 9) } == .notReader)
        try cluster.change(.grant, 9)
        #expect(try cluster.get(on: 9) == long)
        #expect(cluster.nodes[9]?.objectCount == 0)

        try cluster.perform(.put, "notes", on: 9) { ($0.owner, $0.value) = (client, long) }
        try cluster.perform(.grant, "notes", on: 9) {
            ($0.owner, $0.grant) = (client, Vault.Grant(key: VaultCluster.key(2), role: .reader))
        }
        cluster.isolated = [9]
        #expect(try cluster.perform(.get, "notes", on: 2) { $0.owner = client }.value == long)
    }

    @Test("A client's own copy is no replica", arguments: [false, true])
    func withoutReplicas(knowsMembers: Bool) {
        var cluster = VaultCluster(3)
        cluster.startClient(9, knowingMembers: knowsMembers)
        cluster.isolated = [2, 3]
        let reason = cluster.reason { try $0.perform(.put, on: 9) { ($0.owner, $0.value) = (client, "text") } }
        #expect(reason == .unavailable)
    }
}
