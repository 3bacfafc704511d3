import Dispatch
import Glibc
import MeshControl
import MeshCore
import MeshRuntime
import Synchronization

/// Follows the changed keys of a ``SyncChannel`` on a dedicated thread.
final class ChangeFeed: Sendable {
    /// The changes since the last read.
    struct Updates {
        /// The latest value of each changed key; empty for a deleted key.
        var values: [String: String] = [:]
        /// Whether the feed has reconnected to the node, in which case all current values are delivered again.
        var hasReconnected = false
        /// The reason why there is no connection.
        var failure: String?

        var isEmpty: Bool { values.isEmpty && !hasReconnected && failure == nil }
    }

    private let updates = Mutex(Updates())
    private let channel: SyncChannel
    private let isCancelled: Atomic<Bool> = Atomic(false)

    init(_ channel: SyncChannel) {
        self.channel = channel
        DispatchQueue(label: "mesh.inbox").async { [self] in
            while !isCancelled.load(ordering: .relaxed) {
                do {
                    try follow()
                } catch {
                    updates.withLock { $0.failure = "\(error)" }
                }
                usleep(500_000)
            }
        }
    }

    private func follow() throws {
        var client = try ControlClient(folder: channel.folder, timeout: .seconds(1) * 31_536_000)
        updates.withLock { $0 = Updates(hasReconnected: true) }
        try client.streamLines("\(channel.path)?keys&follow") { line in
            guard let (key, value) = Self.change(in: line) else { return true }
            updates.withLock { $0.values[key] = value }
            return !isCancelled.load(ordering: .relaxed)
        }
    }

    /// Reads all keys once.
    static func currentValues(of channel: SyncChannel) throws -> [String: String] {
        var client = try ControlClient(folder: channel.folder)
        var values: [String: String] = [:]
        try client.streamLines("\(channel.path)?keys") { line in
            if let (key, value) = change(in: line) { values[key] = value }
            return true
        }
        return values
    }

    /// Returns the key and the value in a line of the feed.
    private static func change(in line: [UInt8]) -> (key: String, value: String)? {
        // A long value is Base64 without escapes, and is not worth the time that the parser needs for it.
        let head = Array(line.prefix(128))
        if line.count > 1_024, line.suffix(2).elementsEqual(#""}"#.utf8),
            unsafe memchr(line, Int32(UInt8(ascii: "\\")), line.count) == nil,
            let quote = head.lastIndex(of: UInt8(ascii: "\"")),
            let change = try? JSON(parsing: Array(head[...quote] + line.suffix(2))), change["value"]?.string == "",
            let key = change["key"]?.string
        {
            return (key, String(decoding: line[(quote + 1)..<(line.count - 2)], as: UTF8.self))
        }
        guard let change = try? JSON(parsing: line), let key = change["key"]?.string else { return nil }
        return (key, change["value"]?.string ?? "")
    }

    /// Ends the thread at the next change.
    func cancel() { isCancelled.store(true, ordering: .relaxed) }

    func take() -> Updates {
        updates.withLock { updates in
            defer { updates = Updates() }
            return updates
        }
    }
}
