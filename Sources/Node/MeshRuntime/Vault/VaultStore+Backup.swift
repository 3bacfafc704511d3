import MeshCore
import MeshCryptography
import MeshVault

extension VaultStore {
    /// What a restore did with one object.
    public struct Restored: Sendable {
        /// The states in which an object can end.
        public enum Result: String, Hashable, Sendable {
            /// It has received the backup's value.
            case restored
            /// It already had the backup's value.
            case unchanged
            /// It has another value, which was kept.
            case kept
            /// The backup's value, or the one that replaced it, has expired, so nothing was written.
            case expired
        }

        public let result: Result
        /// The object as it is now, or as it was if it has expired.
        public let info: Info
        /// The grants in the backup that the object lacks.
        ///
        /// A restore adds none, because they may have been revoked.
        public let missingGrants: [Grant]
    }

    /// Returns a backup of the objects that this node owns.
    ///
    /// Private ones stay encrypted for this node's key.
    ///
    /// - Parameter force: Whether to go on although the replicas that answer may have lost objects.
    public func backup(force: Bool = false) async throws(VaultError) -> [UInt8] {
        var bytes: [UInt8] = []
        try await backup(force: force) { bytes += $0 }
        return bytes
    }

    /// Produces a backup in parts.
    ///
    /// It is valid only once the last part is written.
    package func backup(force: Bool, into write: ([UInt8]) async throws(VaultError) -> Void) async throws(VaultError) {
        var count = 0
        let unconfirmed = VaultError(
            .unconfirmed, "some replicas are down, and the others cannot rule out that they lost objects")
        try await write(VaultBackup.header)
        let isConfirmed = try await forEachObject(of: identity.publicKey, reading: .export) {
            result throws(VaultError) in
            guard let object = result?.success.object else { throw VaultError(.corrupt, "an object is not authentic") }
            guard force || result?.info.isConfirmed == true else { throw unconfirmed }
            try await write(VaultBackup.framed(Vault.encoding(of: object)))
            count += 1
        }
        guard force || isConfirmed else { throw unconfirmed }
        try await write(VaultBackup.trailer(count: count))
    }

    /// Puts back the objects of a backup that have no value.
    ///
    /// The node needs the key that made the backup.
    ///
    /// It restores several objects at a time, stops once one has failed, and can be repeated.
    ///
    /// - Parameters:
    ///   - overwrite: Whether to also replace the values that differ from the backup.
    ///   - force: Whether to go on although the replicas that answer may have lost a value or a revocation.
    @discardableResult
    public func restore(
        _ backup: [UInt8], overwrite: Bool = false, force: Bool = false
    ) async throws(VaultError) -> [Restored] {
        let backup = try VaultBackup(backup)
        var results: [Restored] = []
        for group in backup.groups {
            let tasks = group.map { index in
                Task { () -> Result<Restored, VaultError> in
                    do throws(VaultError) {
                        return .success(
                            try await restore(object: backup.object(index), overwrite: overwrite, force: force))
                    } catch {
                        return .failure(error)
                    }
                }
            }
            var outcomes: [Result<Restored, VaultError>] = []
            for task in tasks { outcomes.append(await task.value) }
            for outcome in outcomes { results.append(try outcome.get()) }
            if Task.isCancelled { throw VaultError(MeshError.cancelled) }
        }
        return results
    }

    private func restore(object: Vault.Object, overwrite: Bool, force: Bool) async throws(VaultError) -> Restored {
        let owner = object.record.policy.owner
        guard owner == PeerKey(try identity.publicKey) else {
            let key = PublicKey(owner).map { "\($0)" } ?? "that is not valid"
            throw VaultError(.accessDenied, "the backup belongs to the key \(key), which is not this node's")
        }
        var request = Vault.Request(.open)
        request.exported = object
        let (saved, old) = try await perform(request)
        let restored = try await restore(
            saved.value, named: old.name, in: old.space, expires: old.expires, metadata: old.metadata,
            overwrite: overwrite, force: force)
        guard let restored else { return Restored(result: .expired, info: old, missingGrants: []) }
        let missing = old.grants.filter { !restored.info.grants.contains($0) }
        return Restored(result: restored.result, info: restored.info, missingGrants: missing)
    }

    /// Restores one value that has been decrypted, or returns `nil` if it has expired.
    package func restore(
        _ value: Bytes, named name: Bytes, in space: Space, expires: Instant?, metadata: [String: String],
        overwrite: Bool, force: Bool
    ) async throws(VaultError) -> (result: Restored.Result, info: Info)? {
        if let expires, expires <= mesh.configuration.standing.cautiousNow.wall { return nil }
        var present: (value: Bytes, info: Info)?
        do { present = try await read(name) } catch {
            guard error.reason == .notFound || error.reason == .corrupt && overwrite else { throw error }
        }
        var request = Vault.Request(overwrite ? .put : .create, name)
        (request.value, request.space, request.isForced) = (value, space.stored, force)
        (request.expires, request.metadata) = (expires, Info.pairs(of: metadata))
        if name.hasPrefix(VaultDocument.keysPrefix) {
            let document = document(
                name.part(VaultDocument.keysPrefix.count..<name.count), owner: try identity.publicKey)
            let keys = try document.keys(restoring: value, over: present?.value)
            if let present, keys == nil { return (.unchanged, present.info) }
            guard force || present?.info.isConfirmed != false else {
                throw VaultError(.unconfirmed, "some replicas are down, and may have later keys of a document")
            }
            (request.kind, request.value) = (present == nil ? .create : .put, keys ?? value)
        } else if let present {
            // A restore with another key keeps only the milliseconds of an expiry.
            let ends: [Int64?] = [present.info.expires, expires].map { $0.map { $0.nanoseconds / 1_000_000 } }
            let isSame: Bool = present.value == value && present.info.metadata == metadata && ends[0] == ends[1]
            if isSame || !overwrite { return (isSame ? .unchanged : .kept, present.info) }
        }
        do { return (.restored, try await perform(request).info) } catch {
            guard error.isTaken, !overwrite, present == nil else { throw error }
            // A later value has expired, and no older one may take its place.
            guard let info = try? await info(of: name) else { return nil }
            return (.kept, info)
        }
    }
}
