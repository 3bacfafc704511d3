import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh join`: creates the folder of a node that joins a running cluster.
enum JoinSubcommand {
    static let definition = Subcommand(
        name: "join",
        group: .cluster,
        summary: "create the folder of a node that joins a running mesh",
        operands: "[FOLDER] HOST:PORT|lan TOKEN",
        options: [
            Option(name: "--token", value: "TOKEN", summary: "the token, instead of the last operand"),
            Option(
                name: "--host", value: "HOST",
                summary: "the host on which the node will listen (default: all, or 127.0.0.1 for a local member)"),
            Option(
                name: "--admins", value: "KEY,...",
                summary: "the keys that may admit and revoke members; \"mesh token\" prints this option if it applies"),
        ] + OverlayOptions.definitions.map(\.option) + KeyOptions.options,
        details: """
            "mesh token" prints HOST:PORT and TOKEN. With "lan" instead of an address, the node searches the local
            network for a member that has the setting "discover lan". https://HOST:PORT is the same as HOST:PORT.
            FOLDER defaults to "node".
            The node gets its own key. Once it runs, every member trusts it, and it becomes a voter of the
            replicated log after catching up. With --role learner or --max-peers it gets the log, but no vote.
            If FOLDER contains a node whose token has expired, only its token and
            the member's address are replaced. A node that has joined cannot move to another cluster.
            """,
        exitStatuses: [
            .success: "the folder was created, or its token was replaced",
            .usage: "invalid arguments, an invalid or expired token, or the folder cannot be used",
        ],
        examples: [
            ("mesh join d 127.0.0.1:7001 mesh-join-...", "then run \"mesh node run d\""),
            ("mesh join https://10.0.0.1:7001 --token mesh-join-...", "then run \"mesh node run node\""),
        ],
        operandKind: .wordAndFiles([]),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        var operands = arguments.operands + [arguments.value("--token")].compactMap { $0 }
        if operands.count == 2 { operands.insert("node", at: 0) }
        guard operands.count == 3 else {
            throw UsageError(
                "\"mesh join\" needs a folder, and the address and token from \"mesh token\"",
                hint: "write \"mesh join d $(mesh token a)\"")
        }
        let folder = NodeFolder(operands[0])
        let target = Self.withoutScheme(operands[1])
        let setting: (name: String, value: String)
        let admins: [(name: String, value: String)] = arguments.value("--admins").map { [("admins", $0)] } ?? []
        let shared = try admins + OverlayOptions(arguments).lines
        do {
            for key in admins.first?.value.split(separator: ",", omittingEmptySubsequences: false) ?? [] {
                _ = try PublicKey(String(key))
            }
            let token = try JoinToken(operands[2])
            guard !token.isExpired(at: SystemClock.now.wall) else {
                throw UsageError("this token has expired", hint: "\"mesh token\" on a member prints a new one")
            }
            if Files.exists(folder.keyPath) { try folder.checkMayJoin(through: token.issuer) }
            if try NodeSetting.search(target).local != nil {
                setting = ("discover", target)
            } else {
                setting = ("peers", "\(Contact(key: token.issuer, address: try Address(target)))")
            }
        } catch let error as IdentityError { throw UsageError("\(error)") }
        if Files.exists(folder.keyPath), let option = KeyOptions.options.first(where: { arguments.has($0.name) }) {
            throw UsageError("\(folder.path): has a key already", hint: "use \(option.name) with \"mesh keys\"")
        }
        if Files.exists(folder.keyPath), try folder.renewToken([setting, ("token", operands[2])] + shared) {
            Terminal.print("\(folder.path): token replaced; start the node again")
            return .success
        }
        let member = try? Address(target)
        let defaultHost =
            member?.isLoopback == true ? "127.0.0.1" : member?.host.contains(":") == true ? "::" : "0.0.0.0"
        let host = try InitSubcommand.host(arguments.value("--host") ?? defaultHost)
        let ports = try FreePorts.find(2)
        let identity = try folder.make(KeyOptions(arguments, for: [folder]))
        try folder.markAsNew()
        try folder.write(
            [
                ("listen", "\(Address(host: host, port: ports[0]))"), ("http", "127.0.0.1:\(ports[1])"), setting,
                ("token", operands[2]),
            ] + shared)
        Terminal.print("\(folder.path): \(identity.publicKey.id) at \(Address(host: host, port: ports[0]))")
        return .success
    }

    /// Strips `https://` and a trailing slash from an address; connections always use TLS.
    private static func withoutScheme(_ text: String) -> String {
        let rest = text.hasPrefix("https://") ? text.dropFirst(8) : text[...]
        return String(rest.hasSuffix("/") ? rest.dropLast() : rest)
    }
}
