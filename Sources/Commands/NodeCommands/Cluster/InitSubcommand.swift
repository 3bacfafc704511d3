import Foundation
import Glibc
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh init`: creates the folders for the initial voters of a new cluster.
enum InitSubcommand {
    static let definition = Subcommand(
        name: "init",
        group: .cluster,
        summary: "create the folders for the initial nodes of a new mesh",
        operands: "FOLDER...",
        options: [
            Option(
                name: "--host", value: "HOST", summary: "the host on which the nodes will listen (default: 127.0.0.1)"),
            Option(
                name: "--discover", value: "lan|HOST:PORT,...",
                summary: "let the nodes find each other instead of listing addresses; see docs/reference/settings.md"),
            Option(
                name: "--admins", value: "FOLDER,...",
                summary: "only these nodes may admit and revoke members (default: every member)"),
            OverlayOptions.definitions[0].option, OverlayOptions.definitions[1].option,
            Option(
                name: "--voters", value: "N",
                summary: "only the first N nodes vote; the others are learners (default: all, or 3 with --max-peers)"),
        ] + BFTOptions.options + KeyOptions.options,
        details: """
            Each folder gets its own key and a settings file that lists all the nodes. Use an odd number of nodes:
            three tolerate the loss of one, five the loss of two. Unused ports are chosen automatically.
            With --max-peers the nodes form an overlay. Voters keep links to each other and to two more nodes, even
            if that exceeds the maximum.
            With --consensus bft, four nodes tolerate one that lies, and seven tolerate two; see
            docs/guides/byzantine-clusters.md.
            """,
        exitStatuses: [
            .success: "the folders were created",
            .usage: "invalid arguments, or a folder already contains a node or cannot be written",
        ],
        examples: [
            ("mesh init a b c", "three nodes for one machine; then run \"mesh node run a\" and so on"),
            ("mesh init a b c d --consensus bft", "four nodes whose store tolerates one Byzantine node"),
            ("mesh init n{1..50} --max-peers 5", "fifty nodes with five links each, of which three vote"),
            ("mesh init a b c --host 0.0.0.0 --discover lan", "for a local network: copy one folder to each machine"),
        ],
        operandKind: .word([]),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        let folders = arguments.operands.map { NodeFolder($0) }
        guard !folders.isEmpty else {
            throw UsageError("\"mesh init\" needs a folder", hint: "write \"mesh init a b c\"")
        }
        try create(folders, arguments)
        return .success
    }

    /// Creates the folders of a new cluster; after an error, it removes what it has created.
    ///
    /// - Parameter prepare: Called when the keys exist, and before the settings are written.
    static func create(
        _ folders: [NodeFolder], _ arguments: Arguments, prepare: ([Identity]) throws -> Void = { _ in }
    ) throws {
        guard Set(folders.map(\.path)).count == folders.count else { throw UsageError("a folder is named twice") }
        let host = try host(arguments.value("--host") ?? "127.0.0.1")
        let discovery = arguments.value("--discover")
        if let discovery { _ = try NodeSetting.search(discovery) }
        guard folders.count == 1 || discovery != nil || !Address(host: host, port: 1).isWildcard else {
            throw UsageError(
                "the nodes cannot find each other at \(host)",
                hint: "add \"--discover lan\", or name the host on which all of them run")
        }
        let admins = try arguments.value("--admins")?.split(separator: ",", omittingEmptySubsequences: false).map {
            name in
            guard let index = folders.firstIndex(where: { $0.path == NodeFolder(String(name)).path }) else {
                throw UsageError("--admins: \"\(name)\" is not one of the new folders", hint: "write \"--admins a,b\"")
            }
            return index
        }
        let bft = try BFTOptions(arguments, folderCount: folders.count)
        let overlay = try OverlayOptions(arguments)
        let voterCount = try voterCount(of: folders.count, arguments, overlay)
        // Check all folders before creating any.
        for folder in folders { try folder.checkIsFree() }
        let key = try KeyOptions(arguments, for: folders)
        let ports = try FreePorts.find(folders.count * 2)
        var created = folders.flatMap(\.missingPaths)
        defer { for path in created { try? FileManager.default.removeItem(atPath: path) } }
        let identities = try folders.map { try $0.make(key) }
        let contacts = zip(identities, ports).map { Contact(key: $0.publicKey, address: Address(host: host, port: $1)) }
        try prepare(identities)
        var shared: [(name: String, value: String)] = discovery.map { [("discover", $0)] } ?? []
        if let admins { shared.append(("admins", admins.map { "\(contacts[$0].key)" }.joined(separator: ","))) }
        // Nodes that discover each other need no addresses.
        let names = contacts.map { discovery == nil ? "\($0)" : "\($0.key)" }
        let lists = [names.prefix(voterCount), names.dropFirst(voterCount), names[...]].map {
            $0.joined(separator: ",")
        }
        let founder = [("voters", lists[0])] + (voterCount < folders.count ? [("peers", lists[1])] : [])
        let voter: [(name: String, value: String)] = bft.flatMap { $0.members.isEmpty ? nil : $0.members } ?? founder
        let learner: [(name: String, value: String)] = [("peers", lists[2]), ("role", "learner")]
        shared += overlay.lines
        shared += bft?.shared ?? []
        for (index, folder) in folders.enumerated() {
            // A restored node has a log, whose loss must not look like a first start.
            if !WalSubcommand.hasLog(folder.logPath) { try folder.markAsNew() }
            try folder.write(
                [
                    ("listen", "\(Address(host: host, port: ports[index]))"),
                    ("http", "127.0.0.1:\(ports[folders.count + index])"),
                ] + (index < voterCount ? voter : learner) + shared)
            if voterCount == 1, index == 0, bft == nil { try folder.markAsFounded() }
        }
        created = []
        for (index, folder) in folders.enumerated() {
            let role = voterCount == folders.count ? "" : index < voterCount ? ", voter" : ", learner"
            let address = Address(host: host, port: ports[index])
            Terminal.print("\(folder.path): \(contacts[index].key.id) at \(address)\(role)")
        }
        if let bft { Terminal.print(bft.advice(for: contacts)) }
        if let maximum = overlay.maxPeers, min(voterCount + 1, folders.count - 1) > maximum {
            Terminal.print("a voter may have \(voterCount + 1) links: to the other voters, and to two ring neighbours")
        }
    }

    /// The number of folders, counted from the first, whose nodes vote.
    private static func voterCount(of count: Int, _ arguments: Arguments, _ overlay: OverlayOptions) throws -> Int {
        guard count <= Raft.Settings.memberLimit else {
            throw UsageError("a replicated log has at most \(Raft.Settings.memberLimit) members, not \(count)")
        }
        guard let text = arguments.value("--voters") else { return overlay.maxPeers == nil ? count : min(count, 3) }
        let voters = try OptionValueParser.count(text, of: "--voters")
        guard voters <= count else { throw UsageError("--voters \(voters) needs as many folders, not \(count)") }
        return voters
    }

    /// Parses a host name or address; an IPv6 address may be in brackets.
    static func host(_ text: String) throws -> String {
        let isBare = text.contains(":") && !text.hasPrefix("[")
        do { return try Address((isBare ? "[\(text)]" : text) + ":1").host } catch {
            throw UsageError("\"\(text)\" is not a host", hint: "write a name, 10.0.0.1 or ::1, without a port")
        }
    }
}

extension NodeFolder {
    /// The files of a node that do not exist yet, and the folder itself if it is missing.
    fileprivate var missingPaths: [String] {
        [keyPath, settingsPath, trustPath, logPath, restoredChannels.path, markers.newPath, path].filter { path in
            // Only what is certainly absent may be removed later; a dangling link, for example, is not.
            var status = stat()
            return unsafe lstat(path, &status) != 0 && errno == ENOENT
        }
    }

    /// Marks the node as one that has never run, so that its empty log is not mistaken for a lost one.
    func markAsNew() throws {
        let text = "This node has never run. Its first start removes this file; never restore it.\n"
        try Files.replace(markers.newPath, with: Array(text.utf8))
    }
}

/// Finds ports that are currently unused.
enum FreePorts {
    /// Below the ephemeral ports, one of which any outgoing connection may take while the node is stopped.
    private static let range: Range<UInt16> = 10_000..<30_000

    static func find(_ count: Int) throws -> [UInt16] {
        var listeners: [(socket: Int32, address: Address)] = []
        defer { for listener in listeners { close(listener.socket) } }
        for _ in 0..<count { listeners.append(try listen()) }
        return listeners.map(\.address.port)
    }

    private static func listen() throws -> (Int32, Address) {
        for _ in 0..<100 {
            let address = Address(host: "127.0.0.1", port: .random(in: range))
            if let listener = try? Sockets.listen(on: address) { return listener }
        }
        return try Sockets.listen(on: Address(host: "127.0.0.1", port: 0))
    }
}
