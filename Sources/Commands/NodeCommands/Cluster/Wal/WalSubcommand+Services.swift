import MeshCore
import MeshRuntime
import MeshVault
import SimulationCommands

/// The logs of the vault, the DHT and Byzantine consensus, which are folders in a node's log.
extension WalSubcommand {
    /// The names of those folders.
    static let serviceNames: [String] = ServiceLog.allCases.map(\.rawValue) + [BFTFolder.name]

    /// Returns the folders of the services that have stored something below a node's log.
    static func serviceLogs(below path: String) -> [String] {
        serviceNames.map { "\(path)/\($0)" }.filter { Files.isFolder($0) == true }
    }

    /// Reports a node with Byzantine consensus that has been started before, and lacks the whole folder of its votes.
    static func checkVotesExist(of node: NodeFolder, _ options: Options) -> ExitStatus {
        let path = "\(node.logPath)/\(BFTFolder.name)"
        guard Files.isFolder(path) != true, !Files.exists(node.markers.newPath),
            (try? NodeSettings(node, Arguments([], subcommand: definition)))?.consensus.isBFT == true
        else { return .success }
        return report("damaged", .failure, path, BFTFolder.loss, options)
    }

    /// Whether a path is the log of a service, which is then inside another log.
    static func isServiceLog(_ path: String) -> Bool {
        serviceNames.contains(PathName(path).name) && Files.exists("\(path)/../lock")
    }

    static func run(_ word: String, service path: String, _ options: Options) throws -> ExitStatus {
        var options = options
        // Lost votes cannot be supplied by other replicas.
        options.holdsVotes = PathName(path).name == BFTFolder.name
        options.isService = !options.holdsVotes
        if options.holdsVotes, word != "inspect", BFTFolder.hasLostVotes(at: path) {
            return report("damaged", .failure, path, BFTFolder.loss, options)
        }
        guard PathName(path).name == "vault" else { return try run(word, path, options, as: Storage.OpaqueState.self) }
        return try run(word, path, options, as: Vault.Stable.self)
    }
}
