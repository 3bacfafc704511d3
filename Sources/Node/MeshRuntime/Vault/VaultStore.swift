public import MeshCore
import MeshCryptography
package import MeshVault

extension Mesh {
    /// The cluster's encrypted storage, as this node's key may use it.
    ///
    /// It needs a node that communicates over TCP.
    public var vault: VaultStore { VaultStore(mesh: self) }
}

/// Named values that are encrypted, signed and replicated, and that their owner can share with other keys.
///
/// ```swift
/// try await mesh.vault.put("secret", named: "diary")
/// try await mesh.vault.grant("diary", to: friend)
/// // On the friend's node:
/// let diary = try await mesh.vault.get("diary", owner: author)
/// ```
///
/// An object is identified by its owner's key and its name. Wherever `owner` is `nil`, it is this node. Every call
/// needs a majority of the object's replicas.
///
/// After a restart, a replica cannot tell whether its disk was set back until it has heard from the other replicas.
/// A change that could then give a revoked key access throws ``VaultError/Reason/unconfirmed``, unless the owner passes
/// `force`.
public struct VaultStore: Sendable {
    let mesh: Mesh

    /// Stores a value of up to 8 MiB, and returns once it is on the disks of a majority of the replicas.
    ///
    /// - Parameters:
    ///   - name: 1 to 512 bytes.
    ///   - space: Where a new object is created. For an existing one it must be its space.
    ///   - force: Whether to go on although the replicas that answer may have lost a revocation.
    @discardableResult
    public func put(
        _ value: Bytes, named name: Bytes, owner: PublicKey? = nil, in space: Space = .private, force: Bool = false
    ) async throws(VaultError) -> Info {
        try await put(value, named: name, owner: owner, in: space, force: force, timeToLive: nil)
    }

    /// The time to live that removes an expiry.
    public static var forever: Interval { Vault.forever }

    /// Stores a value with an expiry or metadata; what is `nil` stays as the previous value had it.
    ///
    /// Every member must run a build that has them.
    ///
    /// - Parameters:
    ///   - timeToLive: How long after this call reads find nothing, or ``forever``. No older value returns, and the
    ///     grants end, as with a deletion. A frozen object cannot expire.
    ///   - metadata: Up to 64 keys and 2 KiB, which are encrypted like the name, and part of the ``Info``.
    @discardableResult
    public func put(
        _ value: Bytes, named name: Bytes, owner: PublicKey? = nil, in space: Space = .private, force: Bool = false,
        timeToLive: Interval? = nil, metadata: [String: String]? = nil
    ) async throws(VaultError) -> Info {
        guard timeToLive.map({ $0 > .zero }) != false else {
            throw VaultError(.invalidArgument, "the time to live must be positive")
        }
        var request = Vault.Request(.put, name, owner: owner.map { PeerKey($0) })
        (request.value, request.space, request.isForced) = (value, space.stored, force)
        request.update(timeToLive: timeToLive, metadata: metadata.map { Info.pairs(of: $0) })
        return try await serve(request).info
    }

    /// Returns a value, or `nil` if there is none.
    ///
    /// It is the value of the last put that was acknowledged before the call, or of a later or concurrent one.
    public func get(_ name: Bytes, owner: PublicKey? = nil) async throws(VaultError) -> Bytes? {
        do { return try await read(name, owner: owner).value } catch {
            guard error.reason == .notFound else { throw error }
            return nil
        }
    }

    /// Returns a value together with its description.
    ///
    /// - Throws: ``VaultError/Reason/notFound`` if there is none.
    public func read(_ name: Bytes, owner: PublicKey? = nil) async throws(VaultError) -> (value: Bytes, info: Info) {
        let (success, info) = try await perform(Vault.Request(.get, name, owner: owner.map { PeerKey($0) }))
        return (success.value, info)
    }

    /// Describes an object without fetching a large value.
    public func info(of name: Bytes, owner: PublicKey? = nil) async throws(VaultError) -> Info {
        try await perform(Vault.Request(.describe, name, owner: owner.map { PeerKey($0) })).info
    }

    /// Deletes an object, and with it all its grants.
    ///
    /// Only the owner can use the name again, in the same space. A document has ``VaultDocument/delete()``.
    public func delete(_ name: Bytes, owner: PublicKey? = nil, force: Bool = false) async throws(VaultError) {
        var request = Vault.Request(.delete, name, owner: owner.map { PeerKey($0) })
        request.isForced = force
        _ = try await serve(request)
    }

    /// Lets a key read the present value and all later ones of one of this node's objects, or changes its role.
    ///
    /// The key's node need not be running.
    @discardableResult
    public func grant(
        _ name: Bytes, to key: PublicKey, as role: Role = .reader, force: Bool = false
    ) async throws(VaultError) -> AccessChange {
        try checkUnreserved(name)
        return try await change(
            .grant, name, Vault.Grant(key: PeerKey(key), role: role == .reader ? .reader : .writer), force)
    }

    /// Ends a key's access to one of this node's objects.
    ///
    /// The key can decrypt no value whose put begins after this call returns. It keeps what it could read before.
    @discardableResult
    public func revoke(_ name: Bytes, from key: PublicKey, force: Bool = false) async throws(VaultError) -> AccessChange
    {
        try checkUnreserved(name)
        return try await change(.revoke, name, Vault.Grant(key: PeerKey(key), role: .reader), force)
    }

    /// Performs an application's request.
    package func serve(_ request: Vault.Request) async throws(VaultError)
        -> (success: Vault.Success, unreached: [NodeID], info: Info)
    {
        if request.kind.isWrite { try checkUnreserved(request.name) }
        let (success, outcome) = try await send(request)
        return (success, outcome.missing, try Info(success, outcome, request))
    }

    /// Protects the keys of documents, without which their entries are lost.
    private func checkUnreserved(_ name: Bytes) throws(VaultError) {
        guard name.hasPrefix(VaultDocument.keysPrefix) else { return }
        throw VaultError(
            .invalidArgument,
            "names that begin with document/ are reserved for the keys of documents; to delete a document or change "
                + "its members, give its own name and --document")
    }

    func change(
        _ kind: Vault.Request.Kind, _ name: Bytes, _ grant: Vault.Grant, _ force: Bool
    ) async throws(VaultError) -> AccessChange {
        var request = Vault.Request(kind, name)
        (request.grant, request.isForced) = (grant, force)
        let (success, outcome) = try await send(request)
        return AccessChange(
            info: try Info(success, outcome, request), hadGrant: success.hadGrant, droppedValue: success.droppedValue,
            unreached: outcome.missing)
    }

    /// This node's key.
    package var identity: Identity {
        get throws(VaultError) {
            guard let identity = mesh.services.identity else {
                throw VaultError(.configuration("the vault needs a node with an identity"))
            }
            return identity
        }
    }

    /// Performs a request that concerns one object.
    func perform(_ request: Vault.Request) async throws(VaultError) -> (success: Vault.Success, info: Info) {
        let (success, outcome) = try await send(request)
        return (success, try Info(success, outcome, request))
    }

    /// Passes a request to the machine, whose own timeout restarts whenever a chunk is transferred.
    func send(
        _ request: Vault.Request, timeout: Interval? = nil
    ) async throws(VaultError) -> (success: Vault.Success, outcome: Vault.Outcome) {
        if request.kind.isWrite, let refusal = mesh.services.writeRefusal { throw VaultError(refusal) }
        let output: Vault.Output
        do throws(MeshError) {
            var request: Vault.Request = request
            if request.needsUpgrade {
                // The transport links with no peer that lacks the second format.
                request.upgradedPeers = try await mesh.inspect { $0.overview.connections.keys.sorted() }
            }
            output = try await mesh.services.service(.vault).request(timeout: timeout ?? .seconds(600)) { [request] in
                .request($0, request)
            }
        } catch {
            throw VaultError(error)
        }
        guard case .completed(_, let outcome) = output else { throw VaultError(MeshError.outcomeUnknown) }
        switch outcome.result {
        case .success(let success): return (success, outcome)
        case .failure(let failure): throw VaultError(failure, outcome)
        }
    }
}
