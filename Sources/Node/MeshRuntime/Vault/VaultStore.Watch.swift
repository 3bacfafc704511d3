public import MeshCore
import MeshVault

extension VaultStore {
    /// An event of a watch.
    public enum Change: Equatable, Sendable {
        /// The object can be read: from the start, or because it was created or this node was granted access.
        case present(Info)
        /// The value was written, or encrypted again for a new epoch.
        case updated(Info)
        /// The object has another epoch, usually after a grant or a revocation; its value may have changed too.
        case accessChanged(Info)
        /// The object cannot be read.
        ///
        /// The reason is `notFound` after a deletion, `accessDenied` after a revocation, or `corrupt`.
        case absent(name: Bytes, owner: PublicKey, reason: VaultError.Reason)
        /// The events so far describe the whole state; it follows the first read, and the first after an interruption.
        case caughtUp
        /// The state cannot be read. The watch keeps trying, unless the node has stopped.
        case interrupted(VaultError)
    }

    /// Returns the state of an object and then its changes, until the reader or the node stops.
    ///
    /// It reads the description once a second, so a state that is replaced quickly may be skipped.
    public func watch(_ name: Bytes, owner: PublicKey? = nil) throws(VaultError) -> Watch {
        guard (1...Vault.nameByteLimit).contains(name.count) else {
            throw VaultError(.invalidArgument, Vault.Failure(.invalidName).description)
        }
        let own = try identity.publicKey
        return Watch(vault: self, name: name, owner: owner ?? own, isPrefix: false)
    }

    /// Does the same for the objects that ``list(owner:prefix:space:)`` finds.
    ///
    /// - Complexity: One listing a second.
    public func watch(prefix: Bytes, owner: PublicKey? = nil) -> Watch {
        Watch(vault: self, name: prefix, owner: owner, isPrefix: true)
    }

    /// The changes of an object or a prefix; it reads only while its reader waits for an event.
    public struct Watch: AsyncSequence, AsyncIteratorProtocol, Sendable {
        private struct Address: Hashable {
            let name: Bytes
            let owner: PublicKey
        }

        private let vault: VaultStore
        private let name: Bytes
        private let owner: PublicKey?
        private let isPrefix: Bool
        private var known: [Address: Result<Info, VaultError>] = [:]
        private var pending: ArraySlice<Change> = []
        /// Whether the last read succeeded; `nil` before the first.
        private var isCaughtUp: Bool?
        private var hasEnded: Bool = false

        fileprivate init(vault: VaultStore, name: Bytes, owner: PublicKey?, isPrefix: Bool) {
            (self.vault, self.name, self.owner, self.isPrefix) = (vault, name, owner, isPrefix)
        }

        /// Returns an iterator that begins with the current state.
        public func makeAsyncIterator() -> Watch { self }

        /// Waits for the next event.
        public mutating func next() async -> Change? {
            while pending.isEmpty, !hasEnded {
                if isCaughtUp != nil, await !vault.pause() {
                    hasEnded = true
                    pending = [.interrupted(VaultError(.unavailable, "the node has stopped, or its disk has failed"))]
                    break
                }
                do throws(VaultError) {
                    try await poll()
                    if isCaughtUp != true { pending.append(.caughtUp) }
                    isCaughtUp = true
                } catch {
                    if isCaughtUp != false { pending.append(.interrupted(error)) }
                    isCaughtUp = false
                }
            }
            return Task.isCancelled ? nil : pending.popFirst()
        }

        private mutating func poll() async throws(VaultError) {
            var unlisted = Set(known.keys)
            if isPrefix {
                for info in try await vault.listAll(owner: owner, prefix: name).objects {
                    let address = Address(name: info.name, owner: info.owner)
                    unlisted.remove(address)
                    note(.success(info), at: address)
                }
            } else if let owner {
                unlisted.insert(Address(name: name, owner: owner))
            }
            // A listing does not say why it lacks an object.
            for address in unlisted.sorted(by: { $0.name < $1.name }) {
                do throws(VaultError) {
                    note(.success(try await vault.info(of: address.name, owner: address.owner)), at: address)
                } catch {
                    guard [.notFound, .accessDenied, .corrupt].contains(error.reason) else { throw error }
                    note(.failure(error), at: address)
                    if isPrefix { known[address] = nil }
                }
            }
        }

        private mutating func note(_ state: Result<Info, VaultError>, at address: Address) {
            switch (known.updateValue(state, forKey: address), state) {
            case (.success(let old)?, .success(let new)):
                if old.epoch != new.epoch || old.grants != new.grants {
                    pending.append(.accessChanged(new))
                } else if old.signature != new.signature {
                    pending.append(.updated(new))
                }
            case (_, .success(let new)): pending.append(.present(new))
            case (.failure(let old)?, .failure(let new)) where old.reason == new.reason: break
            case (_, .failure(let new)):
                pending.append(.absent(name: address.name, owner: address.owner, reason: new.reason))
            }
        }
    }

    /// Waits for a second, and returns `false` at once if the service stops or the task is cancelled.
    private func pause() async -> Bool {
        guard let outputs = try? mesh.services.service(.vault).events(where: { _ in false }) else { return false }
        return await withTaskGroup(of: Bool.self) { group in
            group.addTask {
                for await _ in outputs {}
                return false
            }
            group.addTask { (try? await Task.sleep(for: Swift.Duration.seconds(1))) != nil }
            defer { group.cancelAll() }
            return await group.next() ?? false
        }
    }
}

extension VaultStore.Change {
    package var json: JSON {
        func json(_ event: String, _ members: JSON) -> JSON {
            guard case .object(let members) = members else { return members }
            return .object([("event", .text(event))] + members)
        }
        switch self {
        case .present(let info): return json("present", info.json)
        case .updated(let info): return json("updated", info.json)
        case .accessChanged(let info): return json("access-changed", info.json)
        case .absent(let name, let owner, let reason):
            return json("absent", ["name": .bytes(name), "owner": .text("\(owner)"), "reason": .text(reason.rawValue)])
        case .caughtUp: return ["event": "caught-up"]
        case .interrupted(let error): return json("interrupted", ["message": .text(error.description)])
        }
    }
}
