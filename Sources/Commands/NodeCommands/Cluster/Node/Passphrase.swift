import Foundation
import Glibc
import MeshCore
import MeshRuntime
import SimulationCommands

/// Obtains a passphrase from the environment, from a file that the environment names, or from the terminal.
///
/// It is never an argument, which other users could see.
enum Passphrase {
    private static let variable: String = "MESH_PASSPHRASE"
    private static let newVariable: String = "MESH_NEW_PASSPHRASE"

    /// A file that holds a passphrase, which is read only once because it may be a pipe.
    private struct File {
        let path: String
        let content: [UInt8]

        /// Reads the file that `NAME_FILE` names, if that is set.
        init?(for name: String) throws {
            guard let path = ProcessInfo.processInfo.environment["\(name)_FILE"] else { return nil }
            guard unsafe getenv(name) == nil else {
                throw UsageError("\(name) and \(name)_FILE are both set", hint: "unset one")
            }
            self.path = path
            content = try Files.bytes(path, limit: 4_096)
        }

        /// The text of the file, however it was saved.
        func passphrase() throws -> [UInt8] {
            let text: TextFile
            do { text = try TextFile(content) } catch { throw UsageError(error.message(in: path)) }
            return try nonEmpty(TextFile.content(of: text.lines).dropLast(), path)
        }

        /// Every byte but a last line end, which is what protects the keys that earlier releases stored.
        var exactPassphrase: [UInt8] {
            var bytes = content
            if bytes.last == UInt8(ascii: "\n") { bytes.removeLast() }
            if bytes.last == UInt8(ascii: "\r") { bytes.removeLast() }
            return bytes
        }
    }

    /// Opens a protected key, and returns it with its passphrase.
    static func unlock(_ key: KeyFile) throws -> (identity: Identity, passphrase: [UInt8]) {
        let file = try File(for: variable)
        if let exact = file?.exactPassphrase, let identity = try? key.identity(passphrase: exact) {
            return (identity, exact)
        }
        let reason = "\(key.path): this key is protected by a passphrase"
        let passphrase =
            try file?.passphrase() ?? value(of: variable)
            ?? ask("Passphrase for \(key.path): ", else: reason, variable)
        return (try key.identity(passphrase: passphrase), passphrase)
    }

    /// Returns a passphrase to protect a key with.
    ///
    /// - Parameter isChange: Whether the key has one already, which is then the one in `MESH_PASSPHRASE`.
    static func new(isChange: Bool = false) throws -> [UInt8] {
        var passphrase = try fromEnvironment(newVariable)
        if passphrase == nil, !isChange { passphrase = try fromEnvironment(variable) }
        if let passphrase { return passphrase }
        let (reason, name) = ("--protect needs a new passphrase", isChange ? newVariable : variable)
        let typed = try ask("New passphrase: ", else: reason, name)
        guard try ask("The same again: ", else: reason, name) == typed else {
            throw UsageError("the two passphrases differ; nothing has changed")
        }
        return typed
    }

    private static func fromEnvironment(_ name: String) throws -> [UInt8]? {
        try File(for: name)?.passphrase() ?? value(of: name)
    }

    private static func value(of name: String) throws -> [UInt8]? {
        guard let value = unsafe getenv(name) else { return nil }
        return try nonEmpty(unsafe bytes(at: value), name)
    }

    private static func ask(_ prompt: String, else reason: String, _ name: String) throws -> [UInt8] {
        guard Platform.isTerminal(STDIN_FILENO), let typed = unsafe getpass(prompt) else {
            throw UsageError(reason, hint: "set \(name)_FILE or \(name), or run the command in a terminal")
        }
        defer { unsafe memset(typed, 0, strlen(typed)) }
        return try nonEmpty(unsafe bytes(at: typed), "the terminal")
    }

    private static func bytes(at text: UnsafeMutablePointer<CChar>) -> [UInt8] {
        unsafe Array(UnsafeRawBufferPointer(start: text, count: strlen(text)))
    }

    private static func nonEmpty(_ passphrase: [UInt8], _ source: String) throws -> [UInt8] {
        guard !passphrase.isEmpty else { throw UsageError("the passphrase from \(source) is empty") }
        return passphrase
    }
}
