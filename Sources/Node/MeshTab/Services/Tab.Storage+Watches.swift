import MeshCore
import MeshCryptography
import MeshDHT
import MeshServices
import MeshVault

/// Watches of the DHT, whose replicas notify, and of the vault, which is polled as on native nodes.
extension Tab.Storage {
    struct Watch: Sendable {
        enum Subject: Sendable {
            case key(DHT.Key)
            /// `reader` is another key of the profile, with which the object is opened.
            case object(name: Bytes, owner: PeerKey?, reader: PeerKey?)
        }

        enum Phase: Sendable { case idle, subscribed, describing, reading }

        let subject: Subject
        var watcher: Tab.Watcher
        var phase: Phase = .idle
        var ticks: Int64 = 0
        /// The version of the reported object, so that an unchanged value is not fetched again.
        var version: Vault.Version?
    }

    /// The ticks between two reads of an object: 1 s, as on native nodes.
    private static var pollTicks: Int64 { 4 }

    /// Begins or ends a watch; it outlasts any time in which the replicas are unknown or away.
    mutating func performWatch(_ call: Tab.Call, _ context: inout Tab.ServiceContext) throws(Tab.Failure) {
        let arguments = call.arguments
        if call.method == "storage.unwatch" {
            let id = try arguments["watch"].integer()
            watches.removeAll { $0.watcher.id == id }
            stepDHT(.command(.application(.unwatch(id: UInt64(bitPattern: id)))), &context)
        } else {
            let subject: Watch.Subject =
                if let key = arguments["key"].content {
                    .key(.named(key))
                } else {
                    .object(
                        name: try arguments["name"].string(), owner: try arguments["owner"].optionalKey(),
                        reader: try arguments["reader"].optionalKey())
                }
            watches.append(Watch(subject: subject, watcher: Tab.Watcher(call)))
            poll(watches.count - 1, &context)
        }
        context.emit(.done(call.id))
    }

    mutating func advanceWatches(_ context: inout Tab.ServiceContext) {
        for index in watches.indices where watches[index].phase == .idle {
            watches[index].ticks += 1
            if watches[index].ticks % Self.pollTicks == 0 { poll(index, &context) }
        }
    }

    private mutating func poll(_ index: Int, _ context: inout Tab.ServiceContext) {
        guard knowsReplicas else {
            guard watches[index].ticks >= Tab.Consensus.timeoutTicks else { return }
            return watches[index].watcher.interrupt(context.hasFoundPeers ? .noReplicas : .notJoined, &context)
        }
        guard context.mayWrite || replicas.set == .cluster else {
            return watches[index].watcher.interrupt(.readerAmongTabs, &context)
        }
        let id = watches[index].watcher.id
        switch watches[index].subject {
        case .key(let key):
            watches[index].phase = .subscribed
            stepDHT(.command(.application(.watch(id: UInt64(bitPattern: id), key))), &context)
        case .object(let name, let owner, let reader):
            let isKnown = reader == nil && watches[index].version != nil
            watches[index].phase = isKnown ? .describing : .reading
            begin(Vault.Request(isKnown ? .describe : .get, name, owner: owner), for: id, as: reader, &context)
        }
    }

    func watchIndex(_ id: UInt64) -> Int? { watches.firstIndex { $0.watcher.id == Int64(bitPattern: id) } }

    mutating func finishPoll(_ index: Int, _ outcome: Vault.Outcome, _ context: inout Tab.ServiceContext) {
        let phase = exchange(&watches[index].phase, with: .idle)
        let known = watches[index].version.take()
        switch outcome.result {
        case .success(let success):
            let version = success.object.map { Vault.Version($0.record) }
            guard phase == .reading || version == known else { return poll(index, &context) }
            watches[index].version = version
            if phase == .reading { watches[index].watcher.report(success.value, &context) }
        case .failure(let failure):
            guard failure.reason != .notFound else { return watches[index].watcher.report(nil, &context) }
            watches[index].watcher.interrupt(Tab.Failure(failure), &context)
        }
    }
}
