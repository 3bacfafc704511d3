public import MeshCore
import MeshCryptography
import MeshVault

extension VaultStore {
    /// Who can read an object, and whether it can change.
    public enum Space: String, Hashable, Sendable, CaseIterable {
        /// Encrypted, so that only the owner can read it.
        case `private`
        /// A private object with at least one grant.
        ///
        /// For a put, the two mean the same.
        case shared
        /// Signed but not encrypted.
        ///
        /// Every node can read it, and only the owner and its writers can change it.
        case `public`
        /// Public, and written once.
        ///
        /// Not even the owner can change or delete it.
        case frozen

        var stored: Vault.Space {
            switch self {
            case .private, .shared: .private
            case .public: .public
            case .frozen: .frozen
            }
        }
    }

    /// What a grant allows.
    public enum Role: String, Hashable, Sendable {
        case reader
        /// Reads, writes and deletes the object, but cannot grant or revoke.
        case writer
    }

    /// The right of one key to an object.
    public struct Grant: Hashable, Sendable {
        public let key: PublicKey
        public let role: Role
    }

    /// The description of an object, as it was read or written.
    public struct Info: Hashable, Sendable {
        public let name: Bytes
        public let owner: PublicKey
        public let space: Space
        /// The size of the value; `nil` after a grant or revocation, which does not read it.
        public let byteCount: Int?
        /// Grows whenever the object's key is replaced, as by each grant and revocation.
        public let epoch: UInt64
        public let grants: [Grant]
        /// When the value expires; `nil` for never.
        public let expires: Instant?
        /// Empty after a grant or revocation, which does not read it.
        public let metadata: [String: String]
        /// Whether the result holds even if one replica has lost its disk.
        ///
        /// Otherwise a read may be out of date.
        public let isConfirmed: Bool
        /// The writer's signature, which differs for every write.
        let signature: Bytes?

        init(_ success: Vault.Success, _ outcome: Vault.Outcome, _ request: Vault.Request) throws(VaultError) {
            guard let record = success.object?.record, let owner = PublicKey(record.policy.owner) else {
                throw VaultError(.corrupt, "the object's owner is not a valid key")
            }
            name = success.header?.name ?? request.name
            self.owner = owner
            switch record.policy.space {
            case .private: space = record.grants.isEmpty ? .private : .shared
            case .public: space = .public
            case .frozen: space = .frozen
            }
            byteCount = success.header?.byteCount ?? (request.grant == nil ? request.value.count : nil)
            (epoch, expires) = (record.policy.epoch, record.value.expires)
            let pairs: [String] = (success.header?.metadata ?? request.metadata).map {
                String(decoding: $0.storage, as: UTF8.self)
            }
            metadata = Dictionary(stride(from: 1, to: pairs.count, by: 2).map { (pairs[$0 - 1], pairs[$0]) }) { $1 }
            grants = record.grants.compactMap { grant in
                PublicKey(grant.key).map { Grant(key: $0, role: grant.role == .reader ? .reader : .writer) }
            }
            isConfirmed = outcome.isConfirmed
            signature = success.object?.record.value.signature
        }

        package static func pairs(of metadata: [String: String]) -> [Bytes] {
            metadata.sorted { $0.key < $1.key }.flatMap { [Bytes($0.key), Bytes($0.value)] }
        }

        package var metadataJSON: JSON {
            .object(metadata.sorted { $0.key < $1.key }.map { ($0.key, .text($0.value)) })
        }

        package var json: JSON {
            var json: JSON = ["name": .bytes(name), "owner": .text("\(owner)"), "space": .text(space.rawValue)]
            json.add("bytes", byteCount.map { .count($0) })
            json.add("epoch", .number(epoch))
            json.add("grants", .list(grants.map { $0.json }))
            json.add("expires", expires.map { .time($0) })
            json.add("metadata", metadata.isEmpty ? nil : metadataJSON)
            json.add("confirmed", .flag(isConfirmed))
            return json
        }
    }

    /// The result of a grant or a revocation.
    public struct AccessChange: Hashable, Sendable {
        /// The object afterwards.
        public let info: Info
        /// Whether the key had a grant before.
        public let hadGrant: Bool
        /// Whether the value was deleted, because its writer had stored something that the owner cannot decrypt.
        public let droppedValue: Bool
        /// The replicas and writers that have not acknowledged the change.
        ///
        /// They learn of it when they are back.
        public let unreached: [NodeID]
    }
}

extension VaultStore.Grant {
    package var json: JSON { ["key": .text("\(key)"), "role": .text(role.rawValue)] }
}
