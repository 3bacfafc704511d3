import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("The settings that guard the HTTP addresses")
struct HTTPSettingsTests {
    @Test("A node does not start with a guard that it cannot apply")
    func refusals() throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        try Data("\n".utf8).write(to: nodes.folder.appendingPathComponent("empty"))
        for (option, value, message) in [
            ("--allowed-origins", "*", "is not the origin of one site"),
            ("--allowed-hosts", "mesh:80", "is not a host name"),
            ("--bearer-token-file", "empty", "one bearer token per line"), ("--bearer-token-file", "absent", "absent"),
        ] {
            let words = ["node", "run", "a", "--segment", "1048576", option, value]
            let result = try MeshCommand.run(words, folder: nodes.folder)
            #expect(result.status == 2 && result.error.contains(message), "\(result.error)")
        }
    }

    @Test("Only an address beyond loopback without a token causes a warning")
    func warnings() throws {
        var policy = AccessPolicy()
        for text in ["127.0.0.1:1", "[::1]:1", "localhost:1"] {
            #expect(policy.warning(for: try Address(text), mayWrite: true) == nil)
        }
        for text in ["0.0.0.0:1", "[::]:1", "192.0.2.1:1"] {
            #expect(policy.warning(for: try Address(text), mayWrite: true)?.contains("change everything") == true)
            #expect(policy.warning(for: try Address(text), mayWrite: false)?.contains("metrics") == true)
        }
        policy.tokens = [[1]]
        #expect(policy.warning(for: try Address("0.0.0.0:1"), mayWrite: true) == nil)
    }
}
