import Synchronization

/// An LRU cache with the run of each open page.
///
/// A page whose run was evicted restarts it and seeks to its previous position, so a small cache is enough.
final class PlaygroundRuns: Sendable {
    /// A page's run with its own lock, so that other pages are not blocked while it advances.
    final class Entry: Sendable {
        let page: String
        let run: Mutex<any ErasedPlayground>

        init(_ page: String, _ run: any ErasedPlayground) {
            self.page = page
            self.run = Mutex(run)
        }
    }

    /// The maximum number of runs; each keeps up to 48 snapshots of itself for stepping back.
    private static let limit = 8
    /// Ordered from least to most recently used.
    private let entries = Mutex<[Entry]>([])

    /// The run of a page.
    func entry(of page: String) -> Entry? {
        entries.withLock { entries in
            guard let index = entries.firstIndex(where: { $0.page == page }) else { return nil }
            let entry = entries.remove(at: index)
            entries.append(entry)
            return entry
        }
    }

    /// Replaces the run of a page.
    func begin(_ run: any ErasedPlayground, for page: String) {
        let entry = Entry(page, run)
        entries.withLock { entries in
            entries.removeAll { $0.page == page }
            entries.append(entry)
            if entries.count > Self.limit { entries.removeFirst() }
        }
    }
}
