import MeshControl
import MeshCore
import MeshHTTP
import MeshRuntime
import Testing

@Suite("Generated and damaged HTTP requests")
struct RequestFuzzTests {
    /// The choices of one round, which depend only on its seed.
    private struct Generator {
        let random: Random
        var count: UInt64 = 0

        mutating func below(_ limit: Int) -> Int {
            count += 1
            return Int(random.bits(Random.Purpose(0x7f42), count) % UInt64(limit))
        }

        mutating func pick(_ texts: String...) -> [UInt8] { Array(texts[below(texts.count)].utf8) }

        /// A valid request, with a body that looks like framing.
        mutating func request() -> (bytes: [UInt8], body: [UInt8]) {
            let body = (0..<below(6)).flatMap { _ in pick("\r\n", "0\r\n\r\n", "GET / HTTP/1.1\r\n", "abc", "\n") }
            var bytes = pick("", "\r\n") + pick("PUT /state/k", "PUT http://localhost/state/%6b?life=99999")
            bytes += pick(" HTTP/1.1\r\n", " HTTP/1.1\n") + pick("Host: localhost\r\n", "hOST:\t[::1]:80 \r\n")
            guard below(2) == 0 else { return (bytes + "Content-Length: \(body.count)\r\n\r\n".utf8 + body, body) }
            bytes += pick("Transfer-Encoding: chunked\r\n\r\n", "transfer-encoding: ,CHUNKED\r\n\r\n")
            var rest = body[...]
            while !rest.isEmpty {
                let size = 1 + below(rest.count)
                bytes += pick("", "00") + String(size, radix: 16, uppercase: below(2) == 0).utf8
                bytes += pick("\r\n", ";a=b\r\n", " ;a\r\n") + rest.prefix(size) + "\r\n".utf8
                rest.removeFirst(size)
            }
            return (bytes + pick("0\r\n\r\n", "0;last\r\nA: b\r\n\r\n"), body)
        }

        mutating func damage(_ bytes: inout [UInt8]) {
            for _ in 0...below(3) {
                let start = below(bytes.count + 1)
                let noise = pick(
                    "", "\r", "\n", " ", ":", "%", "[", "]", "?", "&", "=", "\0", "ffffffffffffffffff", "\r\n\r\n",
                    "Content-Length: 4\r\n", "Origin: http://\r\n", "Authorization: Bearer\r\n",
                    "Expect: 100-continue\r\n")
                let replacement = below(4) == 0 ? [UInt8(below(256))] : noise
                bytes.replaceSubrange(start..<min(bytes.count, start + below(3)), with: replacement)
            }
        }
    }

    /// The bodies of the requests in some bytes, and the error that ends them.
    private func parse(_ bytes: [UInt8], readSize: () -> Int) -> (bodies: [[UInt8]], error: RequestError?) {
        var (rest, input) = (bytes[...], ArraySlice<UInt8>())
        var (bodies, body): ([[UInt8]], [UInt8]) = ([], [])
        var reader: BodyReader?
        do throws(RequestError) {
            while true {
                if reader == nil, let head = try RequestHead.parse(input, limits: .init(head: 200, body: 100)) {
                    _ = try head.host()
                    reader = try BodyReader(length: BodyReader.length(of: head), limit: 100)
                    input = input[head.bodyStart...]
                }
                try reader?.read(from: &input) { body += $0 }
                if reader?.isComplete == true {
                    bodies.append(body)
                    (body, reader) = ([], nil)
                    continue
                }
                guard !rest.isEmpty else { return (bodies, nil) }
                let part = rest.prefix(readSize())
                input += part
                rest.removeFirst(part.count)
            }
        } catch {
            return (bodies, error)
        }
    }

    @Test("Valid requests yield their bodies, and no input parses differently when it is split into reads")
    func splitting() {
        var errorCount = 0
        for seed in 0..<400 as Range<UInt64> {
            var generator = Generator(random: Random(seed: seed))
            let requests = (0..<3).map { _ in generator.request() }
            var bytes = requests.flatMap(\.bytes)
            let valid = parse(bytes) { 1 + generator.below(40) }
            #expect(valid.bodies == requests.map(\.body) && valid.error == nil, "seed \(seed)")
            generator.damage(&bytes)
            let (whole, split) = (parse(bytes) { .max }, parse(bytes) { 1 + generator.below(40) })
            #expect(whole.bodies == split.bodies && whole.error == split.error, "seed \(seed)")
            if whole.error != nil { errorCount += 1 }
        }
        #expect((100..<390).contains(errorCount), "the damage must be neither harmless nor always fatal")
    }

    @Test("A server answers damaged requests with well-formed responses, and keeps running")
    func server() async throws {
        var policy = AccessPolicy()
        policy.allowedOrigins = ["http://app.example"]
        try await ServedNode.run(policy: policy) { node in
            for seed in 0..<150 as Range<UInt64> {
                var generator = Generator(random: Random(seed: seed))
                let first = generator.request()
                var bytes = generator.request().bytes + generator.request().bytes
                generator.damage(&bytes)
                let client = try RawClient(node.clients)
                var rest = (first.bytes + RawClient.request("GET /state/k").utf8 + bytes)[...]
                while !rest.isEmpty {
                    let part = rest.prefix(1 + generator.below(60))
                    try await client.send(Array(part))
                    rest.removeFirst(part.count)
                }
                client.finish()
                #expect(try await client.response().status == 200, "seed \(seed)")
                #expect(try await Array(client.response().body.utf8) == first.body, "seed \(seed)")
                while case let status = try await client.response().status, status != 0 {
                    #expect([100, 200, 501].contains(status) || (400..<500).contains(status), "seed \(seed)")
                }
                #expect(try await client.rest() == "", "seed \(seed)")
            }
        }
    }
}
