import MeshCore
import MeshCryptography

extension DHT {
    /// A subscription of this node's application.
    struct Watch: Sendable {
        let location: Hash256
        /// The newest record that was reported, without its value if that has expired.
        var reported: Record?
        /// Whether the application has been told the state since the start or the last interruption.
        var isCurrent: Bool = false
        var isInterrupted: Bool = false
        var isRenewing: Bool = false
    }
}

/// Subscriptions: replicas notify subscribers of new records, and each renewal reads the key in case one was lost.
extension DHT.Node {
    /// The most locations with subscribers.
    ///
    /// Further subscribers see changes only when they renew.
    private static var subscriptionLimit: Int { 65_536 }

    mutating func startWatch(_ id: UInt64, _ key: DHT.Key, _ outbox: inout Effects) {
        watches[id] = DHT.Watch(location: key.location)
        renew(id, &outbox)
        scheduleRenewal(&outbox)
    }

    private mutating func renew(_ id: UInt64, _ outbox: inout Effects) {
        guard let watch = watches[id], !watch.isRenewing else { return }
        watches[id]?.isRenewing = true
        start(makeOperation(.watch, watch.location, id, timeout: backgroundTimeout / 2), &outbox)
    }

    mutating func subscribe(_ node: NodeID, to location: Hash256, _ outbox: inout Effects) {
        guard subscribers.count < Self.subscriptionLimit || subscribers.contains(location) else { return }
        subscribers[location, default: SortedMap()][node] = 3
        scheduleRenewal(&outbox)
    }

    private mutating func scheduleRenewal(_ outbox: inout Effects) {
        guard !isRenewing, !watches.isEmpty || !subscribers.isEmpty else { return }
        isRenewing = true
        outbox.setTimer(.renewal, at: now + settings.renewalInterval)
    }

    mutating func handleRenewalTimer(_ outbox: inout Effects) {
        var remaining: SortedMap<Hash256, SortedMap<NodeID, Int>> = SortedMap()
        for (location, nodes) in subscribers {
            for (node, intervals) in nodes where intervals > 1 {
                remaining[location, default: SortedMap()][node] = intervals - 1
            }
        }
        subscribers = remaining
        isRenewing = false
        scheduleRenewal(&outbox)
        reportExpiredWatches(&outbox)
        #if MUTANTS
        if Mutant.dhtWatchNotRenewed.isEnabled { return }
        #endif
        for id in watches.keys { renew(id, &outbox) }
    }

    mutating func finishRenewal(of operation: DHT.Operation, _ outcome: DHT.Outcome?, _ outbox: inout Effects) {
        let id = operation.request
        guard let watch = watches[id] else { return }
        watches[id]?.isRenewing = false
        guard case .failed(let failure)? = outcome else { return report(operation.record, to: id, &outbox) }
        guard !watch.isInterrupted else { return }
        watches[id]?.isInterrupted = true
        watches[id]?.isCurrent = false
        outbox.output(.interrupted(watch: id, failure))
    }

    mutating func handleNotify(_ record: DHT.Record, _ outbox: inout Effects) {
        let isNews = watches.values.contains { watch in
            watch.reported.map { $0.key == record.key && record.supersedes($0) } ?? true
        }
        if isNews { verify(record, for: .notification, &outbox) }
    }

    /// Tells the application of a verified record, unless it knows that one or a newer one.
    mutating func report(_ record: DHT.Record?, to id: UInt64, _ outbox: inout Effects) {
        guard var watch = watches[id] else { return }
        if let reported = watch.reported, now >= reported.retainedUntil { watch.reported = nil }
        var isNews = !watch.isCurrent
        if let record, watch.reported.map({ record.supersedes($0) }) ?? true {
            guard record.value != nil || !record.isLive(at: now) else { return }
            watch.reported = record
            isNews = true
        }
        guard isNews else { return }
        if watch.reported?.value(at: now) == nil { watch.reported = watch.reported?.header }
        (watch.isCurrent, watch.isInterrupted) = (true, false)
        watches[id] = watch
        outbox.output(.changed(watch: id, watch.reported))
        if watch.reported?.expires ?? .distantFuture < .distantFuture { reportExpiredWatches(&outbox) }
    }

    /// Reports the watched values that have expired, and sets the timer for the next one.
    mutating func reportExpiredWatches(_ outbox: inout Effects) {
        var next = Instant.distantFuture
        for (id, watch) in watches {
            guard let record = watch.reported, record.value != nil else { continue }
            if record.isLive(at: now) {
                next = min(next, record.expires)
            } else {
                watches[id]?.reported = record.header
                outbox.output(.changed(watch: id, record.header))
            }
        }
        // On a drifting clock, a timer for the last nanosecond can fire before the clock has moved.
        if next < .distantFuture { outbox.setTimer(.watchExpiry, at: max(next, now + .milliseconds(1))) }
    }
}
