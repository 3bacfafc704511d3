import Dispatch
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands
import Synchronization

/// `mesh node run`: runs a node in this process.
enum NodeSubcommand {
    static let definition = Subcommand(
        name: "node",
        group: .cluster,
        summary: "run a node of a mesh",
        operands: "run FOLDER",
        options: NodeSetting.all.map { $0.option },
        details: """
            "mesh init" or "mesh join" creates FOLDER. Each option can also be a line in the folder's "settings"
            file, such as "listen 127.0.0.1:7001", or an environment variable, such as MESH_LISTEN. Options override
            the environment, and the environment overrides the file.
            On SIGTERM or SIGINT the node transfers leadership, notifies its peers and closes its log. A second
            signal terminates it immediately.
            """,
        exitStatuses: [
            .success: "stopped by a signal or by \"mesh leave\"",
            .failure: "stopped by an error",
            .usage: "invalid arguments or settings, or the node could not start",
        ],
        examples: [
            ("mesh node run a", "run until a signal or \"mesh leave\""),
            ("MESH_ELECTION_TIMEOUT=2s mesh node run a", "a longer election timeout, for a busy machine"),
        ],
        operandKind: .wordAndFiles(["run"]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        guard arguments.operands.count == 2, arguments.operands[0] == "run" else {
            throw UsageError("\"mesh node\" needs \"run\" and one folder", hint: "write \"mesh node run a\"")
        }
        // Exceeding the file size limit or writing to a closed pipe must be reported as an error, not kill the process.
        signal(SIGXFSZ, SIG_IGN)
        signal(SIGPIPE, SIG_IGN)
        raiseDescriptorLimit()
        _ = umask(0o077)
        let folder = NodeFolder(arguments.operands[1])
        let identity = try folder.identity()
        let settings = try NodeSettings(folder, arguments)
        let mesh = Mesh(settings.configuration(identity, folder), over: settings.transport(identity, folder))
        mesh.problems.log { [id = mesh.id] in NodeLog.announce($0, of: id, isJSON: settings.isJSON) }
        if let path = folder.makePrivate(and: settings.recording.map { [$0, $0 + ".old"] } ?? []) {
            let text = "\(path) can be read by every user; let its owner run \"chmod -R go= \(path.shellWord)\""
            mesh.problems.raise(.readableFiles, severity: .warning, text)
        }
        let refusals = mesh.events { $0.kind == .refused }
        // A signal during startup is remembered until the node can shut down cleanly.
        let isStopping = Atomic(false)
        let signals = SignalHandler {
            isStopping.store(true, ordering: .releasing)
            mesh.post(.stop(leavesGroup: false))
        }
        try await start(mesh, in: folder)
        if isStopping.load(ordering: .acquiring) { mesh.post(.stop(leavesGroup: false)) }
        // A refused connection needs operator action, so it is logged regardless of the log levels.
        let fatalReason = Mutex<String?>(nil)
        let watch = Task {
            var last = ""
            for await event in refusals {
                guard let peer = event.peer, let reason = event.refusal else { continue }
                if peer == settings.token?.issuer.id, reason.endsJoining, await hasNotJoined(mesh) {
                    fatalReason.withLock {
                        $0 =
                            "\(peer) does not admit this node: \(reason); "
                            + "put a new token into the folder: mesh join \(folder.path) $(mesh token MEMBER)"
                    }
                    mesh.post(.stop(leavesGroup: false))
                    return
                }
                let text =
                    peer == mesh.id
                    ? "a copy of this node's folder was started elsewhere, and refused; stop it and remove the copy"
                    : "no link with \(peer): \(reason)"
                // Every peer reports the same refusal.
                if text != last { NodeLog.announce(text, of: mesh.id, isJSON: settings.isJSON) }
                last = text
            }
        }
        defer { watch.cancel() }
        var monitor = SeparateLogMonitor(mesh, settings)
        await monitor.check()
        let monitoring = Task { await monitor.run() }
        defer { monitoring.cancel() }
        let isLearner = settings.voters.isEmpty && settings.overlay.isLearner
        let admission = isLearner ? Task { await warnUntilAdmitted(mesh) } : nil
        defer { admission?.cancel() }
        let isOnlyFounder = settings.voters.map(\.key.id) == [mesh.id] && !settings.consensus.isBFT
        let marking = isOnlyFounder ? Task { await folder.markAsFounded(once: mesh) } : nil
        defer { marking?.cancel() }
        let control: ControlServer
        do { control = try serve(mesh, folder, settings) } catch {
            await mesh.stop()
            throw error as? UsageError ?? UsageError("\(error)")
        }
        let error = await mesh.waitUntilStopped()
        control.stop()
        signals.cancel()
        let reason = fatalReason.withLock { $0 } ?? error?.description
        NodeLog.end(reason)
        return reason == nil ? .success : .failure
    }

    /// Starts a node, and makes it warn if its log lacks a closed channel from a restore.
    private static func start(_ mesh: Mesh, in folder: NodeFolder) async throws {
        do {
            let review = try folder.restoredChannels.review(folder.logPath)
            try await mesh.start()
            if let review { await folder.restoredChannels.report(review, on: mesh) }
        } catch {
            throw UsageError("\(error)")
        }
    }

    /// Whether a node still depends on its token; a member does not, even if the issuer has lost its trusted keys.
    private static func hasNotJoined(_ mesh: Mesh) async -> Bool {
        guard (try? await mesh.peers)?.isEmpty == true else { return false }
        return (try? await mesh.inspect { ($0.node.raft?.log.lastIndex ?? .zero) == .zero }) == true
    }

    /// Warns while a learner has peers but no log, as it does under a leader whose release adds no learners.
    private static func warnUntilAdmitted(_ mesh: Mesh) async {
        for second in 1... {
            guard (try? await Task.sleep(for: .seconds(1))) != nil,
                let (isAdmitted, hasPeers) = try? await mesh.inspect({
                    (($0.node.raft?.log.lastIndex ?? .zero) > .zero, !$0.linked.isEmpty)
                })
            else { return }
            guard !isAdmitted else { return mesh.problems.clear(.learnerNotAdmitted) }
            guard second >= 15, hasPeers else { continue }
            mesh.problems.raise(
                .learnerNotAdmitted, severity: .warning,
                "no leader has added this learner; start the voters")
        }
    }

    /// Starts the HTTP API, and prints the line that names its addresses.
    private static func serve(_ mesh: Mesh, _ folder: NodeFolder, _ settings: NodeSettings) throws -> ControlServer {
        let addresses = [settings.listen, settings.advertise, settings.http, settings.clients]
        let policy = try settings.httpAccess.accessPolicy(addresses: addresses)
        let log: @Sendable (String) -> Void = { NodeLog.announce($0, of: mesh.id, isJSON: settings.isJSON) }
        let socket = try ControlListener(folder: folder.path)
        let http = try settings.http.map { try ControlListener(address: $0, policy: policy) }
        let clients = try settings.clients.map { try ControlListener(address: $0, mayWrite: true, policy: policy) }
        let server = ControlServer(mesh, [socket, http, clients].compactMap { $0 }, build: Version.build, log: log)
        var line = "\(mesh.id) runs in \(folder.path)"
        if let address = http?.address { line += "; health and metrics at http://\(address)" }
        if let address = clients?.address { line += "; clients at http://\(address)" }
        Terminal.print(line)
        for warning in settings.httpAccess.warnings(http: http?.address, clients: clients?.address) { log(warning) }
        return server
    }

    /// Raises the file descriptor limit, whose default of 1,024 exists for select(2) and may be too low for peers and
    /// clients.
    private static func raiseDescriptorLimit() {
        var limit = rlimit()
        let kind = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        guard unsafe getrlimit(kind, &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        _ = unsafe setrlimit(kind, &limit)
    }
}

extension Mesh.Problem.Kind {
    /// Other users can read a file with values.
    static let readableFiles: Self = Self("readable-files")
    /// A learner has no copy of the replicated log.
    static let learnerNotAdmitted: Self = Self("learner-not-admitted")
}

/// Stops a node on the first SIGINT or SIGTERM.
struct SignalHandler {
    private let sources: [any DispatchSourceSignal]

    /// - Parameter end: Called on the first signal; a second signal terminates the process.
    init(_ end: @escaping @Sendable () -> Void) {
        let queue = DispatchQueue(label: "mesh.signals")
        sources = [SIGTERM, SIGINT].map { number in
            signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: queue)
            source.setEventHandler {
                // PID 1 of a container receives only signals for which it has a handler.
                signal(number) { _exit(128 + $0) }
                end()
            }
            source.resume()
            return source
        }
    }

    func cancel() { for source in sources { source.cancel() } }
}
