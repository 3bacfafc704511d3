public import MeshCore
import MeshCryptography
import MeshVault
import Synchronization

/// Messages to the members of a document, which thus serves as a named group.
extension VaultDocument {
    /// Signs a message, encrypts it once with the present key, and broadcasts it.
    ///
    /// No member that was removed before this call can read it. It is not stored; see ``messages()``.
    @discardableResult
    public func send(_ payload: Bytes) async throws(VaultError) -> Broadcast.MessageID {
        let sender: PeerKey = PeerKey(try vault.identity.publicKey)
        let keys: Vault.DocumentKeys = try await keysOfMembersOnly()
        let (label, operation) = keys.encryption(of: payload, from: sender)
        let message: Vault.GroupMessage = Vault.GroupMessage(
            owner: PeerKey(owner), document: name, ciphertext: Bytes(label.storage + (try perform(operation)).storage))
        do throws(MeshError) {
            return try await vault.mesh.broadcastToGroup(Vault.encoding(of: message))
        } catch {
            guard error == .tooLarge else { throw VaultError(error) }
            throw VaultError(
                .tooLarge, "the message, the group's name and about 220 bytes exceed the limit of a message")
        }
    }

    /// Returns keys that no removed node has; on the owner, it completes a removal that was cut off.
    private func keysOfMembersOnly() async throws(VaultError) -> Vault.DocumentKeys {
        for isLastAttempt in [false, true] {
            let (keys, record) = try await readKeys(isConfirmed: true, toSend: true)
            let roster: Channel.Roster? = try? await channel.inspect { $0.roster }
            let removed: [PublicKey] = (roster?.entries ?? []).filter { $0.role == .outsider }
                .compactMap { PublicKey($0.member.key.storage) }
            guard
                let holder = removed.first(where: { key in record?.grants.contains { $0.key == PeerKey(key) } == true })
            else { return keys }
            guard !isLastAttempt else { break }
            // Elsewhere, the node may have been added again.
            if try vault.identity.publicKey == owner { try await remove(holder) } else { _ = try? await channel.sync() }
        }
        throw VaultError(
            .unavailable,
            "nothing was sent, because a removed member still has the key; the owner must repeat its removal")
    }

    /// Returns the messages of other members that arrive after this call, until the node stops.
    ///
    /// Each is opened with keys that were read after its arrival, so it waits while the vault is unavailable. The
    /// stream throws a ``VaultError`` once this node is no member, or if more have waited than the node buffers.
    public func messages() async throws(VaultError) -> AsyncThrowingStream<Mesh.Message, any Error> {
        let stream: AsyncThrowingStream<Mesh.Message, any Error> = subscribe()
        _ = try await keys(isConfirmed: false)
        return stream
    }

    package func subscribe() -> AsyncThrowingStream<Mesh.Message, any Error> {
        let inbox: Inbox = Inbox(of: self)
        return AsyncThrowingStream { try await inbox.next() }
    }

    private actor Inbox {
        private final class Count: Sendable {
            let value: Atomic<Int> = Atomic(0)
        }

        private let document: VaultDocument
        private let arrivals: AsyncStream<Mesh.Message>
        private let arrivalCount: Count = Count()
        private var takenCount: Int = 0
        /// The keys as they were after so many arrivals.
        private var known: (keys: Vault.DocumentKeys, record: Vault.Record?, arrivalCount: Int)?

        init(of document: VaultDocument) {
            self.document = document
            let (owner, name, count) = (PeerKey(document.owner), document.name, arrivalCount)
            arrivals = document.vault.mesh.services.groupMessages { message in
                guard let sealed = Vault.GroupMessage(payload: message.payload), sealed.owner == owner,
                    sealed.document == name
                else { return false }
                count.value.add(1, ordering: .sequentiallyConsistent)
                return true
            }
        }

        func next() async throws(VaultError) -> Mesh.Message? {
            for await message in arrivals {
                takenCount += 1
                let count: Int = arrivalCount.value.load(ordering: .sequentiallyConsistent)
                guard count - takenCount < document.vault.mesh.configuration.maxEvents else {
                    throw VaultError(.unavailable, "messages have arrived faster than they were read, and may be lost")
                }
                while known?.arrivalCount ?? 0 < takenCount {
                    do { known = try await read(after: count) } catch {
                        guard error.reason == .unavailable else { throw error }
                        guard document.vault.mesh.services.connection != nil,
                            (try? await Task.sleep(for: .seconds(1))) != nil
                        else { return nil }
                    }
                }
                if let payload = try open(message) { return message.opened(as: payload) }
                document.vault.mesh.problems.report(
                    .messageRejected, subject: "\(message.sender)",
                    "dropped a message to a group from \(message.sender), which is no member or has used no key of it")
            }
            return nil
        }

        private func read(after count: Int) async throws(VaultError) -> (Vault.DocumentKeys, Vault.Record?, Int) {
            let (keys, record) = try await document.readKeys(isConfirmed: false)
            return (keys, record, count)
        }

        private func open(_ message: Mesh.Message) throws(VaultError) -> Bytes? {
            guard let signer = message.signer, let keys = known?.keys, let record = known?.record,
                let sealed = Vault.GroupMessage(payload: message.payload),
                let operation = sealed.decryption(from: PeerKey(signer), with: keys, in: record)
            else { return nil }
            return try? document.provider.perform(operation).get()
        }
    }
}
