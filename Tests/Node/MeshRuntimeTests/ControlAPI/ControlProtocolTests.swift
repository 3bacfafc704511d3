import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("The control API follows RFC 9112, and ignores no part of a request")
struct ControlProtocolTests {
    @Test("A request with a parameter, header or body that its route does not take changes nothing")
    func strictRoutes() async throws {
        try await ServedNode.run { node in
            let client = try RawClient(node.clients)
            #expect(try await client.ask("PUT /store/k", body: "first").status == 200)
            let refusals: [(line: String, fields: [String], hint: String)] = [
                ("PUT /store/k?expect=x", [], "?expected="), ("PUT /store/k?expected", [], "needs a value"),
                ("PUT /store/k?expected=first&expected=x", [], "repeated"),
                ("PUT /store/k?expected=first&absent", [], "cannot be combined"),
                ("PUT /store/k?absent=false", [], "takes no value"), ("PUT /store/k?=x", [], "no parameter"),
                ("PUT /store/k?life=5", [], "no parameter"), ("PUT /state/k?ttl=5", [], "life="),
                ("PUT /state/k?life=0", [], "a number from 1"), ("POST /store/k", [], "missing"),
                ("POST /store/k?expected-length=7", [], "a number from 0 to 6"),
                ("DELETE /store/k?expected=x", [], "no parameters"), ("DELETE /store/k", [], "takes no body"),
                ("POST /leave", [], "takes no body"), ("PUT /store/k", ["If-None-Match: *"], "If-None-Match"),
                ("PUT /store/k", ["Content-Range: bytes 0-5/9"], "Content-Range"),
            ]
            // One connection shows that the body of a refused request is skipped.
            for (line, fields, hint) in refusals {
                let response = try await client.ask(line, fields, body: "second")
                #expect(response.status == 400 && response.body.contains(hint), "\(line): \(response)")
            }
            #expect(try await client.ask("PUT /store/k", ["Content-Encoding: gzip"], body: "second").status == 415)
            #expect(try await client.ask("PUT /store/plain", ["Content-Encoding: Identity"], body: "x").status == 200)
            #expect(try await client.ask("GET /store/k").body == "first")
            #expect(try await client.ask("GET /state/k").status == 404)
            #expect(try await client.ask("PUT /store/new?absent=true", body: "x").status == 200)
        }
    }

    @Test("A wrong method gets Allow, and the response to HEAD never has a body")
    func methods() async throws {
        try await ServedNode.run { node in
            let client = try RawClient(node.clients)
            let refused = try await client.ask("PATCH /state/k")
            #expect(refused.status == 405 && refused.fields["allow"] == "DELETE, GET, HEAD, OPTIONS, PUT")
            #expect(try await client.ask("OPTIONS /live").fields["allow"] == "GET, HEAD, OPTIONS")
            #expect(try await client.ask("OPTIONS *").status == 200)
            #expect(try await client.ask("HEAD /nothing").status == 404)
            #expect(try await client.ask("HEAD /state/k?follow").status == 200)
            #expect(try await client.ask("GET HTTP://localhost:1/live", ["Host: ignored.example"]).status == 200)
            let readOnly = try await RawClient(node.monitoring).ask("GET /store/k")
            #expect(readOnly.status == 405 && readOnly.fields["allow"] == "")
        }
    }

    @Test("Pipelined requests take effect in order, also after the client has finished sending")
    func pipelining() async throws {
        try await ServedNode.run { node in
            let client = try RawClient(node.clients)
            let pairs = (0..<40).map {
                RawClient.request("PUT /store/k", body: "v\($0)") + RawClient.request("GET /store/k")
                    + RawClient.request("GET /nothing")
            }
            try await client.send(pairs.joined())
            client.finish()
            for number in 0..<40 {
                #expect(try await client.response().status == 200)
                #expect(try await client.response().body == "v\(number)")
                #expect(try await client.response().status == 404)
            }
            #expect(try await client.rest() == "")
        }
    }

    @Test("A chunked body may have extensions and trailers, and follow 100 Continue")
    func chunks() async throws {
        try await ServedNode.run { node in
            let client = try RawClient(node.clients)
            #expect(
                try await client.ask("PUT /store/k", ["Transfer-Encoding: Chunked", "Expect: 100-continue"]).status
                    == 100)
            for byte in "3;a=\"b\"\r\nabc\r\n00A\r\n0123456789\r\n0\r\nSum: 1\r\n\r\n".utf8 {
                try await client.send([byte])
            }
            #expect(try await client.response().status == 200)
            #expect(try await client.ask("GET /store/k").body == "abc0123456789")
        }
    }

    @Test("After a request whose end is uncertain, the connection closes and nothing else is carried out")
    func framing() async throws {
        let chunked = "Host: localhost\r\nTransfer-Encoding: chunked\r\n"
        let cases: [(text: String, status: Int)] = [
            ("1.1\r\n\r\n", 400), ("1.1\r\nHost: localhost\r\nHost: localhost\r\n\r\n", 400),
            ("1.1\r\nHost: a@localhost\r\n\r\n", 400), ("1.1\r\nHost: localhost:x\r\n\r\n", 400),
            ("1.1\r\n\(chunked)Content-Length: 5\r\n\r\n0\r\n\r\n", 400), ("1.0\r\n\(chunked)\r\n0\r\n\r\n", 400),
            ("1.1\r\n\(chunked)Transfer-Encoding: gzip\r\n\r\n0\r\n\r\n", 400),
            ("1.1\r\nTransfer-Encoding: gzip\r\n\(chunked)\r\n0\r\n\r\n", 501),
            ("1.1\r\n\(chunked)\r\n1\nx\r\n0\r\n\r\n", 400), ("1.1\r\n\(chunked)\r\n1\r\nxy\r\n0\r\n\r\n", 400),
            ("1.1\r\n\(chunked)\r\n0x1\r\nx\r\n0\r\n\r\n", 400), ("1.1\r\n\(chunked)\r\n0\r\nno colon\r\n\r\n", 400),
            ("1.1\r\n\(chunked)\r\n10000000000000001\r\nx\r\n0\r\n\r\n", 413),
            ("1.1\r\nHost: localhost\r\nContent-Length: 8388609\r\nExpect: 100-continue\r\n\r\n", 413),
        ]
        try await ServedNode.run { node in
            for (text, status) in cases {
                let client = try RawClient(node.clients)
                try await client.send("PUT /store/k HTTP/" + text + RawClient.request("PUT /store/k", body: "x"))
                let response = try await client.response()
                #expect(response.status == status && response.fields["connection"] == "close", "\(text): \(response)")
                #expect(try await client.rest() == "")
            }
            #expect(try await node.ask("GET /store/k").status == 404)
        }
    }

    @Test("An HTTP/1.0 connection stays open only on request, says so, and gets no interim response")
    func version10() async throws {
        try await ServedNode.run { node in
            let client = try RawClient(node.clients)
            try await client.send("GET /live HTTP/1.0\r\nConnection: keep-alive\r\n\r\n")
            #expect(try await client.response().fields["connection"] == "keep-alive")
            try await client.send("PUT /store/k HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n")
            try await Task.sleep(for: .milliseconds(20))
            try await client.send("x")
            let response = try await client.response()
            #expect(response.status == 200 && response.fields["connection"] == "close")
            #expect(try await client.rest() == "")
            #expect(try await node.ask("GET /live", ["Expect: more"]).status == 417)
        }
    }
}
