public import MeshCore
import MeshCryptography
package import MeshVault
import Synchronization

extension VaultStore {
    /// Creates a shared document, or returns this node's existing one of that name.
    @discardableResult
    public func createDocument(_ name: Bytes) async throws(VaultError) -> VaultDocument {
        let document = document(name, owner: try identity.publicKey)
        try await document.create()
        return document
    }

    /// Returns a shared document.
    ///
    /// Its calls fail unless its owner has added this node.
    public func document(_ name: Bytes, owner: PublicKey) -> VaultDocument {
        VaultDocument(channel: mesh.channel(name, createdBy: owner), name: name, owner: owner, vault: self)
    }
}

/// A closed channel whose values are encrypted, with a new key after each removal of a member.
///
/// The keys of all epochs are the value of the owner's vault object `document/NAME`. Members therefore read the whole
/// history, and every call needs a majority of that object's replicas.
///
/// ``append(_:until:)`` and ``entries`` treat the document as a log. For the values of other CRDTs, pass the result of
/// ``encrypt(_:)`` to ``channel``. The names of the channel, of its streams and of map keys are not encrypted.
public struct VaultDocument: Sendable {
    /// One entry of the document's log.
    public struct Entry: Hashable, Sendable {
        public let author: NodeID
        /// The plaintext; `nil` if the author did not encrypt it with a key of this document.
        public let value: Bytes?
    }

    /// The closed channel, which holds only ciphertexts.
    public let channel: SharedChannel
    let name: Bytes
    let owner: PublicKey
    let vault: VaultStore

    /// The documents whose members this process is changing, because two changes at once could lose a key.
    private static let changing: Mutex<Set<Bytes>> = Mutex([])

    /// What precedes the name of a document in that of the object with its keys.
    static var keysPrefix: Bytes { Vault.DocumentKeys.prefix }

    var keysName: Bytes { Bytes(Self.keysPrefix.storage + name.storage) }
    private var context: Bytes { Vault.DocumentKeys.context(of: name, owner: PeerKey(owner)) }

    /// Appends an entry, encrypted with the present key.
    @inline(never)  // Swift 6.3 crashes when it optimises a route into which this is inlined.
    public func append(_ entry: Bytes, until durability: SharedChannel.Durability = .here) async throws(VaultError) {
        let ciphertext = try await encrypt(entry)
        do { try await channel.stream("entries").append(ciphertext, until: durability) } catch {
            throw Self.translated(error)
        }
    }

    /// The entries that this node has received, in the order of the log.
    ///
    /// If the owner is connected, they include all that it had, so a new member does not read a partial history.
    public var entries: [Entry] {
        get async throws(VaultError) {
            _ = try await keys(isConfirmed: false)
            // Without the owner, the local copy is the answer, and reading it reports any other failure.
            if try vault.identity.publicKey != owner { _ = try? await channel.sync(with: owner.id) }
            let entries = try await encryptedEntries()
            // Read again, so that it includes the keys of all these entries.
            return try await keys(isConfirmed: false).decrypt(entries, with: provider)
        }
    }

    /// The entries as the channel has them.
    func encryptedEntries() async throws(VaultError) -> [Entry] {
        do {
            return try await channel.stream("entries").content.log.entries.map {
                Entry(author: $0.author, value: $0.value)
            }
        } catch {
            throw Self.translated(error)
        }
    }

    /// Encrypts a value with the present key, which no member has that was removed before this call.
    public func encrypt(_ value: Bytes) async throws(VaultError) -> Bytes {
        let (label, operation) = try await keys(isConfirmed: true).encryption(of: value)
        return Bytes(label.storage + (try perform(operation)).storage)
    }

    /// Decrypts a value of any epoch; `nil` if it was not encrypted for this document.
    public func decrypt(_ ciphertext: Bytes) async throws(VaultError) -> Bytes? {
        try await keys(isConfirmed: false).decrypt(ciphertext, with: provider)
    }

    /// Adds a member or changes its role; only the owner can.
    public func add(_ member: PublicKey, as role: VaultStore.Role) async throws(VaultError) {
        try await assign(role == .reader ? .reader : .writer, to: member)
    }

    /// Removes a member and starts an epoch with a new key; only the owner can.
    ///
    /// Repeat the call if it fails.
    ///
    /// - Returns: Whether the key was a member.
    @discardableResult
    public func remove(_ member: PublicKey) async throws(VaultError) -> Bool {
        try await assign(.outsider, to: member)
    }

    /// Changes the channel's roster, which is the one list of members, and then lets the keys follow it.
    ///
    /// - Returns: Whether anything has changed.
    @discardableResult
    func assign(_ role: Channel.Role, to member: PublicKey) async throws(VaultError) -> Bool {
        var hasChanged: Bool = false
        try await changeMembers { () throws(VaultError) in
            let (keys, record) = try await readKeys(isConfirmed: role == .outsider)
            let members: [PeerKey]
            do throws(MeshError) {
                hasChanged = try await channel.changeRoster(role, of: member)
                members = try await channel.members.map { PeerKey($0.key) }
            } catch {
                throw VaultError(error)
            }
            let leavers: [PeerKey] = (record?.grants ?? []).map(\.key).filter { !members.contains($0) }
            hasChanged = hasChanged || leavers.contains(PeerKey(member))
            do throws(VaultError) {
                for key in leavers {
                    _ = try await vault.change(.revoke, keysName, Vault.Grant(key: key, role: .reader), false)
                }
                // A removal that is repeated may have failed after its revocation.
                if role == .outsider || !leavers.isEmpty {
                    var request: Vault.Request = Vault.Request(.put, keysName)
                    request.value = try keys.adding(perform(Vault.DocumentKeys.generation))
                    _ = try await vault.perform(request)
                }
                guard role != .outsider else { return }
                _ = try await vault.change(.grant, keysName, Vault.Grant(key: PeerKey(member), role: .reader), false)
            } catch {
                throw VaultError(.unavailable, "\(error); the change is incomplete, so repeat it", isDefinite: false)
            }
        }
        return hasChanged
    }

    /// Whether the owner's own replica of the vault has the keys, which needs no other node.
    var isKnownToOwner: Bool {
        get async throws(MeshError) {
            let key: PeerKey = PeerKey(owner)
            let id: Hash256 = Vault.Policy.id(owner: key, nameHash: Vault.Policy.hash(ofName: keysName, owner: key))
            return try await vault.mesh.services.existingService(.vault)?.inspect { $0.record(of: id)?.value.isAbsent }
                == false
        }
    }

    /// Deletes the document's keys, and its entries on all members; only the owner can.
    ///
    /// Repeat the call if it fails.
    ///
    /// - Throws: ``VaultError/Reason/notFound`` if there are neither keys nor entries.
    public func delete() async throws(VaultError) {
        try await changeMembers { () throws(VaultError) in
            #if MUTANTS
            if RuntimeMutant.documentNotDeleted.isEnabled { return }
            #endif
            var hasExisted = true
            do throws(VaultError) { _ = try await vault.perform(Vault.Request(.delete, keysName)) } catch {
                guard error.reason == .notFound else { throw error }
                hasExisted = false
            }
            do throws(MeshError) {
                // An earlier build may have stored keys under a name that no channel can have.
                if name.count <= Channel.Address.nameLimit {
                    try await channel.deleteEverywhere()
                    hasExisted = true
                }
            } catch .channelLeft {
                // No node has its entries.
            } catch {
                throw VaultError(.unavailable, "\(error); the deletion is incomplete, so repeat it", isDefinite: false)
            }
            guard hasExisted else { throw VaultError(.notFound, "there is no such document") }
        }
    }

    fileprivate func create() async throws(VaultError) {
        guard (1...Channel.Address.nameLimit).contains(name.count) else {
            throw VaultError(.invalidArgument, "the name of a document has 1 to \(Channel.Address.nameLimit) bytes")
        }
        try await changeMembers { () throws(VaultError) in
            var request = Vault.Request(.create, keysName)
            request.value = try perform(Vault.DocumentKeys.generation)
            if try await vault.get(keysName) == nil { _ = try await vault.perform(request) }
            _ = try await keys(isConfirmed: false)
            do throws(MeshError) { try await vault.mesh.createClosedChannel(name) } catch { throw VaultError(error) }
        }
    }

    /// Returns the keys that a restore stores, or `nil` if the present ones include the saved ones.
    package func keys(restoring saved: Bytes, over present: Bytes?) throws(VaultError) -> Bytes? {
        Vault.DocumentKeys.restoring(saved, over: present, fresh: try perform(Vault.DocumentKeys.generation))
    }

    /// Replaces the advice about closed channels, which would not provide the keys.
    private static func translated(_ error: MeshError) -> VaultError {
        if case .channelNotCreated = error {
            return VaultError(
                .unavailable,
                "this node has the document's keys but not its entries, which no vault backup contains; if it has "
                    + "lost its log, start another member; otherwise \"mesh vault create\" starts an empty document")
        }
        guard case .accessDenied = error else { return VaultError(error) }
        return VaultError(
            .accessDenied,
            "access denied: this node may only read the document, or has not received it from another member; "
                + "the owner can grant it again")
    }

    private func changeMembers(_ body: () async throws(VaultError) -> Void) async throws(VaultError) {
        guard try vault.identity.publicKey == owner else {
            throw VaultError(.accessDenied, "access denied: only the owner can delete a document or change its members")
        }
        guard Self.changing.withLock({ $0.insert(context).inserted }) else {
            throw VaultError(.unavailable, "another change of the document's members is in progress; try again")
        }
        defer { _ = Self.changing.withLock { $0.remove(context) } }
        try await body()
    }

    /// Returns the keys of all epochs, the oldest first.
    ///
    /// - Parameter isConfirmed: Whether to refuse keys that may be out of date.
    package func keys(isConfirmed: Bool) async throws(VaultError) -> Vault.DocumentKeys {
        try await readKeys(isConfirmed: isConfirmed).keys
    }

    /// Also returns the record that holds them, whose readers are the members.
    func readKeys(
        isConfirmed: Bool, toSend: Bool = false
    ) async throws(VaultError) -> (keys: Vault.DocumentKeys, record: Vault.Record?) {
        var request: Vault.Request = Vault.Request(.get, keysName, owner: PeerKey(owner))
        request.isForGroup = toSend
        let (success, info): (Vault.Success, VaultStore.Info)
        do { (success, info) = try await vault.perform(request) } catch {
            throw error.reason == .notFound ? VaultError(.notFound, "there is no such document") : error
        }
        guard info.isConfirmed || !isConfirmed else {
            throw VaultError(
                .unconfirmed, "some replicas are down, and the others may have lost the document's last key")
        }
        return (try Vault.DocumentKeys(success.value, info), success.object?.record)
    }

    var provider: OpenSSLCryptography { get throws(VaultError) { OpenSSLCryptography(try vault.identity) } }

    func perform(_ operation: Cryptography.Operation) throws(VaultError) -> Bytes {
        try provider.perform(operation).mapError { VaultError(.cryptographyFailed, $0.description) }.get()
    }
}

extension Vault.DocumentKeys {
    /// Takes the keys from the object that holds them.
    init(_ bytes: Bytes, _ info: VaultStore.Info) throws(VaultError) {
        guard let keys = Self(bytes, named: info.name, in: info.space.stored, owner: PeerKey(info.owner)) else {
            throw VaultError(.corrupt, "the object with the document's keys contains something else")
        }
        self = keys
    }

    /// Returns the plaintext; `nil` if the value was not encrypted for this document.
    func decrypt(_ ciphertext: Bytes, with provider: OpenSSLCryptography) throws(VaultError) -> Bytes? {
        switch decryption(of: ciphertext).map({ provider.perform($0) }) {
        case .success(let bytes)?: return bytes
        case .failure(.rejected)?, nil: return nil
        case .failure(let failure)?: throw VaultError(.cryptographyFailed, failure.description)
        }
    }

    func decrypt(
        _ entries: [VaultDocument.Entry], with provider: OpenSSLCryptography
    ) throws(VaultError) -> [VaultDocument.Entry] {
        try entries.map { entry throws(VaultError) in
            VaultDocument.Entry(author: entry.author, value: try decrypt(entry.value ?? Bytes(), with: provider))
        }
    }
}
