import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The folder of a node, which holds its key, settings, log and control socket.
struct NodeFolder {
    let path: String

    var keyPath: String { "\(path)/key" }
    var settingsPath: String { "\(path)/settings" }
    var logPath: String { "\(path)/log" }
    var trustPath: String { "\(path)/trusted" }
    var restoredChannels: RestoredChannelsFile { RestoredChannelsFile(path: "\(path)/restored") }

    init(_ path: String) { self.path = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path }

    /// The node folders among the current folder and its direct children, sorted.
    static func allBelow() -> [NodeFolder] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: ".")) ?? []
        return (["."] + names.sorted()).map { NodeFolder($0) }.filter { folder in
            Files.exists(folder.keyPath) && Files.exists(folder.settingsPath)
        }
    }

    /// Throws if the folder already contains a node, or the data of one.
    func checkIsFree() throws {
        guard FileManager.default.fileExists(atPath: keyPath) else { return try checkHasNoData() }
        throw UsageError("\(path): this folder already contains a node", hint: "run it, or choose another folder")
    }

    /// Throws if a folder without a key has data, which a new key could not use.
    private func checkHasNoData() throws {
        guard WalSubcommand.hasLog(logPath) || (try? FolderInventory(of: logPath))?.isEmpty == false else { return }
        throw UsageError(
            "\(path): this folder has the data of a node, but not its key",
            hint: "put the key back as \(keyPath), or keep this folder and use another one")
    }

    /// Creates the folder and its key.
    func make(_ key: KeyOptions = KeyOptions()) throws -> Identity {
        try checkIsFree()
        do {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
            try Platform.synchronizeName(of: path)
        } catch { throw UsageError("\(path): cannot be created: \(Files.reason(error))") }
        let identity: Identity
        do { identity = try Identity.make() } catch { throw UsageError("\(error)") }
        try key.save(identity, for: self)
        return identity
    }

    func write(_ settings: [(name: String, value: String)]) throws {
        let about = "# \"mesh node --help\" lists the settings. The environment and options override this file.\n"
        let text = about + settings.map { "\($0.name) \($0.value)\n" }.joined()
        try Files.replace(settingsPath, with: Array(text.utf8), isPrivate: true)
    }

    /// Throws if the folder holds a member of a cluster in which it does not know this key.
    func checkMayJoin(through issuer: PublicKey) throws {
        let text = String(decoding: (try? Files.bytes(trustPath)) ?? [], as: UTF8.self)
        let trusted = (try? Trust(own: publicKey(), text: text))?.contacts.map(\.key.id) ?? []
        let linked = IncarnationHistory.nodes(in: logPath)?.peers ?? []
        // A node trusts the issuer of its token before it has joined.
        guard !linked.isEmpty || trusted.count > 1, !(linked + trusted).contains(issuer.id) else { return }
        throw UsageError(
            "\(path): this node has joined a cluster in which it does not know \(issuer.id), and would share its data",
            hint: "join with a new folder; if the cluster is the same, run \"mesh keys \(path) --trust \(issuer)\"")
    }

    /// Replaces the join settings of a node that has not joined yet, and keeps its other settings.
    ///
    /// - Returns: `false` if the settings contain no token, which means that the node needs none.
    func renewToken(_ settings: [(name: String, value: String)]) throws -> Bool {
        let lines = try Files.lines(settingsPath).filter { !$0.isEmpty }
        guard lines.contains(where: { $0.hasPrefix("token ") }) else { return false }
        let names = ["token", "peers", "discover"] + settings.map(\.name)
        let kept = lines.filter { line in !names.contains { line.hasPrefix($0 + " ") } }.map(String.init)
        let text = (kept + settings.map { "\($0.name) \($0.value)" }).map { $0 + "\n" }.joined()
        try Files.replace(settingsPath, with: Array(text.utf8), isPrivate: true)
        return true
    }

    /// Removes other users' access to the node's files, whichever build or tool created them.
    ///
    /// The folder itself keeps its mode, because it may be a mount point or hold other files.
    ///
    /// - Parameter others: The node's files outside the folder.
    /// - Returns: The first file with values that every user can still read, because it has another owner.
    func makePrivate(and others: [String]) -> String? {
        let isClosed = !Self.isOpenToAll(afterRestricting: logPath)
        let content = ((try? FileManager.default.subpathsOfDirectory(atPath: logPath + "/.")) ?? [])
            .map { "\(logPath)/\($0)" }
            .filter { (try? FileManager.default.destinationOfSymbolicLink(atPath: $0)) == nil }
        // The settings may be a read-only mount, and contain no values.
        for path in [settingsPath, trustPath] { _ = Self.isOpenToAll(afterRestricting: path) }
        let exposed = content.filter { Self.isOpenToAll(afterRestricting: $0) && !isClosed }
        return (exposed + others.filter { Self.isOpenToAll(afterRestricting: $0) }).first
    }

    private static func isOpenToAll(afterRestricting path: String) -> Bool {
        var status = stat()
        guard unsafe stat(path, &status) == 0, [S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT),
            status.st_mode & 0o077 != 0
        else { return false }
        return unsafe chmod(path, status.st_mode & 0o7700) != 0 && status.st_mode & 0o007 != 0
    }

    /// Throws if this user may not look into the folder, which would otherwise seem to be empty.
    func checkAccess() throws {
        guard unsafe access(keyPath, F_OK) != 0, errno == EACCES else { return }
        throw UsageError("\(path): permission denied", hint: "run the command as the owner of the folder")
    }

    /// Returns the public key, which needs neither the passphrase nor a private key that is kept elsewhere.
    func publicKey() throws -> PublicKey {
        let file = try keyFile()
        let isAtHand = file.target == nil && (try? file.needsPassphrase()) == false
        // A private key that is at hand also reveals damage.
        guard !isAtHand, let key = file.publicKey else { return try identity().publicKey }
        return key
    }

    /// Returns the private key, and asks for its passphrase if it has one.
    func identity() throws -> Identity { try openKey().identity }

    /// Returns the private key, with its passphrase and the file that holds it.
    func openKey() throws -> (identity: Identity, passphrase: [UInt8]?, path: String) {
        let file = try keyFile()
        do {
            let path = file.target ?? keyPath
            guard try file.needsPassphrase() else { return (try file.identity(), nil, path) }
            let (identity, passphrase) = try Passphrase.unlock(file)
            return (identity, passphrase, path)
        } catch let error as KeyFile.Failure { throw UsageError("\(error)") }
    }

    private func keyFile() throws -> KeyFile {
        try checkAccess()
        do { return try KeyFile(path: keyPath) } catch {
            guard case .unusable(.missing) = error else { throw UsageError("\(error)") }
            try checkHasNoData()
            throw UsageError("\(path): there is no node here", hint: "create one with \"mesh init \(path)\"")
        }
    }

    /// Connects to the running node, waiting briefly if it is still starting.
    func connect() async throws -> ControlClient {
        try checkAccess()
        let clock = ContinuousClock()
        let start = clock.now
        while true {
            do throws(FileError) { return try ControlClient(folder: path) } catch {
                if case .permission = error {
                    throw UsageError("\(path): permission denied", hint: "run the command as the owner of the folder")
                }
                if case .system(_, EAGAIN) = error {
                    throw UsageError("\(path): the node accepts no connection; the command had no effect")
                }
                if case .descriptors = error { throw error }
                guard case .missing = error, FileManager.default.fileExists(atPath: keyPath) else {
                    if !Files.exists(keyPath) { try checkHasNoData() }
                    throw UsageError("\(path): there is no node here", hint: "create one with \"mesh init \(path)\"")
                }
                guard clock.now - start < .seconds(5) else {
                    throw UsageError("\(path): no node runs here", hint: "start it with \"mesh node run \(path)\"")
                }
            }
            try await Task.sleep(for: .milliseconds(50))
        }
    }
}

extension ControlClient {
    /// Sends a request, and throws unless it succeeds.
    mutating func expect(_ method: String, _ path: String, _ body: [UInt8] = []) throws -> [UInt8] {
        let answer = try request(method, path, body)
        guard answer.status == 200 else { throw UsageError(Self.reason(answer)) }
        return answer.body
    }

    /// The error message in a node's response.
    static func reason(_ answer: Response) -> String { Bytes(answer.reason).description }
}
