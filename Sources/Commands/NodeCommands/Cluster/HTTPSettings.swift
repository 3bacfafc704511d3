import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// The settings that guard a node's TCP addresses `http` and `clients`.
struct HTTPSettings: Sendable {
    private var policy: AccessPolicy = AccessPolicy()
    private var tokenFile: String?

    mutating func setAllowedHosts(_ text: String) throws {
        policy.allowedHosts = try text.split(separator: ",").map { entry in
            guard let pattern = AccessPolicy.hostPattern(entry.trimmingPrefix { $0 == " " }) else {
                throw UsageError(
                    "\"\(entry)\" is not a host name", hint: "write mesh.example.com or *.example.com, without a port")
            }
            return pattern
        }
    }

    mutating func setAllowedOrigins(_ text: String) throws {
        policy.allowedOrigins = try text.split(separator: ",").map { entry in
            guard let origin = AccessPolicy.origin(entry.trimmingPrefix { $0 == " " }) else {
                throw UsageError(
                    "\"\(entry)\" is not the origin of one site",
                    hint: "write https://app.example.com or http://localhost:3000, without a path or a wildcard")
            }
            return origin
        }
    }

    /// Remembers the file, which only the node itself needs to read.
    mutating func setTokenFile(_ path: String) { tokenFile = path }

    /// The policy of both addresses, with the tokens from the file.
    ///
    /// - Parameter addresses: The node's own addresses, whose host names are allowed.
    func accessPolicy(addresses: [Address?]) throws -> AccessPolicy {
        var policy = policy
        policy.ownHosts = addresses.compactMap { $0.flatMap { AccessPolicy.hostPattern($0.host[...]) } }
        guard let tokenFile else { return policy }
        guard !tokenFile.isEmpty else { throw UsageError("bearer-token-file needs the path of a file") }
        let lines = try Files.textFile(tokenFile).lines.filter { !$0.isEmpty }
        policy.tokens = lines.map { Array($0) }
        guard !lines.isEmpty, lines.joined().allSatisfy({ (0x21...0x7e).contains($0) }) else {
            throw UsageError(
                "\(tokenFile): the file must have one bearer token per line, in ASCII and without spaces",
                hint: "create one with \"openssl rand -hex 32\"")
        }
        return policy
    }

    /// The warnings about addresses that other machines can use without a token.
    func warnings(http: Address?, clients: Address?) -> [String] {
        guard tokenFile == nil else { return [] }
        return [(clients, true), (http, false)].compactMap { address, mayWrite in
            address.flatMap { policy.warning(for: $0, mayWrite: mayWrite) }
        }
    }
}
