import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("The client of the control API says what became of a request")
struct ControlClientTests {
    private func reason(_ request: () throws -> Void) -> String {
        #expect(throws: ControlClient.Failure.self, performing: request)?.reason ?? ""
    }

    @Test("Without an answer, the outcome of a write is unknown only if all of it was sent")
    func frozenNode() throws {
        let folder = try TemporaryFolder()
        // Like a frozen node, a listener without a server lets clients connect.
        _ = try ControlListener(folder: folder.path)
        func reason(_ method: String, bodyLength: Int = 0) -> String {
            self.reason {
                var client = try ControlClient(folder: folder.path, timeout: .milliseconds(20))
                _ = try client.request(method, "/store/k", [UInt8](repeating: 1, count: bodyLength))
            }
        }
        for method in ["PUT", "POST", "PATCH", "DELETE"] { #expect(reason(method).contains("the outcome is unknown")) }
        #expect(reason("GET").hasSuffix("did not answer within 20ms"))
        #expect(reason("PUT", bodyLength: 8 << 20).hasSuffix("had no effect"))
    }

    @Test("A swap works with an expected value that does not fit in a head")
    func largeSwap() async throws {
        try await ServedNode.run { node in
            // Each of these bytes takes three in a query.
            let old = [UInt8](repeating: UInt8(ascii: " "), count: 400_000)
            var client = try ControlClient(folder: node.folder)
            #expect(try client.request("PUT", "/store/k", old).status == 200)
            #expect(try client.swap("k", from: old + [32], to: [1]).status == 409)
            #expect(try client.swap("k", from: old, to: [2]).status == 200)
            #expect(try client.swap("k", from: [2], to: [3]).status == 200)
            #expect(try client.request("GET", "/store/k").body == [3])
            #expect(
                try client.request("PUT", "/store/k?expected=" + String(repeating: "x", count: 2 << 20)).status == 431)
        }
    }

    @Test("A refused stream is an error, not a line")
    func refusedStream() async throws {
        try await ServedNode.run { node in
            let text = reason {
                var client = try ControlClient(folder: node.folder)
                try client.streamLines("/state/k?folow") { _ in true }
            }
            #expect(text.contains("no parameter \"folow\""))
        }
    }
}
