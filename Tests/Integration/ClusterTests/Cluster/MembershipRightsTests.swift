import CommandTestKit
import Foundation
import MeshCore
import MeshRuntime
import Testing

@Suite("Admitting and revoking members", .serialized)
struct MembershipRightsTests {
    @Test("Only an admin admits, revokes and removes, and a node that joins inherits the setting")
    func admins() throws {
        let nodes = try NodeProcesses([])
        defer { for name in ["a", "b", "c", "d"] { nodes.kill(name) } }
        #expect(try nodes.mesh("init", "a", "b", "c", "--admins", "a").status == 0)
        for name in ["a", "b", "c"] { try nodes.start(name) }
        #expect(try nodes.join("d", through: "a").status == 0)
        #expect(nodes.hasVoters(4, at: "a") && nodes.hasVoters(4, at: "d"))
        let (admin, victim) = (try nodes.publicKey(of: "a"), try nodes.publicKey(of: "c"))
        for name in ["b", "d"] {
            let results = [
                try nodes.mesh("token", name), try nodes.mesh("keys", name, "--trust", "\(Identity().publicKey)"),
                try nodes.mesh("keys", name, "--revoke", "\(victim)", "--force"),
                try nodes.mesh("remove", name, "\(victim.id)"),
            ]
            for result in results {
                #expect(result.status == 2 && result.error.contains("use \(admin.id)"), "\(result)")
            }
        }
        #expect(try nodes.eventually { try nodes.mesh("keys", "a", "--revoke", "\(victim)").status == 0 })
        #expect(nodes.eventually { nodes.end(of: "c") != nil })
        #expect(nodes.log(of: "c").contains("no longer a member"))
        #expect(try nodes.eventually { try nodes.mesh("leave", "d").status == 0 })
        #expect(nodes.hasVoters(2, at: "b"))
        // The revoked node and the one that left are not members, but one that is only stopped is.
        #expect(nodes.eventually { nodes.json("/status", of: "b")?["members"]?.array?.count == 2 })
        #expect(nodes.stop("a") == 0)
        #expect(try nodes.eventually { try nodes.mesh("status", "b").output.contains("1 of 2") })
    }

    @Test("After the recovery of a node that is no admin, the old majority accepts no writes until it removes that one")
    func recoveryWithoutAdmin() throws {
        let nodes = try NodeProcesses([])
        defer { for name in ["a", "b", "c"] { nodes.kill(name) } }
        #expect(try nodes.mesh("init", "a", "b", "c", "--admins", "a,b").status == 0)
        for name in ["a", "b", "c"] { try nodes.start(name) }
        try #require(try nodes.eventually { try nodes.mesh("propose", "c", "put", "k", "v").status == 0 })
        try #require(try nodes.mesh("sync", "c").status == 0)
        for name in ["a", "b", "c"] { nodes.kill(name) }
        #expect(try nodes.mesh("recover", "c", "--accept-loss").status == 0)
        #expect(try nodes.mesh("token", "c").error.contains("all of them are revoked"))
        for name in ["c", "a", "b"] { try nodes.start(name) }
        #expect(nodes.eventually { nodes.log(of: "c").contains("no node can be admitted") })
        try #require(nodes.eventually { nodes.log(of: "a").contains("accepts no writes") })
        // The refusal outlasts both the recovered node and a restart.
        for name in ["c", "a"] { nodes.kill(name) }
        try nodes.start("a")
        for line in [
            "channel append a notes s w", "dht put a k w", "vault put a k w", "propose a put k w", "set a k w",
        ] {
            let result = try MeshCommand.run(line.split(separator: " ").map(String.init), folder: nodes.folder)
            #expect(result.status != 0 && result.error.contains("accepts no writes"), "\(result)")
        }
        #expect(try nodes.eventually { try nodes.mesh("remove", "a", "\(nodes.publicKey(of: "c").id)").status == 0 })
        #expect(try nodes.eventually { try nodes.mesh("propose", "a", "put", "k", "w").status == 0 })
    }

    @Test("With introductions off no member admits, revokes or removes another")
    func introductionsOff() throws {
        let nodes = try NodeProcesses(["a", "b"], options: ["--introductions", "off"])
        let victim = try nodes.publicKey(of: "a")
        let results = [
            try nodes.mesh("keys", "b", "--trust", "\(Identity().publicKey)"),
            try nodes.mesh("keys", "b", "--revoke", "\(victim)"), try nodes.mesh("remove", "b", "\(victim.id)"),
            try MeshCommand.run(["token", "b"], environment: ["MESH_INTRODUCTIONS": "off"], folder: nodes.folder),
        ]
        for result in results {
            #expect(result.status == 2 && result.error.contains("introductions are off"), "\(result)")
        }
        defer { nodes.kill("c") }
        #expect(try nodes.join("c", through: "b").status == 0)
        #expect(nodes.eventually { nodes.end(of: "c") != nil })
        #expect(nodes.log(of: "c").contains("may not admit nodes"), "\(nodes.log(of: "c"))")
        #expect(nodes.end(of: "a") == nil && nodes.hasVoters(2, at: "a"))
    }

    @Test("A revocation that would leave no majority is refused, unless it is forced")
    func majority() throws {
        let nodes = try NodeProcesses(["a", "b", "c"])
        nodes.kill("c")
        #expect(try nodes.eventually { try nodes.mesh("propose", "a", "put", "colour", "blue").status == 0 })
        let key = try nodes.publicKey(of: "b")
        let refused = try nodes.mesh("keys", "a", "--revoke", "\(key)")
        #expect(refused.status == 2 && refused.error.contains("the group needs \(key.id)"), "\(refused)")
        #expect(refused.error.contains("--force"))
        #expect(try nodes.eventually { try nodes.mesh("propose", "b", "get", "colour").output == "blue" })
        let forced = try nodes.mesh("keys", "a", "--revoke", "\(key)", "--force")
        #expect(forced.status == 0 && forced.error.contains("still counts towards the majority"), "\(forced)")
        #expect(nodes.eventually { nodes.end(of: "b") != nil })
    }
}
