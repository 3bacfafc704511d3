public import MeshCore

/// Requests for several objects, each of which succeeds or fails by itself.
extension VaultStore {
    /// What became of one object of a batch.
    public struct BatchResult<Success: Sendable>: Sendable {
        public let name: Bytes
        public let result: Result<Success, VaultError>
    }

    /// Reads several objects of one owner, and returns their results in the same order.
    ///
    /// The values are no snapshot. Once they exceed 64 MiB, the remaining reads fail.
    public func readAll(_ names: [Bytes], owner: PublicKey? = nil) async -> [BatchResult<(value: Bytes, info: Info)>] {
        await batch(names, size: { $0.value.count }) { index throws(VaultError) in
            try await read(names[index], owner: owner)
        }
    }

    /// Stores several values, and returns their results in the same order.
    ///
    /// - Throws: Before anything is stored, if a name occurs twice.
    public func putAll(
        _ objects: [(name: Bytes, value: Bytes)], owner: PublicKey? = nil, in space: Space = .private,
        force: Bool = false
    ) async throws(VaultError) -> [BatchResult<Info>] {
        let names = objects.map { $0.name }
        guard Set(names).count == names.count else { throw VaultError(.invalidArgument, "a name occurs twice") }
        return await batch(names, size: { _ in 0 }) { index throws(VaultError) in
            try await put(objects[index].value, named: names[index], owner: owner, in: space, force: force)
        }
    }

    /// Lists one owner's objects whose names begin with a prefix, which must not be empty, and deletes each.
    ///
    /// An object that is created meanwhile may remain, and so does one whose name cannot be decrypted.
    public func deleteAll(
        withPrefix prefix: Bytes, owner: PublicKey? = nil, force: Bool = false
    ) async throws(VaultError) -> [BatchResult<Void>] {
        guard !prefix.isEmpty else { throw VaultError(.invalidArgument, "the prefix to delete must not be empty") }
        let own = try identity.publicKey
        let names: [Bytes] = try await confirmedNames(of: owner ?? own, prefix: prefix, force: force)
        return await batch(names, size: { _ in 0 }) { index throws(VaultError) in
            try await delete(names[index], owner: owner, force: force)
        }
    }

    /// Lists the objects and documents that this node owns, and deletes each; a frozen object fails.
    public func deleteEverything(force: Bool = false) async throws(VaultError) -> [BatchResult<Void>] {
        let (own, prefix): (PublicKey, Bytes) = (try identity.publicKey, VaultDocument.keysPrefix)
        let names: [Bytes] = try await confirmedNames(of: own, prefix: Bytes(), force: force)
        return await batch(names, size: { _ in 0 }) { index throws(VaultError) in
            let name: Bytes = names[index]
            guard name.hasPrefix(prefix) else { return try await delete(name, force: force) }
            try await document(name.part(prefix.count..<name.count), owner: own).delete()
        }
    }

    private func confirmedNames(of owner: PublicKey, prefix: Bytes, force: Bool) async throws(VaultError) -> [Bytes] {
        let listing = try await listAll(owner: owner, prefix: prefix)
        guard listing.isConfirmed || force else {
            throw VaultError(.unconfirmed, "the replicas that answered cannot rule out that they lost an object")
        }
        return listing.objects.map { $0.name }
    }

    /// Runs an operation for the index of each name, 16 at a time.
    private func batch<Success: Sendable>(
        _ names: [Bytes], size: (Success) -> Int,
        _ operation: @escaping @Sendable (Int) async throws(VaultError) -> Success
    ) async -> [BatchResult<Success>] {
        var results: [BatchResult<Success>] = []
        var (byteCount, isReachable) = (0, true)
        while results.count < names.count, isReachable, byteCount <= 64 << 20, !Task.isCancelled {
            let tasks = names.indices.dropFirst(results.count).prefix(16).map { index in
                Task { () -> Result<Success, VaultError> in
                    do throws(VaultError) { return .success(try await operation(index)) } catch {
                        return .failure(error)
                    }
                }
            }
            // Without a majority, every further group would wait for its timeout too.
            isReachable = false
            for task in tasks {
                let result = await task.value
                switch result {
                case .success(let success): (byteCount, isReachable) = (byteCount + size(success), true)
                case .failure(let error):
                    if ![.unavailable, .unconfirmed].contains(error.reason) { isReachable = true }
                }
                results.append(BatchResult(name: names[results.count], result: result))
            }
        }
        let skipped =
            byteCount > 64 << 20
            ? VaultError(.tooLarge, "not attempted, because the values before it exceed 64 MiB")
            : VaultError(.unavailable, "not attempted, because the requests before it failed or were cancelled")
        return results + names.dropFirst(results.count).map { BatchResult(name: $0, result: .failure(skipped)) }
    }
}
