import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("Clients of the control API get bounded memory and time, and cannot lock others out")
struct ControlLimitTests {
    private static let largeValue: String = String(repeating: "v", count: 1 << 20)

    @Test("Followers and silent connections leave room for probes, other requests and the operator")
    func connections() async throws {
        var limits = ClientLimits()
        limits.streams = 8
        try await ServedNode.run(limits: limits) { node in
            var followers: [RawClient] = []
            for number in 0..<12 {
                followers.append(try RawClient(node.clients))
                #expect(try await followers[number].ask("GET /state/k?follow").status == (number < 8 ? 200 : 503))
            }
            var silent: [RawClient] = []
            for address in [node.clients, node.monitoring] {
                for _ in 0..<20 { silent.append(try RawClient(address)) }
                for client in silent.suffix(10) { try await client.send("GET /li") }
                #expect(try await RawClient(address).ask("GET /live").status == 200)
            }
            #expect(try await node.ask("PUT /store/k", body: "v").status == 200)
            var client = try ControlClient(folder: node.folder)
            #expect(try client.request("GET", "/store/k").status == 200)
            #expect(try await silent[0].rest() == "")
            #expect(node.logCount(of: "limit of 8 streamed") == 1 && node.logCount(of: "connections is reached") == 2)
            followers.removeFirst()
            try await RawClient.poll { try await node.ask("GET /state/k?follow").status == 200 }
            withExtendedLifetime((followers, silent)) {}
        }
    }

    @Test("A slow head, a slow body and a silent connection are cut off, but a quiet follower is not")
    func time() async throws {
        var limits = ClientLimits()
        (limits.headTime, limits.stallTime) = (.seconds(1), .seconds(1))
        try await ServedNode.run(limits: limits) { node in
            var follower = try RawClient(node.clients)
            // On a busy machine, this test itself can be too slow.
            while try await follower.ask("GET /state/k?follow").status != 200 { follower = try RawClient(node.clients) }
            let (head, body) = (try RawClient(node.monitoring), try RawClient(node.clients))
            try await head.send("GET /live HTTP/1.1\r\nHost: localhost\r\nSlow: ")
            try await body.send(RawClient.request("PUT /store/k", ["Content-Length: 100000"]))
            // Progress extends neither limit.
            try await RawClient.poll {
                for client in [head, body] { try await client.send("x") }
                try await Task.sleep(for: .milliseconds(50))
                return node.logCount(of: "did not arrive in time") == 2
            }
            for client in [head, body] { #expect(try await client.response().status == 408) }
            #expect(try await RawClient(node.clients).rest() == "")
            try await node.mesh.set("k", "late")
            try await RawClient.poll { follower.available().contains("late") }
        }
    }

    @Test("A client that does not read its responses is disconnected")
    func unreadResponses() async throws {
        var limits = ClientLimits()
        (limits.headTime, limits.stallTime) = (.seconds(1), .seconds(1))
        try await ServedNode.run(limits: limits) { node in
            _ = try await node.mesh.propose(.put(key: "k", value: Bytes(Self.largeValue)))
            let client = try RawClient(node.clients)
            try await client.send(String(repeating: RawClient.request("GET /store/k"), count: 100))
            try await RawClient.poll { node.logCount(of: "did not read its response") == 1 }
            #expect(try await client.rest().utf8.count < 100 << 20)
        }
    }

    @Test("While clients hold all memory, only their large requests and responses are refused")
    func memory() async throws {
        var limits = ClientLimits()
        limits.bytes = 2 << 20
        try await ServedNode.run(limits: limits) { node in
            #expect(try await node.ask("PUT /store/large", body: Self.largeValue).status == 200)
            func startUpload() async throws -> RawClient {
                let client = try RawClient(node.clients)
                try await client.send(RawClient.request("PUT /store/k", ["Content-Length: 8000000"]))
                try await client.send(Self.largeValue + String(repeating: "v", count: 100_000))
                try await Task.sleep(for: .milliseconds(50))
                return client
            }
            var holder = try await startUpload()
            try await RawClient.poll {
                // If a read overtakes the upload, the upload is the one that is refused.
                if !holder.available().isEmpty { holder = try await startUpload() }
                return try await node.ask("GET /store/large").status == 503
            }
            #expect(try await node.ask("PUT /store/small", body: "v").status == 200)
            var client = try ControlClient(folder: node.folder)
            #expect(try client.request("GET", "/store/large").status == 200)
            try await holder.send(Self.largeValue)
            let refused = try await holder.response()
            #expect(refused.status == 503 && refused.fields["retry-after"] == "1", "\(refused)")
            #expect(try await node.ask("GET /store/large").status == 200)
            #expect(try await node.ask("GET /store/k").status == 404)
            #expect(node.logCount(of: "limit of 2 MiB") >= 1)
        }
    }
}
