package import MeshCore
import MeshCryptography
import MeshDHT
package import MeshRoom
import MeshServices
import MeshSignalling
import MeshVault

extension Tab {
    /// What a service knows during a step, and the effects that it has emitted.
    struct ServiceContext {
        let network: Room.Network
        let now: Instant
        var effects: [ServiceEffect] = []

        var mayWrite: Bool { network.pass.role >= .writer }
        var hasFoundPeers: Bool { network.hasFoundPeers }

        mutating func emit(_ item: CBOR) { effects.append(.emit(item)) }

        /// Tells the host that a store needs this database, so that the profile's next tab takes it.
        mutating func reportReplica() { emit(.item("replica", [CBOR(network.pass.holder)])) }

        mutating func persist(_ record: Bytes, of part: ServicePart, ticket: Ticket? = nil) {
            effects.append(.persist(Bytes([part.rawValue] + record.slice), ticket))
        }

        /// The peers that have a feature.
        func peers(with feature: Room.Features) -> [Room.Peer] {
            network.peers.filter { $0.features.contains(feature) }
        }
    }

    /// Messages, shared state, the DHT, the vault and Raft.
    package struct AllServices: TabServices {
        /// The stored state; each record is the number of its ``ServicePart`` and that machine's record.
        package struct Stable: StableState {
            var gossip: Gossip.Stable = Gossip.Stable()
            var dht: DHT.Store = DHT.Store()
            var vault: Vault.Stable = Vault.Stable()
            var raft: Raft.Stable = Raft.Stable()
            var group: Consensus.Group?
            var replicas: ReplicaSet?
            var isReadable: Bool = true

            package init() {}

            package var records: [Bytes] {
                func tagged<Record: WireCodable>(_ part: ServicePart, _ records: [Record]) -> [Bytes] {
                    records.map { Bytes([part.rawValue] + Room.encode($0).slice) }
                }
                let set = replicas.map { tagged(.replicas, [$0]) } ?? []
                let storage = set + tagged(.dht, dht.records) + tagged(.vault, vault.records)
                let consensus = group.map { tagged(.group, [$0]) + tagged(.raft, raft.records) } ?? []
                return tagged(.gossip, gossip.records) + storage + consensus
            }

            package mutating func apply(_ record: consuming Bytes) {
                func fold<State: StableState>(_ body: Bytes, into state: inout State) -> Bool {
                    guard let record = Room.decode(State.Record.self, from: body) else { return false }
                    state.apply(record)
                    return true
                }
                var reader = WireReader(record)
                let (part, body) = (try? ServicePart(from: &reader), reader.rest())
                let isKnown: Bool
                switch part {
                case .gossip: isKnown = fold(body, into: &gossip)
                case .dht: isKnown = fold(body, into: &dht)
                case .vault: isKnown = fold(body, into: &vault)
                case .raft: isKnown = fold(body, into: &raft)
                case .group:
                    group = Room.decode(Consensus.Group.self, from: body)
                    isKnown = group != nil
                case .replicas:
                    replicas = Room.decode(ReplicaSet.self, from: body)
                    isKnown = replicas != nil
                case .broadcast, .profile, nil: isKnown = false
                }
                if !isKnown { isReadable = false }
            }
        }

        package static var features: Room.Features { [.messages, .services, .groupQuestions] }
        package static var isWhole: Bool { true }

        private var messaging: Messaging
        private var storage: Storage
        private var consensus: Consensus
        private var storeClient: StoreClient
        /// The calls that wait until the tab has reached its peers, and the tick at which each fails.
        private var waiting: [(call: Call, deadline: Int64)] = []

        package static func isReadable(_ stable: Stable) -> Bool { stable.isReadable }

        package static func records(merging other: Stable, into own: Stable) -> [Bytes] {
            other.gossip.records.compactMap { record in
                guard case .put(let entry) = record,
                    own.gossip.entry(entry.key).map(entry.supersedes) ?? true
                else { return nil }
                return Bytes([ServicePart.gossip.rawValue] + Room.encode(record).slice)
            }
        }

        package init(_ plan: Plan) {
            messaging = Messaging(plan)
            storage = Storage(plan)
            consensus = Consensus(plan)
            storeClient = StoreClient(plan)
        }

        /// The shared state.
        package var gossip: Gossip.Node { messaging.gossip }
        /// The tab's part in a Raft group among tabs.
        package var raft: Raft.Node? { consensus.raft }

        package mutating func restore(_ stable: Stable) {
            messaging.gossip.restore(stable.gossip)
            storage.dht.restore(stable.dht)
            storage.vault.restore(stable.vault)
            if let replicas = stable.replicas { storage.replicas.restore(replicas) }
            if let group = stable.group { consensus.adopt(group, restoring: stable.raft) }
        }

        package mutating func step(_ input: ServiceInput, in network: Room.Network, at now: Instant) -> [ServiceEffect]
        {
            var context = ServiceContext(network: network, now: now)
            if case .call(let call) = input {
                waiting.append((call: call, deadline: consensus.tick + Consensus.timeoutTicks))
            } else {
                messaging.step(input, &context)
                storage.step(input, &context)
                consensus.step(input, &context)
                storeClient.step(input, consensus, &context)
            }
            if !waiting.isEmpty { releaseWaitingCalls(&context) }
            storeClient.advance(&consensus, &context)
            storage.beginQueuedRequests(&context)
            return context.effects
        }

        private mutating func releaseWaitingCalls(_ context: inout ServiceContext) {
            let calls = waiting
            waiting = []
            for entry in calls {
                if isReady(for: entry.call, context) {
                    perform(entry.call, &context)
                } else if consensus.tick < entry.deadline {
                    waiting.append(entry)
                } else {
                    let isUncreated =
                        entry.call.usesStorage && storage.replicas.set == nil && storage.replicas.isSettled(context)
                    context.emit(.error(entry.call.id, isUncreated ? .noReplicas : .notJoined))
                }
            }
            storage.replicas.ask(isWaiting: waiting.contains { $0.call.usesStorage }, at: consensus.tick, &context)
            consensus.ask(isWaiting: waiting.contains { $0.call.method == "raft.create" }, &context)
        }

        /// A tab that wrongly took itself to be alone would create a second replica set or Raft group.
        private func isReady(for call: Call, _ context: ServiceContext) -> Bool {
            guard context.mayWrite || call.readsStorage else { return true }
            if call.method == "raft.create" { return consensus.isSettled(context) }
            if call.method == "storage.create" { return storage.replicas.isSettled(context) }
            return !call.usesStorage || storage.knowsReplicas
        }

        private mutating func perform(_ call: Call, _ context: inout ServiceContext) {
            do throws(Failure) {
                if call.method.hasPrefix("raft.") {
                    if try !storeClient.perform(call, &context) { try consensus.perform(call, &context) }
                } else if call.method == "storage.watch" || call.method == "storage.unwatch" {
                    try storage.performWatch(call, &context)
                } else if call.usesStorage {
                    try storage.perform(call, &context)
                } else {
                    try messaging.perform(call, &context)
                }
            } catch {
                context.emit(.error(call.id, error))
            }
        }
    }
}

extension Tab.Call {
    var usesStorage: Bool { method.hasPrefix("dht.") || method.hasPrefix("vault.") || method == "storage.create" }
    var readsStorage: Bool { method == "dht.get" || method == "vault.get" || method == "vault.list" }
}

extension Tab.Failure {
    static var notJoined: Tab.Failure {
        Tab.Failure("unavailable", "the tab has not reached its hub, or the peers that the call needs")
    }

    static var noReplicas: Tab.Failure {
        Tab.Failure("no-replicas", "no native node is present, and no present tab knows of a call of storage.create()")
    }

    static var readerAmongTabs: Tab.Failure {
        Tab.Failure("forbidden", "a link that may only read can use only the DHT and vault of native nodes")
    }

    static var unknownMethod: Tab.Failure { Tab.Failure("unsupported", "there is no such method") }
}

extension Tab.Plan {
    /// Whether the link leads to a cluster of native nodes, which then holds the DHT, the vault and the Raft group.
    var isOfCluster: Bool { link.others.contains { $0.name == "cluster" } }
}
