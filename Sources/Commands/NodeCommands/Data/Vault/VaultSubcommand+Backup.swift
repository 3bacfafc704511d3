import Foundation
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
            let old = try? VaultBackup(Files.bytes(path, limit: Int(UInt32.max))),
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
        if failure.reason.contains("cannot rule out") {
            return advice + "; if no node's disk was emptied or set back, --force is safe"
        }
        return failure.reason.contains("no answer from") ? advice : nil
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
        guard path != "-" else { return try parse(StoredValue.value(nil), from: path) }
        let owned: VaultBackup?
        do { owned = try VaultBackup(inClusterBackup: path, owner: owner) } catch { throw UsageError("\(error)") }
        guard let owned else { return try parse(Files.bytes(path, limit: Int(UInt32.max)), from: path) }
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
        var (keptCount, damagedCount) = (0, 0)
        for index in 0..<backup.count {
            let response: ControlClient.Response
            if let oldKey {
                guard let sent = try restore(index, of: backup, with: oldKey, request, &client) else {
                    damagedCount += 1
                    continue
                }
                response = sent
            } else {
                let target = "/vault" + request.query(["restore"])
                response = try client.request(largeBody: backup.part(index), "POST", target)
            }
            guard response.status != 403 else {
                throw UsageError(ControlClient.reason(response), hint: "name a folder that has that key with --key")
            }
            // One damaged object, or one that is now frozen or in another space, does not stop the others.
            guard response.status != 409 else {
                Terminal.error("mesh: object \(index + 1) of \(backup.count): \(ControlClient.reason(response))")
                damagedCount += 1
                continue
            }
            for object in try JSON(parsing: request.checked(response))["objects"]?.array ?? [] {
                let name = ChannelSubcommand.line(object["name"])
                let result = ChannelSubcommand.line(object["result"])
                Terminal.print(request.isJSON ? "\(object)" : "\(name)\t\(result)")
                if result == "kept" { keptCount += 1 }
                if result == "restored", name.hasPrefix("document/") {
                    Terminal.error(
                        "mesh: note: \(name) has only the keys of a document; its entries are in no vault backup"
                            + (oldKey == nil ? ", but on its members" : ", and cannot move to another owner"))
                }
                for grant in object["missingGrants"]?.array ?? [] where result == "restored" {
                    Terminal.error(
                        "mesh: note: \(name) had the \(ChannelSubcommand.line(grant["role"])) "
                            + "\(ChannelSubcommand.line(grant["key"])); grant it again unless it was revoked")
                }
            }
        }
        guard damagedCount == 0 else {
            throw UsageError("\(damagedCount) of \(backup.count) objects were not restored")
        }
        guard keptCount > 0 else { return .success }
        Terminal.error("mesh: the objects marked \"kept\" have other values by now; --overwrite replaces them")
        return .failure
    }

    /// Decrypts an object with its former owner's key, and stores it as the node's own; `nil` if it is damaged.
    private static func restore(
        _ index: Int, of backup: VaultBackup, with key: Identity, _ request: VaultRequest, _ client: inout ControlClient
    ) throws -> ControlClient.Response? {
        let (value, info): (Bytes, VaultStore.Info)
        do { (value, info) = try backup.open(index, with: key) } catch {
            guard error.reason == .corrupt else { throw UsageError(error.description) }
            Terminal.error("mesh: object \(index + 1) of \(backup.count): \(error)")
            return nil
        }
        for grant in info.grants {
            Terminal.error(
                "mesh: note: \(info.name) had the \(grant.role.rawValue) \(grant.key); "
                    + "grant it again unless it was revoked"
            )
        }
        let query = request.query(["restore", "space=\(info.space.rawValue)"])
        return try client.request("PUT", ControlClient.path("vault", info.name) + query, value.storage)
    }
}
