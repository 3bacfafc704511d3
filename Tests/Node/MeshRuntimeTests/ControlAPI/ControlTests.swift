import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("The control interface")
struct ControlTests {
    @Test("A client that watches a key gets its current value after the response header")
    func follow() async throws {
        let folder = try TemporaryFolder()
        let id = NodeID(1)
        let network = InProcessNetwork()
        let node = Mesh(Mesh.Configuration(id: id, peers: [id])) { () throws(MeshError) in
            try InProcessTransport(network, id)
        }
        try await node.start()
        try await node.set("colour", "blue")
        let server = ControlServer(node, [try ControlListener(folder: folder.path)])
        // The value and the header come from two threads.
        for _ in 0..<50 {
            var client = try ControlClient(folder: folder.path, timeout: .seconds(5))
            var first: String?
            try client.streamLines("/state/colour?follow") { line in
                first = String(decoding: line, as: UTF8.self)
                return false
            }
            #expect(first == #"{"key":"colour","value":"blue"}"#)
        }
        server.stop()
        await node.stop()
    }

    @Test("Keys may have slashes, HEAD has no body, sync waits for everything, and metrics have latencies")
    func requests() async throws {
        let folder = try TemporaryFolder()
        let cluster = try await Cluster(2)
        let web = try ControlListener(address: Address("127.0.0.1:0"))
        let server = ControlServer(cluster.nodes[0], [try ControlListener(folder: folder.path), web], build: "b1")
        #expect(try await Self.request(folder.path, "PUT", "/store/a/b%2fc", Array("blue".utf8)).status == 200)
        #expect(try await Self.request(folder.path, "GET", "/store/a%2Fb/c").body == Array("blue".utf8))
        #expect(try await cluster.nodes[1].read("a/b/c") == "blue")
        _ = try await Self.request(folder.path, "PUT", "/state/x/y", Array("1".utf8))
        let synced = String(decoding: try await Self.request(folder.path, "POST", "/sync").body, as: UTF8.self)
        #expect(synced.contains(#""settled":true,"peer":"n2""#), "\(synced)")
        let metrics = String(decoding: try await Self.request(folder.path, "GET", "/metrics").body, as: UTF8.self)
        #expect(metrics.contains(#"mesh_operation_seconds_count{operation="write"} 1"#), "\(metrics)")
        #expect(metrics.contains(#"mesh_build_info{build="b1"} 1"#) && metrics.contains("\nmesh_memory_bytes "))
        #expect(
            String(decoding: try await Self.request(folder.path, "GET", "/status").body, as: UTF8.self).contains(
                #""build":"b1""#))

        let address = try #require(web.address)
        let socket = try #require(Sockets.connect(to: address))
        let words =
            "HEAD /status HTTP/1.1\r\nHost: localhost\r\n\r\n"
            + "GET http://localhost/live HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
        let answers = try await Self.say(words, to: socket) { _ in false }.components(separatedBy: "\r\n\r\n")
        #expect(answers.count == 3 && answers[1].hasPrefix("HTTP/1.1 200 OK"), "\(answers)")
        server.stop()
        await cluster.stop()
    }

    /// Makes a request on a thread of its own, because the server needs the thread pool to answer it.
    private static func request(
        _ folder: String, _ method: String, _ target: String, _ body: [UInt8] = []
    ) async throws -> (status: Int, body: [UInt8]) {
        try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread {
                let result = Result {
                    var client = try ControlClient(folder: folder, timeout: .seconds(120))
                    let response = try client.request(method, target, body)
                    return (status: response.status, body: response.body)
                }
                continuation.resume(with: result)
            }
        }
    }

    /// Sends text, and returns what the server says until it ends the connection or `isEnough`.
    private static func say(_ text: String, to socket: Int32, until isEnough: (String) -> Bool) async throws -> String {
        let words = Array(text.utf8)
        var (place, heard) = (0, [UInt8]())
        for _ in 0..<1_000 where Sockets.write(words, from: &place, to: socket) == .open {
            let stream = Sockets.read(socket, into: &heard)
            guard stream == .open, !isEnough(String(decoding: heard, as: UTF8.self)) else { break }
            try await Task.sleep(for: .milliseconds(5))
        }
        return String(decoding: heard, as: UTF8.self)
    }

    @Test("A client that expects 100-continue is told to send its body")
    func continuing() async throws {
        let cluster = try await Cluster(1)
        let web = try ControlListener(address: Address("127.0.0.1:0"), mayWrite: true)
        let server = ControlServer(cluster.nodes[0], [web])
        let address = try #require(web.address)
        let socket = try #require(Sockets.connect(to: address))
        let head = "PUT /store/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\n"
        let word = try await Self.say(head, to: socket) { $0.hasSuffix("\r\n\r\n") }
        #expect(word == "HTTP/1.1 100 Continue\r\n\r\n")
        #expect(try await Self.say("abc", to: socket) { $0.contains("done") }.hasPrefix("HTTP/1.1 200 OK"))
        #expect(try await cluster.nodes[0].read("k") == "abc")
        server.stop()
        await cluster.stop()
    }

    @Test("A filter of events may open another stream of them")
    func filters() async throws {
        let cluster = try await Cluster(1)
        let node = cluster.nodes[0]
        let events = node.events { _ in
            _ = node.events { _ in false }
            return true
        }
        _ = try await node.propose(.put(key: "a", value: "1"))
        var iterator = events.makeAsyncIterator()
        #expect(await iterator.next() != nil)
        await cluster.stop()
    }
}
