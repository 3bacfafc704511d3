/// The threads that wait for descriptors.
///
/// The latest are polled one by one, since most of those waits soon end. The others are in an `epoll` set, which costs
/// two calls for each wait and nothing while it lasts.
final class DescriptorWaits {
    typealias Interests = [(file: Descriptor, events: Int)]

    /// Polling this many descriptors takes about as long as one change of the set.
    private static let recentLimit: Int = 24

    private let set: EventSet
    private var recent: [(thread: TracedThread, entry: PollEntry)] = []
    /// By the number of the tracer's descriptor.
    private var parked: [Int: TracedThread] = [:]
    /// Kept only for its memory.
    private var entries: [PollEntry] = []

    init() throws(SetupError) { set = try EventSet() }

    func add(_ thread: TracedThread, _ interests: Interests) {
        for (file, events) in interests { recent.append((thread, PollEntry(file.number, events))) }
        guard recent.count > Self.recentLimit else { return }
        // The kernel refuses some, such as a regular file or too deep a nest of sets.
        let oldest = recent.prefix(recent.count - Self.recentLimit / 2)
        recent = oldest.filter { !park($0.thread, $0.entry) } + recent.dropFirst(oldest.count)
    }

    private func park(_ thread: TracedThread, _ entry: PollEntry) -> Bool {
        guard set.control(.add, entry.descriptor, events: entry.events, key: entry.descriptor) else { return false }
        parked[entry.descriptor] = thread
        return true
    }

    func remove(_ thread: TracedThread, _ interests: Interests) {
        recent.removeAll { $0.thread === thread }
        guard !parked.isEmpty else { return }
        for (file, _) in interests where parked.removeValue(forKey: file.number) != nil {
            set.control(.remove, file.number)
        }
    }

    /// Wakes the threads with a ready descriptor.
    ///
    /// - Parameter service: Called while `changes` is readable; returns whether it has done anything.
    func wakeReady(changes: Descriptor, service: () -> Bool) {
        entries.removeAll(keepingCapacity: true)
        entries.append(PollEntry(changes.number, PollEvent.readable))
        entries.append(PollEntry(parked.isEmpty ? -1 : set.descriptor.number, PollEvent.readable))
        for (_, entry) in recent { entries.append(entry) }
        repeat { entries.poll() } while entries[0].ready != 0 && service()
        guard entries.contains(where: { $0.ready != 0 }) else { return }
        for ((thread, _), entry) in zip(recent, entries.dropFirst(2)) where entry.ready != 0 { thread.wait = nil }
        while entries[1].ready != 0, case let ready = set.takeReady(), !ready.isEmpty {
            for (key, _) in ready { parked[key]?.wait = nil }
        }
    }
}
