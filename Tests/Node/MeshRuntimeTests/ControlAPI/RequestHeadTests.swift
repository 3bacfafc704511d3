import MeshHTTP
import Testing

@Suite("The HTTP request parser")
struct RequestHeadTests {
    private static let limits = RequestHead.Limits(head: 128, body: 1_000)

    /// Parses from the middle of a buffer, as a server does after an earlier request.
    private func parse(_ text: String) throws(RequestError) -> RequestHead? {
        try RequestHead.parse(Array(("..." + text).utf8)[3...], limits: Self.limits)
    }

    private func status(_ text: String) -> Int? {
        do { return try parse(text).map { _ in 200 } } catch { return error.status }
    }

    private func status(fields: String) -> Int? { status("PUT /k HTTP/1.1\r\n\(fields)\r\n\r\n") }

    @Test("A head is incomplete until its last byte, and ends where the body starts")
    func parts() throws {
        let text =
            "PUT /a%2Fb?c HTTP/1.1\r\nHOST:\t mesh:1 \r\nEmpty:\r\ncontent-length: 3\r\nExpect: 100-Continue\r\n\r\n"
        for count in 0..<text.utf8.count {
            #expect(status(String(decoding: text.utf8.prefix(count), as: UTF8.self)) == nil)
        }
        let head = try #require(try parse(text + "abcGET"))
        #expect(head.method == "PUT" && head.target.elementsEqual("/a%2Fb?c".utf8))
        #expect(head.bodyStart == 3 + text.utf8.count && head.bodyLength == 3)
        #expect(head.expectsContinue && !head.hasTransferEncoding)
        #expect(head.field("host") == "mesh:1" && head.field("empty") == "" && head.field("origin") == nil)
    }

    @Test(
        "Bare line feeds, leading empty lines, extra spaces and a literal % are tolerated",
        arguments: [
            "GET / HTTP/1.1\n\n", "\r\n\r\nGET / HTTP/1.0\r\n\r\n", "GET  /é  HTTP/1.1\r\n\r\n",
            "GET /100%?a=%4 HTTP/1.1\r\n\r\n",
        ])
    func tolerated(_ text: String) { #expect(status(text) == 200) }

    @Test(
        "A malformed request line gets 400",
        arguments: [
            "GET /", "GET / HTTP/2.0", "GET / HTTP/1.", "GET / HTTP/1.x", "GET / HTTP/1.11", "GET / x HTTP/1.1",
            "G(T / HTTP/1.1", "GET /\ra HTTP/1.1", " ",
        ])
    func requestLines(_ line: String) { #expect(status(line + "\r\n\r\n") == 400) }

    @Test(
        "A malformed header gets 400",
        arguments: [
            "Content-Length : 3", "Content-Length\t: 3", "A: b\r\n c: d", "no colon", ": a", "A: b\rc", "A: \0",
            "Content-Length: 3\r\nContent-Length: 4", "Content-Length: +3", "Content-Length: -0", "Content-Length:",
            "Content-Length: 3, 4",
        ])
    func fields(_ fields: String) { #expect(status(fields: fields) == 400) }

    @Test("Equal lengths may repeat, and a length over the limit gets 413")
    func lengths() {
        #expect(status(fields: "Content-Length: 1000\r\nContent-Length: 01000") == 200)
        #expect(status(fields: "Content-Length: 1001") == 413)
        #expect(status(fields: "Content-Length: 99999999999999999999999") == 413)
    }

    @Test("A head over the limit gets 431, whether or not it is complete")
    func headLimit() {
        let padding = String(repeating: "a", count: Self.limits.head - 24)
        #expect(status(fields: "A: " + padding) == 200)
        #expect(status(fields: "A: a" + padding) == 431)
        #expect(status(String(repeating: "a", count: Self.limits.head + 1)) == 431)
        #expect(status(String(repeating: "\r\n", count: Self.limits.head)) == 431)
    }

    @Test(
        "Connection is a list in which close wins",
        arguments: [
            ("1.1", "TE", true), ("1.1", "TE, Close", false), ("1.1", "closed", true), ("1.0", "TE", false),
            ("1.0", ",keep-alive ,TE", true), ("1.1", "close\r\nConnection: keep-alive", false),
        ])
    func connection(_ version: String, _ options: String, _ keepsAlive: Bool) throws {
        #expect(try parse("GET / HTTP/\(version)\r\nConnection: \(options)\r\n\r\n")?.keepsAlive == keepsAlive)
    }

    @Test("The form of the target and the transfer coding are left to the server")
    func policy() throws {
        let proxied = try #require(try parse("PUT http://mesh/a?b HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"))
        #expect(proxied.pathAndQuery == Array("/a?b".utf8)[...] && proxied.hasTransferEncoding)
        #expect(try #require(try parse("OPTIONS * HTTP/1.1\r\n\r\n")).pathAndQuery == nil)
    }

    @Test("Every byte survives percent-encoding, and only two hexadecimal digits form an escape")
    func escapes() {
        let bytes = Array(UInt8.min...UInt8.max)
        #expect(PercentEncoding.decoded(Array(PercentEncoding.encoded(bytes[...]).utf8)[...]) == bytes)
        #expect(PercentEncoding.decoded(Array("%+1%-0%4A%4".utf8)[...]) == Array("%+1%-0J%4".utf8))
    }
}
