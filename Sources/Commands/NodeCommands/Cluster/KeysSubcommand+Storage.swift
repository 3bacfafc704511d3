import MeshRuntime
import SimulationCommands

// `mesh keys --protect`, `--unprotect` and `--key-folder`: change how a private key is stored.
extension KeysSubcommand {
    static let storageOptions: [Option] =
        KeyOptions.options + [Option(name: "--unprotect", value: nil, summary: "remove the key's passphrase")]

    static func changeStorage(_ folders: [NodeFolder], _ arguments: Arguments) throws -> ExitStatus {
        if arguments.has("--protect"), arguments.has("--unprotect") {
            throw UsageError("give --protect or --unprotect, not both")
        }
        if let other = ["--trust", "--revoke"].first(where: arguments.has) {
            throw UsageError("\(other) cannot be combined with options for the private key")
        }
        var options = try KeyOptions(folder: arguments.value("--key-folder"), for: folders)
        // Open every key first, so that a wrong passphrase changes none.
        let keys = try folders.map { try $0.openKey() }
        let isChange = keys.contains { $0.passphrase != nil }
        let new = arguments.has("--protect") ? try Passphrase.new(isChange: isChange) : nil
        for (folder, key) in zip(folders, keys) {
            options.passphrase = arguments.has("--unprotect") ? nil : new ?? key.passphrase
            let old = KeyOptions.absolute(key.path)
            let path = options.path(for: key.identity.publicKey) ?? old
            if path == old {
                do throws(KeyFile.Failure) {
                    try KeyFile.replace(old, with: key.identity, passphrase: options.passphrase)
                } catch { throw UsageError("\(error)") }
            } else {
                try options.save(key.identity, for: folder)
                if old != KeyOptions.absolute(folder.keyPath) { remove(old) }
            }
            let state = options.passphrase == nil ? "without a passphrase" : "protected by a passphrase"
            Terminal.print("\(folder.path): the private key is in \(path), \(state)")
        }
        if !arguments.has("--unprotect") {
            Terminal.error("mesh: earlier copies of the key, in backups or in free blocks of the disk, remain usable")
        }
        return .success
    }

    private static func remove(_ path: String) {
        Platform.removeFile(path)
        if Files.exists(path) { Terminal.error("mesh: warning: \(path) cannot be removed, and still holds the key") }
    }
}
