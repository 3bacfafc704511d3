import MeshControl
import MeshCore
import MeshHTTP
import MeshRuntime
import Testing

@Suite("The TCP addresses refuse foreign pages and strangers")
struct ControlGuardTests {
    private func status(_ line: String, _ fields: [String], at address: Address) async throws -> Int {
        try await RawClient(address).ask(line, fields).status
    }

    @Test("Both addresses accept only IP addresses, localhost and listed names as the host")
    func hosts() async throws {
        var policy = AccessPolicy()
        policy.allowedHosts = ["mesh.example", "*.svc.example"]
        policy.ownHosts = ["own.example"]
        let allowed = ["localhost", "LocalHost.:80", "10.1.2.3:8080", "[::1]:1", "mesh.example", "a.svc.example"]
        let foreign = [
            "page.example", "localhost.page.example", "127.0.0.1.page.example", "amesh.example", "asvc.example", "",
        ]
        try await ServedNode.run(policy: policy, isBeyondLoopback: true) { node in
            for address in [node.clients, node.monitoring] {
                for host in allowed + ["own.example"] + foreign {
                    let status = try await status("GET /live", ["Host: \(host)"], at: address)
                    #expect(status == (foreign.contains(host) ? 403 : 200), "\(host)")
                }
                #expect(try await status("GET http://page.example/status", [], at: address) == 403)
            }
            #expect(node.logCount(of: "allowed-hosts") == 2, "once for each address")
        }
    }

    @Test("Without a list, probes and scrapers may use any name, but only beyond loopback", arguments: [true, false])
    func serviceNames(isBeyondLoopback: Bool) async throws {
        try await ServedNode.run(isBeyondLoopback: isBeyondLoopback) { node throws in
            let host = ["Host: mesh-0.mesh.default.svc:8080"]
            for line in ["GET /live", "GET /metrics"] {
                #expect(try await status(line, host, at: node.monitoring) == (isBeyondLoopback ? 200 : 403))
            }
            #expect(try await status("GET /status", host, at: node.monitoring) == 403)
            #expect(try await status("GET /store/k", host, at: node.clients) == 403)
        }
    }

    @Test("The date of a response has the form that HTTP prescribes")
    func dates() {
        let expected: [(Int64, String)] = [
            (0, "Thu, 01 Jan 1970 00:00:00 GMT"), (784_111_777, "Sun, 06 Nov 1994 08:49:37 GMT"),
            (951_868_799, "Tue, 29 Feb 2000 23:59:59 GMT"), (4_107_542_400, "Mon, 01 Mar 2100 00:00:00 GMT"),
        ]
        for (seconds, text) in expected {
            var output: [UInt8] = []
            HTTPDate.append(seconds: seconds, to: &output)
            #expect(String(decoding: output, as: UTF8.self) == text)
        }
    }

    @Test("Only a listed origin may send requests, and it gets the headers of CORS")
    func origins() async throws {
        var policy = AccessPolicy()
        policy.allowedOrigins = ["https://app.example"]
        let foreign = [
            "Origin: https://page.example", "Origin: null", "Origin:", "Origin: http://app.example",
            "Origin: https://app.example:444", "Origin: https://app.example.page.example", "Origin: http://localhost:1",
            "Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site",
        ]
        try await ServedNode.run(policy: policy) { node in
            for field in foreign {
                for line in ["PUT /store/k", "OPTIONS /store/k", "GET /store/k"] {
                    let response = try await node.ask(line, [field])
                    #expect(response.status == 403 && response.fields["access-control-allow-origin"] == nil, "\(field)")
                }
                #expect(try await status("GET /status", [field], at: node.monitoring) == 403)
            }
            let app = ["Origin: https://app.example", "Sec-Fetch-Site: cross-site"]
            let preflight = try await node.ask("OPTIONS /store/k?absent", app)
            #expect(preflight.fields["access-control-allow-methods"]?.contains("PUT") == true)
            for (line, status) in [("GET /store/k", 404), ("PUT /store/k", 200), ("PUT /store/k?x", 400)] {
                let response = try await node.ask(line, app)
                #expect(response.status == status)
                #expect(response.fields["access-control-allow-origin"] == "https://app.example")
            }
            let read = try await node.ask("GET /store/k", app)
            #expect(read.fields["cache-control"] == "no-store" && read.fields["date"]?.hasSuffix(" GMT") == true)
            let typed = try await node.ask("GET /store/k", ["Sec-Fetch-Site: none"])
            #expect(typed.status == 200 && typed.fields["cross-origin-resource-policy"] == "same-origin")
            let link = ["Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: document"]
            #expect(try await node.ask("GET /metrics", link).status == 200)
            #expect(try await node.ask("GET /store/k", link).status == 403)
        }
    }

    @Test("A token is required for everything but probes, preflights and the socket")
    func tokens() async throws {
        var policy = AccessPolicy()
        policy.tokens = [Array("old-secret".utf8), Array("new-secret".utf8)]
        try await ServedNode.run(policy: policy) { node in
            for wrong in ["Bearer old-secre", "Bearer old-secret2", "Bearer OLD-SECRET", "Bearer", "Basic old-secret"] {
                let response = try await node.ask("PUT /store/k", ["Authorization: \(wrong)"], body: "x")
                #expect(response.status == 401 && response.fields["www-authenticate"]?.hasPrefix("Bearer ") == true)
            }
            for line in ["GET /status", "GET /metrics", "GET /nothing"] {
                #expect(try await status(line, [], at: node.monitoring) == 401)
            }
            for right in ["Bearer old-secret", "bearer  new-secret"] {
                #expect(try await node.ask("GET /store/k", ["Authorization: \(right)"]).status == 404)
            }
            for line in ["GET /live", "GET /health", "OPTIONS /store/k"] {
                #expect(try await node.ask(line).status == 200, "\(line)")
            }
            var client = try ControlClient(folder: node.folder)
            #expect(try client.request("GET", "/status").status == 200)
            #expect(node.logCount(of: "secret") == 0 && node.logCount(of: "refused a request") == 2)
        }
    }

    @Test("Settings are brought into the form that browsers send, or refused")
    func settings() {
        #expect(AccessPolicy.origin("HTTPS://App.Example:443/") == "https://app.example")
        #expect(AccessPolicy.origin("http://[::1]:3000") == "http://[::1]:3000")
        for text in ["null", "*", "app.example", "https://*.example", "https://app.example/page", "file:///"] {
            #expect(AccessPolicy.origin(text[...]) == nil, "\(text)")
        }
        #expect(
            ["Mesh.Example.", "*.svc", "*"].map { AccessPolicy.hostPattern($0) } == ["mesh.example", "*.svc", "*"])
        for text in ["*example", "a.*.example", "mesh:80", "http://mesh", ""] {
            #expect(AccessPolicy.hostPattern(text[...]) == nil, "\(text)")
        }
    }
}
