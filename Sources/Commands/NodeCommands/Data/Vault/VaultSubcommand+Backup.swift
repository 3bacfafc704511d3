import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The actions that write and read backup files.
extension VaultSubcommand {
    @Sendable static func backup(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let path = request.name
        if path != "-" { try BackupSubcommand.checkIsOutsideLogs(path, of: NodeFolder(request.arguments.operands[1])) }
        guard path != "-" || !Platform.isTerminal(STDOUT_FILENO) else {
            throw UsageError("a backup is binary, and standard output is a terminal", hint: "name a file")
        }
        // The operands are easily swapped, and the file could be a node's key.
        if path != "-", Files.exists(path), !isBackup(path) {
            throw UsageError("\(path) exists and is not a vault backup", hint: "choose another name, or remove it")
        }
        var bytes: [UInt8] = []
        var status = StatusLine()
        defer { status.clear() }
        do {
            try client.download("/vault?backup" + (request.arguments.has("--force") ? "&force" : "")) { part in
                bytes += part
                status.show { _ in "\(bytes.count >> 20) MiB" }
            }
        } catch let failure as ControlClient.Failure {
            throw UsageError("no backup was written: \(failure)", hint: advice(for: failure))
        }
        status.clear()
        let backup = try parse(bytes, from: path)
        let count = backup.count
        if path != "-", Files.exists(path), !request.arguments.has("--overwrite"),
            let old = try? VaultBackup(Files.bytes(path, limit: backupLimit)),
            case let lostCount = old.count(missingFrom: backup), lostCount > 0
        {
            throw UsageError(
                "\(path) has \(Units.counted(lostCount, "object", "objects")) that the new backup would lack, "
                    + "so it is unchanged",
                hint: "they are deleted, lost or another key's; restore them, choose another file, or add --overwrite")
        }
        try Files.write(bytes, to: path, isPrivate: true)
        guard path != "-" else { return .success }
        let summary: JSON = ["file": .text(path), "objects": .count(count), "bytes": .count(bytes.count)]
        let text = "saved \(count) object\(count == 1 ? "" : "s") to \(path); restoring needs this node's key"
        Terminal.print(request.isJSON ? "\(summary)" : text)
        return .success
    }

    /// What helps against the failure of a backup; `--force` does only if enough replicas have answered.
    private static func advice(for failure: ControlClient.Failure) -> String? {
        let advice = "start the missing nodes, or \"mesh remove\" those that are gone for good"
        let details = try? JSON(parsing: failure.body)
        if details?["reason"]?.string == VaultError.Reason.unconfirmed.rawValue {
            return advice + "; if no node's disk was emptied or set back, --force is safe"
        }
        return details?["silent"]?.strings.isEmpty == false ? advice : nil
    }

    /// A backup is read whole, and a growing buffer needs up to three times its content.
    private static var backupLimit: Int {
        var cap: rlimit = rlimit()
        let isCapped: Bool = unsafe getrlimit(__rlimit_resource_t(RLIMIT_AS.rawValue), &cap) == 0
        let memory: UInt64 = min(ProcessInfo.processInfo.physicalMemory, isCapped ? UInt64(cap.rlim_cur) : .max)
        return Int(min(memory / 6, UInt64(UInt32.max)))
    }

    /// Whether a file is empty or starts like a backup.
    private static func isBackup(_ path: String) -> Bool {
        guard Files.isFolder(path) == false, let file = FileHandle(forReadingAtPath: path) else { return false }
        return Array("mesh vault backup".utf8).starts(with: (try? file.read(upToCount: 17)) ?? Data())
    }

    private static func parse(_ bytes: [UInt8], from path: String) throws -> VaultBackup {
        do { return try VaultBackup(bytes) } catch { throw UsageError("\(path): \(error)") }
    }

    /// Reads a vault backup, or one owner's objects in the backup of a cluster.
    private static func load(_ path: String, owner: PublicKey) throws -> VaultBackup {
        guard path != "-" else { return try parse(StoredValue.value(nil, limit: backupLimit), from: path) }
        let owned: VaultBackup?
        do { owned = try VaultBackup(inClusterBackup: path, owner: owner) } catch { throw UsageError("\(error)") }
        guard let owned else { return try parse(Files.bytes(path, limit: backupLimit), from: path) }
        guard owned.count > 0 else {
            throw UsageError(
                "\(path) has no vault object of the key \(owner)",
                hint: "name the owner's folder with --key; \"mesh backup --verify\" lists the keys")
        }
        return owned
    }

    @Sendable static func restore(_ request: VaultRequest, _ client: inout ControlClient) throws -> ExitStatus {
        let path = request.name
        let oldKey = try request.otherKey
        let backup = try load(path, owner: oldKey?.publicKey ?? NodeFolder(request.arguments.operands[1]).publicKey())
        var restore = VaultRestore(backup, oldKey: oldKey, request)
        try restore.run()
        let damagedCount: Int = restore.failedCount
        guard damagedCount == 0 else {
            throw UsageError("\(damagedCount) of \(backup.count) objects were not restored")
        }
        guard restore.keptCount > 0 else { return .success }
        Terminal.error("mesh: the objects marked \"kept\" have had other values since; --overwrite replaces them")
        return .failure
    }
}
