import Foundation
import MeshRuntime
import SimulationCommands

/// Where a new private key is kept, and whether a passphrase protects it.
struct KeyOptions {
    static let options: [Option] = [
        Option(name: "--protect", value: nil, summary: "encrypt the private key with a passphrase"),
        Option(name: "--key-folder", value: "FOLDER", summary: "keep the private key there, outside the node's folder"),
    ]

    var passphrase: [UInt8]?
    /// The absolute path of the folder for keys; `nil` for the node's own folder.
    private(set) var folder: String?

    init() {}

    /// Reads the options, and asks for the passphrase if there is to be one.
    init(_ arguments: Arguments, for nodes: [NodeFolder]) throws {
        try self.init(folder: arguments.value("--key-folder"), for: nodes)
        if arguments.has("--protect") { passphrase = try Passphrase.new() }
    }

    init(folder path: String?, for nodes: [NodeFolder]) throws {
        guard let path else { return }
        guard !path.isEmpty else { throw UsageError("--key-folder needs the name of a folder") }
        let absolute = Self.absolute(path)
        if let node = nodes.first(where: { (absolute + "/").hasPrefix(Self.absolute($0.path) + "/") }) {
            throw UsageError(
                "--key-folder: \(path) is inside \(node.path), and would be copied with it",
                hint: "choose a folder on another disk")
        }
        folder = absolute
    }

    /// Resolves the links in the part of a path that exists.
    static func absolute(_ path: String) -> String {
        let url = URL(fileURLWithPath: path).standardizedFileURL
        guard !Files.exists(url.path), url.path != "/" else { return url.resolvingSymlinksInPath().path }
        let parent = URL(fileURLWithPath: absolute(url.deletingLastPathComponent().path))
        return parent.appendingPathComponent(url.lastPathComponent).path
    }

    /// The file in the folder for keys that a node's key goes to; `nil` without that folder.
    func path(for key: PublicKey) -> String? { folder.map { "\($0)/\(key.id).key" } }

    /// Saves a key in a new file, and makes the node's folder refer to it if it is elsewhere.
    func save(_ identity: Identity, for node: NodeFolder) throws {
        if let folder, Files.isFolder(folder) != true {
            do {
                try FileManager.default.createDirectory(
                    atPath: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
                try Platform.synchronizeName(of: folder)
            } catch { throw UsageError("\(folder): cannot be created: \(Files.reason(error))") }
        }
        let target = path(for: identity.publicKey)
        do throws(KeyFile.Failure) {
            try KeyFile.create(identity, at: target ?? node.keyPath, passphrase: passphrase)
            if let target { try KeyFile.writeReference(at: node.keyPath, to: target, key: identity.publicKey) }
        } catch { throw UsageError("\(error)") }
    }
}
