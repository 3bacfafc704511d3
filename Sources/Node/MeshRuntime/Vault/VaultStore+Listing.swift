public import MeshCore
import MeshCryptography
import MeshVault

extension VaultStore {
    /// The objects that a listing or a search has found.
    public struct Listing: Sendable {
        /// The objects, ordered by name.
        public internal(set) var objects: [Info] = []
        /// The number of further objects that name this node's key but cannot be decrypted.
        public internal(set) var corruptCount: Int = 0
        /// Whether the listing is complete even if one replica has lost its disk.
        public internal(set) var isConfirmed: Bool = true
        /// Whether most replicas of some ids are down, so that an object which only they store is missing.
        ///
        /// Such a listing is never confirmed.
        public internal(set) var isPartial: Bool = false
    }

    /// The totals of a listing.
    public struct Statistics: Sendable {
        /// The objects that were counted.
        public let listing: Listing
        /// The number of those that this node owns.
        public let ownedCount: Int
        /// The number of objects of any owner that this node stores as a replica, including deleted ones.
        public let replicaCount: Int

        /// The size of all values.
        public var byteCount: Int { listing.objects.reduce(0) { $0 + ($1.byteCount ?? 0) } }

        /// Returns the number of objects in a space.
        public func count(in space: Space) -> Int { listing.objects.count { $0.space == space } }

        package var json: JSON {
            var json: JSON = ["objects": .count(listing.objects.count), "bytes": .count(byteCount)]
            json.add("owned", .count(ownedCount))
            for space in Space.allCases { json.add(space.rawValue, .count(count(in: space))) }
            json.add("corrupt", .count(listing.corruptCount))
            json.add("replicas", .count(replicaCount))
            json.add("confirmed", .flag(listing.isConfirmed))
            if listing.isPartial { json.add("partial", .flag(true)) }
            return json
        }
    }

    /// Counts the objects that ``list(owner:prefix:space:)`` finds, and those that this node stores.
    public func statistics(owner: PublicKey? = nil, prefix: Bytes = Bytes()) async throws(VaultError) -> Statistics {
        let own = try identity.publicKey
        let listing = try await list(owner: owner, prefix: prefix)
        let stored = try await send(Vault.Request(.inventory)).success.ids
        return Statistics(
            listing: listing, ownedCount: listing.objects.count { $0.owner == own }, replicaCount: stored.count)
    }

    /// Lists the objects that this node owns or has a grant for, or all objects of one owner that it can read.
    ///
    /// - Complexity: One request to every member, and one read of each object's description, whatever the prefix
    ///   and the space.
    public func list(
        owner: PublicKey? = nil, prefix: Bytes = Bytes(), space: Space? = nil
    ) async throws(VaultError) -> Listing {
        try await search(for: Bytes(), inValues: false, owner: owner, prefix: prefix, space: space)
    }

    /// Lists the objects whose name, or else whose value, contains some bytes.
    ///
    /// This node decrypts every candidate, so no other node learns what it looks for.
    public func search(
        for text: Bytes, inValues: Bool = true, owner: PublicKey? = nil, prefix: Bytes = Bytes(), space: Space? = nil
    ) async throws(VaultError) -> Listing {
        try await find(owner: owner, reading: inValues ? .get : .describe, acceptingMinorities: true) { info, value in
            guard info.name.hasPrefix(prefix), space == nil || info.space == space else { return false }
            return text.isEmpty || info.name.slice.firstRange(of: text.slice) != nil
                || value.slice.firstRange(of: text.slice) != nil
                || inValues
                    && info.metadata.contains { Array("\($0.key)=\($0.value)".utf8).firstRange(of: text.slice) != nil }
        }
    }

    /// Lists the objects with a prefix, and fails rather than return a partial listing.
    func listAll(owner: PublicKey?, prefix: Bytes) async throws(VaultError) -> Listing {
        try await find(owner: owner, reading: .describe, acceptingMinorities: false) { info, _ in
            info.name.hasPrefix(prefix)
        }
    }

    private func find(
        owner: PublicKey?, reading kind: Vault.Request.Kind, acceptingMinorities: Bool,
        where matches: (Info, _ value: Bytes) -> Bool
    ) async throws(VaultError) -> Listing {
        var listing = Listing()
        let found = try await findObjects(of: owner, acceptingMinorities: acceptingMinorities)
        #if MUTANTS
        if RuntimeMutant.vaultListingBlocked.isEnabled, found.outcome.missing.count >= 3 {
            throw VaultError(MeshError.outcomeUnknown)
        }
        #endif
        listing.isPartial = found.success.isPartial
        listing.isConfirmed = try await forEachObject(in: found, of: owner, reading: kind) { result in
            guard let (success, info) = result else { return listing.corruptCount += 1 }
            if matches(info, success.value) { listing.objects.append(info) }
        }
        listing.objects.sort { ($0.name, Bytes($0.owner.bytes)) < ($1.name, Bytes($1.owner.bytes)) }
        return listing
    }

    /// Reads every object of a listing, several at a time, and returns whether all results are confirmed.
    ///
    /// - Parameter body: Receives each object, or `nil` for one that is corrupt.
    func forEachObject(
        of owner: PublicKey?, reading kind: Vault.Request.Kind,
        _ body: ((success: Vault.Success, info: Info)?) async throws(VaultError) -> Void
    ) async throws(VaultError) -> Bool {
        try await forEachObject(in: findObjects(of: owner, acceptingMinorities: false), of: owner, reading: kind, body)
    }

    /// Asks all members for the ids of the objects that this node may read.
    func findObjects(
        of owner: PublicKey?, acceptingMinorities: Bool
    ) async throws(VaultError) -> (success: Vault.Success, outcome: Vault.Outcome) {
        var request = Vault.Request(.list, owner: owner.map { PeerKey($0) })
        request.acceptsMinorities = acceptingMinorities
        do { return try await send(request) } catch { throw error.ofListing }
    }

    /// Reads the objects that ``findObjects(of:acceptingMinorities:)`` has found, in the same way.
    func forEachObject(
        in found: (success: Vault.Success, outcome: Vault.Outcome), of owner: PublicKey?,
        reading kind: Vault.Request.Kind,
        _ body: ((success: Vault.Success, info: Info)?) async throws(VaultError) -> Void
    ) async throws(VaultError) -> Bool {
        var isConfirmed = found.outcome.isConfirmed
        for requests in found.outcome.reads(kind) {
            for reply in await send(requests) {
                let described = reply.flatMap { success, outcome in
                    Result { () throws(VaultError) in
                        (success: success, info: try Info(success, outcome, Vault.Request(kind)))
                    }
                }
                switch described {
                case .success(let result):
                    isConfirmed = isConfirmed && result.info.isConfirmed
                    // The ids are only what other nodes claim.
                    if owner == nil || result.info.owner == owner { try await body(result) }
                case .failure(let error) where error.reason == .corrupt: try await body(nil)
                case .failure(let error) where error.reason == .notFound || error.reason == .accessDenied: break
                case .failure(let error): throw error
                }
            }
            if Task.isCancelled { throw VaultError(MeshError.cancelled) }
        }
        return isConfirmed
    }

    /// Makes one request for each of some objects, all at once.
    func send(
        _ kind: Vault.Request.Kind, for ids: ArraySlice<Hash256>, timeout: Interval? = nil
    ) async -> [Result<(success: Vault.Success, outcome: Vault.Outcome), VaultError>] {
        await send(
            ids.map { id in
                var request = Vault.Request(kind)
                request.id = id
                return request
            }, timeout: timeout)
    }

    private func send(
        _ requests: [Vault.Request], timeout: Interval? = nil
    ) async -> [Result<(success: Vault.Success, outcome: Vault.Outcome), VaultError>] {
        let tasks = requests.map { request in
            Task { () -> Result<(success: Vault.Success, outcome: Vault.Outcome), VaultError> in
                do throws(VaultError) { return .success(try await send(request, timeout: timeout)) } catch {
                    return .failure(error)
                }
            }
        }
        var results: [Result<(success: Vault.Success, outcome: Vault.Outcome), VaultError>] = []
        for task in tasks { results.append(await task.value) }
        return results
    }
}
