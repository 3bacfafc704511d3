import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands
import Synchronization

/// The output that `mesh backup` and `mesh restore` share.
enum BackupReport {
    /// The content of a backup, and the reasons why it may be incomplete.
    static func text(_ backup: Backup, _ verdict: String) -> String {
        let store = backup.storeKeyCount.map { Units.counted($0, "key", "keys") } ?? "a custom state machine"
        let size = backup.byteCount > 0 ? "\(Units.grouped(UInt64(backup.byteCount))) bytes, " : ""
        let origin = "made by \(backup.node) at \(time(backup))"
        let block = backup.lastBlock.map { "; the last block is of \($0)" } ?? ""
        let lines = [
            "\(Terminal.green(verdict))  \(Terminal.bold(backup.path))  \(size)\(origin)",
            "  store: \(store), up to log entry \(backup.logIndex)\(block)",
            "  gossip state: \(Units.counted(backup.gossipKeyCount, "key", "keys"))",
            "  channels: \(backup.channels.count), with \(Units.counted(entryCount(backup), "entry", "entries"))",
        ]
        let gaps = backup.gaps.map { "  \(Terminal.yellow("unconfirmed")): \($0)" }
        let omissions = backup.allOmissions.map { "  \(Terminal.yellow("omitted")): \($0.text) (id \($0.id))" }
        let conclusion: String =
            !backup.mayLackData
            ? "  complete: it has every write that was acknowledged before that time"
            : "  apart from that, it has every write that was acknowledged before that time"
        return (lines + recordLines(backup) + omissions + (gaps.isEmpty ? [conclusion] : gaps)).joined(separator: "\n")
    }

    /// The content of the DHT and the vault, with the keys that the vault's objects need.
    private static func recordLines(_ backup: Backup) -> [String] {
        var lines: [String] = []
        if backup.dhtValueCount > 0 { lines.append("  DHT: \(Units.counted(backup.dhtValueCount, "value", "values"))") }
        guard backup.vaultObjectCount > 0 else { return lines }
        let keys = backup.vaultKeys
        let encryptedCount = keys.reduce(0) { $0 + $1.ownedCount }
        lines.append(
            "  vault: \(Units.counted(backup.vaultObjectCount, "object", "objects")), \(encryptedCount) encrypted"
                + (keys.isEmpty ? "" : " for these keys, which are not in the backup:"))
        return lines + keys.map { "    \($0.key) (\($0.key.id)): \($0.ownedCount) owned, \($0.grantedCount) granted" }
    }

    static func json(_ backup: Backup) -> JSON {
        let channels = backup.channels.sorted { $0.key < $1.key }.map { name, count -> JSON in
            ["name": .bytes(name), "entries": .count(count)]
        }
        let keys = backup.vaultKeys.map { access -> JSON in
            ["key": .text("\(access.key)"), "owned": .count(access.ownedCount), "granted": .count(access.grantedCount)]
        }
        return [
            "file": .text(backup.path), "verdict": "intact", "complete": .flag(!backup.mayLackData),
            "gaps": .texts(backup.gaps), "time": .text(time(backup)), "node": .text("\(backup.node)"),
            "bytes": .count(backup.byteCount), "log_index": .number(backup.logIndex.rawValue),
            "last_block": backup.lastBlock.map { ["epoch": .number($0.epoch), "view": .number($0.view)] } ?? .null,
            "store_keys": backup.storeKeyCount.map { .count($0) } ?? .null,
            "gossip_keys": .count(backup.gossipKeyCount), "channels": .list(channels),
            "kept": backup.keptPath.map { .text($0) } ?? .null,
            "withholding_nodes": .texts(backup.withholdingNodes.map(\.description)),
            "omissions": .texts(backup.omissions), "dht_values": .count(backup.dhtValueCount),
            "vault_objects": .count(backup.vaultObjectCount), "vault_keys": .list(keys),
            "confirmed": .flag(backup.gaps.isEmpty), "omission_ids": .texts(backup.allOmissions.map(\.id)),
        ]
    }

    private static func entryCount(_ backup: Backup) -> Int { backup.channels.values.reduce(0, &+) }

    private static func time(_ backup: Backup) -> String {
        Date(timeIntervalSince1970: Double(backup.time.nanoseconds / 1_000_000_000)).ISO8601Format()
    }

    /// The path to read for an operand, where `-` is standard input.
    static func input(_ operand: String) -> String { operand == "-" ? "/dev/stdin" : operand }

    /// Reports the errors of MeshRuntime as usage errors.
    static func translatingErrors<Value>(_ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch { throw error as? UsageError ?? UsageError("\(error)") }
    }
}

/// The progress line of a backup or a restore, which keeps counting seconds while the command waits.
final class BackupProgress: Sendable {
    private let state: Mutex<(line: StatusLine, text: String?)>

    init(_ text: String) {
        state = Mutex((StatusLine(), text))
        guard Terminal.showsProgress else { return }
        Thread.detachNewThread { [self] in while redraw() { Thread.sleep(forTimeInterval: 0.2) } }
    }

    func show(_ text: String) { state.withLock { $0.text = text } }

    func show(_ text: String, _ byteCount: Int) { show("\(text): \(Units.grouped(UInt64(byteCount >> 10))) KiB") }

    func end() {
        state.withLock { state in
            state.text = nil
            state.line.clear()
        }
    }

    private func redraw() -> Bool {
        state.withLock { state in
            guard let text = state.text else { return false }
            state.line.show { "\(text), \($0.components.seconds)s" }
            return true
        }
    }
}
