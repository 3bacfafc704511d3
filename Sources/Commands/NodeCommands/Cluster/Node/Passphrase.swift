import Foundation
import Glibc
import SimulationCommands

/// Obtains a passphrase from the environment, from a file that the environment names, or from the terminal.
///
/// It is never an argument, which other users could see.
enum Passphrase {
    private static let variable: String = "MESH_PASSPHRASE"
    private static let newVariable: String = "MESH_NEW_PASSPHRASE"

    /// Returns the passphrase of an existing key.
    static func current(of path: String) throws -> [UInt8] {
        try fromEnvironment(variable)
            ?? ask("Passphrase for \(path): ", else: "\(path): this key is protected by a passphrase", variable)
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
        let file = ProcessInfo.processInfo.environment["\(name)_FILE"]
        if let value = unsafe getenv(name) {
            guard file == nil else { throw UsageError("\(name) and \(name)_FILE are both set", hint: "unset one") }
            return try nonEmpty(unsafe bytes(at: value), name)
        }
        guard let file else { return nil }
        var content = try Files.bytes(file, limit: 4_096)
        if content.last == UInt8(ascii: "\n") { content.removeLast() }
        if content.last == UInt8(ascii: "\r") { content.removeLast() }
        return try nonEmpty(content, file)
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
