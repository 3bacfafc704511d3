import MeshCore
import MeshCryptography
import MeshDHT
import MeshRoom
import MeshServices
import MeshVault

extension Tab {
    /// The DHT and the vault.
    ///
    /// Their replicas are a fixed set of tabs, or the members of a cluster. Any other tab is a client, which reaches
    /// a cluster through any native peer.
    struct Storage: Sendable {
        private static var dhtTimers: [DHT.Timer] { [.tick, .refresh, .republish, .expiry, .renewal, .watchExpiry] }
        private static var vaultTimers: [Vault.Timer] { [.retry, .queue, .sync] }
        private static var timeout: Interval { .seconds(10) }

        var dht: HostedService<DHT.Node>
        var vault: HostedService<Vault.Node>
        var replicas: ReplicaAgreement
        /// The id of a replica set that this tab would create.
        private let newSetID: UInt64
        /// The replicas other than this tab; `nil` while they are unknown.
        private var members: [KeyedNode]?
        /// The calls that read from the vault.
        private var reads: [Int64] = []
        var watches: [Watch] = []
        private var listings: [VaultListing] = []
        /// The requests of listings, which begin in a loop, because each may end at once and lead to the next.
        private var queued: [(call: Int64, request: Vault.Request)] = []
        private var profileReads: ProfileReads = ProfileReads()
        /// Whether the vault knows the members; it syncs with them, which a room that never uses it is spared.
        private var isVaultActive: Bool = false
        private let listsForClients: Bool

        init(_ plan: Plan) {
            listsForClients = plan.extendsServices
            dht = HostedService(DHT.Node(plan.node, random: plan.random))
            var settings = Vault.Settings()
            settings.syncInterval = .seconds(10)
            let nonce = plan.random.bits(.tabNumber, 0)
            vault = HostedService(Vault.Node(identity: plan.node, settings: settings, nonce: nonce))
            (replicas, newSetID) = (ReplicaAgreement(plan), plan.random.bits(.tabNumber, 2) | 1)
        }

        var knowsReplicas: Bool { members != nil }

        mutating func step(_ input: ServiceInput, _ context: inout ServiceContext) {
            switch input {
            case .restarted:
                isVaultActive = vault.node.objectCount > 0
                stepDHT(.restarted, &context)
                stepVault(.restarted, &context)
                useReplicaSet(&context)
            case .timer(.dht, let code): stepDHT(.timer(Self.dhtTimers[Int(code)]), &context)
            case .timer(.vault, let code): stepVault(.timer(Self.vaultTimers[Int(code)]), &context)
            case .answer(.dht, let answer): stepDHT(.command(.answer(answer)), &context)
            case .answer(.vault, let answer): stepVault(.command(.answer(answer)), &context)
            case .answer(.profile, let answer):
                guard let (call, outcome) = profileReads.take(answer, &context) else { return }
                finish(call, outcome, &context)
            case .peers(let new): replicas.greet(new, &context)
            case .frame(let frame, let peer): if peer != context.network.id { receive(frame, from: peer, &context) }
            case .tick: advanceWatches(&context)
            case .timer, .persisted, .call, .compare, .answer: break
            }
        }

        private mutating func useReplicaSet(_ context: inout ServiceContext) {
            if members == nil, let keys = replicas.set?.keys, !keys.isEmpty { update(members: keys, &context) }
        }

        private mutating func update(members keys: [PeerKey], _ context: inout ServiceContext) {
            var sorted = SortedMap<NodeID, KeyedNode>()
            for key in keys where key.id.word0 != 0 { sorted[Room.id(of: key)] = KeyedNode(Room.id(of: key), key: key) }
            let isClient = sorted.removeValue(forKey: context.network.id) == nil
            guard sorted.values != members, !isClient || !sorted.isEmpty else { return }
            (members, dht.node.isClient, vault.node.isClient) = (sorted.values, isClient, isClient)
            if !isClient { context.reportReplica() }
            stepDHT(.command(.members(sorted.values)), &context)
            if isVaultActive { stepVault(.command(.members(sorted.values)), &context) }
        }

        private mutating func activateVault(_ context: inout ServiceContext) {
            guard !isVaultActive else { return }
            isVaultActive = true
            stepVault(.command(.members(members ?? [])), &context)
        }

        private mutating func receive(_ frame: Room.Frame, from peer: NodeID, _ context: inout ServiceContext) {
            var reader = WireReader(frame.body)
            if frame.kind == .dht || frame.kind == .vault {
                guard let set = replicas.set, set != .cluster, (try? reader.fixed64()) == set.id,
                    context.mayWrite, context.network.mayWrite(peer)
                else { return }
                deliver(reader.rest(), isForDHT: frame.kind == .dht, from: peer, &context)
            } else if frame.kind == .members, context.network.role(of: peer) == .member {
                var keys: [PeerKey] = []
                while let key = try? PeerKey(from: &reader) { keys.append(key) }
                replicas.adopt(.cluster, from: peer, &context)
                if replicas.set == .cluster { update(members: keys, &context) }
            } else if frame.kind == .members {
                replicas.receive(frame.body, from: peer, &context)
                useReplicaSet(&context)
            } else if frame.kind == .service, replicas.set == .cluster, context.network.role(of: peer) == .member {
                guard let sender = try? reader.fixed64(), sender != 0, let tag = try? reader.byte() else { return }
                deliver(reader.rest(), isForDHT: tag == UInt8(ascii: "D"), from: NodeID(sender), &context)
            }
        }

        private mutating func deliver(_ body: Bytes, isForDHT: Bool, from peer: NodeID, _ context: inout ServiceContext)
        {
            if isForDHT {
                guard let message = Room.decode(DHT.Message.self, from: body) else { return }
                stepDHT(.receive(message, from: peer), &context)
            } else if let message = Room.decode(Vault.Message.self, from: body) {
                activateVault(&context)
                if case .list = message, !listsForClients, members?.contains(where: { $0.node == peer }) != true {
                    return
                }
                stepVault(.receive(message, from: peer), &context)
            }
        }

        private func send(_ body: Bytes, isForDHT: Bool, to peer: NodeID, _ context: inout ServiceContext) {
            var writer = WireWriter()
            if let set = replicas.set, set != .cluster {
                writer.fixed64(set.id)
                let frame = Room.Frame(isForDHT ? .dht : .vault, Bytes(writer.take() + body.slice))
                return context.effects.append(.sendWhenDurable(frame, to: peer))
            }
            let gateways = context.network.peers.filter { $0.role == .member }.map { $0.id }
            guard let gateway = gateways.contains(peer) ? peer : gateways.first else { return }
            writer.fixed64(peer.rawValue)
            writer.byte(isForDHT ? UInt8(ascii: "D") : UInt8(ascii: "V"))
            context.effects.append(
                .sendWhenDurable(Room.Frame(.service, Bytes(writer.take() + body.slice)), to: gateway))
        }

        // MARK: - Calls

        mutating func perform(_ call: Call, _ context: inout ServiceContext) throws(Failure) {
            let (arguments, id) = (call.arguments, UInt64(bitPattern: call.id))
            guard context.mayWrite || replicas.set == .cluster && call.readsStorage else { throw .readerAmongTabs }
            switch call.method {
            case "storage.create":
                try replicas.create(call, id: newSetID, &context)
                useReplicaSet(&context)
            case "dht.get", "dht.put":
                let command: (UInt64) -> DHT.Command = try DHT.Call(method: call.method).command(
                    .named(try arguments["key"].string()), try arguments["value"].optionalString(),
                    CallArguments(fields: arguments), timeout: Self.timeout)
                stepDHT(.command(.application(command(id))), &context)
            case "vault.list":
                let owner = try arguments["owner"].optionalKey()
                listings.append(VaultListing(call: call.id, owner: owner, prefix: try arguments["prefix"].string()))
                begin(Vault.Request(.list, owner: owner), for: call.id, as: nil, &context)
            case _:
                let request: Vault.Request = try Vault.Call(method: call.method).request(
                    try arguments["name"].string(), try arguments["value"].optionalString() ?? Bytes(),
                    CallArguments(fields: arguments))
                let reader = request.kind == .get ? try arguments["reader"].optionalKey() : nil
                if !request.kind.isWrite { reads.append(call.id) }
                begin(request, for: call.id, as: reader, &context)
            }
        }

        /// - Parameter reader: Another key of the profile, with which a read opens the object.
        mutating func begin(
            _ request: Vault.Request, for call: Int64, as reader: PeerKey?, _ context: inout ServiceContext
        ) {
            var request = request
            if let reader {
                profileReads.begin(call, as: reader)
                request.kind = .export
            }
            activateVault(&context)
            stepVault(.command(.application(.request(UInt64(bitPattern: call), request))), &context)
        }

        mutating func beginQueuedRequests(_ context: inout ServiceContext) {
            while let (call, request) = queued.popLast() { begin(request, for: call, as: nil, &context) }
        }

        private mutating func finish(_ call: Int64, _ outcome: Vault.Outcome, _ context: inout ServiceContext) {
            if let index = watchIndex(UInt64(bitPattern: call)) { return finishPoll(index, outcome, &context) }
            guard let index = listings.firstIndex(where: { $0.call == call }) else {
                return context.effects.append(.emitWhenDurable(reply(to: call, outcome)))
            }
            for request in listings[index].take(outcome) { queued.append((call, request)) }
            guard let reply = listings[index].reply else { return }
            listings.remove(at: index)
            context.effects.append(.emitWhenDurable(reply))
        }

        // MARK: - The machines

        /// Performs an effect of either machine, unless it is an output for the application, which it returns.
        private func perform<Service>(
            _ effect: Effect<HostedService<Service>>, of part: ServicePart, timerCode: (Service.Timer) -> UInt16,
            _ context: inout ServiceContext
        ) -> Service.Output? {
            switch effect {
            case .send(let message, to: let peer):
                send(Room.encode(message), isForDHT: part == .dht, to: peer, &context)
            case .setTimer(let timer, at: let time): context.effects.append(.setTimer(part, timerCode(timer), at: time))
            case .cancelTimer(let timer): context.effects.append(.cancelTimer(part, timerCode(timer)))
            case .persist(let record, _): context.persist(Room.encode(record), of: part)
            case .output(.cryptography(let request)): context.effects.append(.ask(part, request))
            case .output(.application(let output, _)): return output
            }
            return nil
        }

        mutating func stepDHT(_ input: Input<HostedService<DHT.Node>>, _ context: inout ServiceContext) {
            for effect in Tab.effects(of: &dht, input, at: context.now) {
                let output = perform(effect, of: .dht, timerCode: { $0.code }, &context)
                if case .done(let id, let outcome)? = output {
                    context.effects.append(.emitWhenDurable(reply(to: Int64(bitPattern: id), outcome)))
                } else if case .changed(let id, let record)? = output, let index = watchIndex(id) {
                    watches[index].watcher.report(record?.value, &context)
                } else if case .interrupted(let id, let failure)? = output, let index = watchIndex(id) {
                    watches[index].watcher.interrupt(Failure(failure), &context)
                }
            }
        }

        private func reply(to call: Int64, _ outcome: DHT.Outcome) -> CBOR {
            switch outcome {
            case .found(let record): .done(call, CBOR(optional: record.value))
            case .missing, .stored, .closest, .gathered: .done(call)
            case .failed(let failure): .error(call, Failure(failure))
            }
        }

        private mutating func stepVault(_ input: Input<HostedService<Vault.Node>>, _ context: inout ServiceContext) {
            for effect in Tab.effects(of: &vault, input, at: context.now) {
                switch perform(effect, of: .vault, timerCode: { $0.code }, &context) {
                case .completed(let id, let outcome)?:
                    guard let outcome = profileReads.finish(Int64(bitPattern: id), outcome, &context) else { continue }
                    finish(Int64(bitPattern: id), outcome, &context)
                case .forgery(let peer)?:
                    context.emit(Failure("ignored", "the vault has ignored a forged object").problem(with: peer))
                case .cryptography?, nil: break
                }
            }
        }

        private mutating func reply(to call: Int64, _ outcome: Vault.Outcome) -> CBOR {
            let isRead = reads.contains(call)
            reads.removeAll { $0 == call }
            switch outcome.result {
            case .success(let success): return .done(call, isRead ? .bytes(success.value) : .null)
            case .failure(let failure):
                guard !isRead || failure.reason != .notFound else { return .done(call) }
                return .error(call, Failure(failure))
            }
        }
    }
}

extension Tab.Failure {
    init(_ failure: Vault.Failure) { self.init(failure.code, explained: Bytes(failure.description)) }

    init(_ failure: DHT.Failure) {
        if case .invalid(let reason) = failure {
            self.init("bad-argument", explained: reason)
        } else {
            self.init(Room.Failure(failure.isDefinite ? .unavailable : .outcomeUnknown, Bytes(failure.description)))
        }
    }
}

extension DHT.Timer {
    /// The place in `Storage.dhtTimers`; comparing the names would link Unicode tables.
    fileprivate var code: UInt16 {
        switch self {
        case .tick: 0
        case .refresh: 1
        case .republish: 2
        case .expiry: 3
        case .renewal: 4
        case .watchExpiry: 5
        }
    }
}

extension Vault.Timer {
    /// The place in `Storage.vaultTimers`.
    fileprivate var code: UInt16 {
        switch self {
        case .retry: 0
        case .queue: 1
        case .sync: 2
        }
    }
}

extension Vault.Failure {
    fileprivate var code: StaticString {
        guard !isIndefinite else { return "outcome-unknown" }
        switch reason {
        case .notFound: return "not-found"
        case .notReader, .notWriter, .notOwner, .frozen: return "forbidden"
        case .wrongSpace, .exists, .invalidName, .needlessGrant, .tooManyGrants, .invalidMetadata, .frozenExpires:
            return "bad-argument"
        case .tooLarge: return "too-large"
        case .unavailable, .unconfirmed, .olderMember: return "unavailable"
        case .corrupt, .equivocation, .versionsExhausted: return "forged"
        case .cryptographyFailed: return "cryptography"
        }
    }
}
