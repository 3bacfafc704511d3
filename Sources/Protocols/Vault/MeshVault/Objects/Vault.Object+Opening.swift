package import MeshCore
package import MeshCryptography
import MeshServices

extension Vault.Object {
    /// Verifies and decrypts the object without a running node; `nil` if the reader has no grant.
    ///
    /// - Parameter provider: Performs an operation with the reader's key.
    package func open(
        as reader: KeyedNode, provider: (Cryptography.Operation) -> Result<Bytes, Cryptography.Failure>
    ) -> Vault.Outcome? {
        // The value may still be encrypted for a key that the latest policy has revoked.
        guard record.policy.role(of: reader.key) != nil else { return nil }
        var request = Vault.Request(.open)
        request.exported = self
        var host = HostedService(Vault.Node(identity: reader, nonce: 0), queuesRequests: true)
        var outbox = HostedService<Vault.Node>.Effects()
        host.run(.command(.request(0, request)), at: .zero, &outbox)
        while let asked = host.takeRequest() {
            host.answer(Cryptography.Answer(id: asked.id, provider(asked.operation)), at: .zero, &outbox)
        }
        while !outbox.isEmpty {
            if case .output(.application(.completed(_, let outcome), _)) = outbox.take() { return outcome }
        }
        return nil
    }
}
