import MeshCore
import MeshSignalling
import Testing

/// A seeded stream of numbers.
struct SeededNumbers: RandomNumberGenerator {
    let seed: UInt64
    var index: UInt64 = 0

    mutating func next() -> UInt64 {
        index += 1
        return Random.further(seed &* 0x9e37_79b9_7f4a_7c15, index)
    }

    mutating func below(_ bound: Int) -> Int { Int.random(in: 0..<bound, using: &self) }

    mutating func one<Element>(of elements: [Element]) -> Element { elements[below(elements.count)] }
}

@Suite("The WebSocket codec")
struct WebSocketCodecTests {
    /// Encodes a client's frame independently of the codec.
    private func frame(_ first: UInt8, _ payload: some Collection<UInt8>) -> [UInt8] {
        let (count, mask): (Int, [UInt8]) = (payload.count, [0x37, 0xfa, 0x21, 0x3d])
        let digits = (0..<8).reversed().map { UInt8(truncatingIfNeeded: count >> (8 * $0)) }
        let length: [UInt8] =
            count < 126 ? [0x80 | UInt8(count)] : count < 65_536 ? [0xfe] + digits[6...] : [0xff] + digits
        return [first] + length + mask + payload.enumerated().map { $1 ^ mask[$0 & 3] }
    }

    /// Feeds a server its input in random pieces, or at once.
    private func run(_ input: [UInt8], seed: UInt64?) -> (events: [WebSocketCodec.Event], output: [UInt8]) {
        var (codec, numbers) = (WebSocketCodec(.server, messageLimit: 1_000), SeededNumbers(seed: seed ?? 0))
        var (rest, events) = (input[...], [WebSocketCodec.Event]())
        while !rest.isEmpty {
            let count = seed == nil ? rest.count : numbers.one(of: [1, 1, 2, 7, 100])
            events += codec.receive(rest.prefix(count))
            rest = rest.dropFirst(count)
        }
        return (events, codec.takeOutput())
    }

    /// Valid frames, with fragments that split characters and pings between them, and the events that they must give.
    private func conversation(_ numbers: inout SeededNumbers) -> (input: [UInt8], events: [WebSocketCodec.Event]) {
        var (input, events) = ([UInt8](), [WebSocketCodec.Event]())
        for _ in 0..<1 + numbers.below(4) {
            let length = numbers.one(of: [0, 1, 30, 125, 126, 240])
            let text = Array((0..<length).map { _ in numbers.one(of: ["a", "a", "é", "€", "😀"]) }.joined().utf8)
            var (rest, opcode): (ArraySlice<UInt8>, UInt8) = (text[...], 1)
            while numbers.below(3) == 0 {
                let count = numbers.below(rest.count + 1)
                input += frame(opcode, rest.prefix(count))
                (rest, opcode) = (rest.dropFirst(count), 0)
                guard numbers.below(2) == 0 else { continue }
                input += frame(0x89, [1, 2])
                events.append(.heartbeat)
            }
            input += frame(0x80 | opcode, rest)
            events.append(.text(Bytes(text)))
        }
        return (input, events)
    }

    @Test("The examples of RFC 6455, section 5.7, decode and encode")
    func examples() {
        #expect(
            run([0x81, 0x85, 0x37, 0xfa, 0x21, 0x3d, 0x7f, 0x9f, 0x4d, 0x51, 0x58], seed: nil).events == [
                .text("Hello")
            ])
        #expect(run(frame(0x89, "Hello".utf8), seed: nil).output == [0x8a, 0x05] + "Hello".utf8)
        var client = WebSocketCodec(.client(.open), messageLimit: 100)
        #expect(client.receive([0x01, 0x03, 0x48, 0x65, 0x6c, 0x80, 0x02, 0x6c, 0x6f]) == [.text("Hello")])
    }

    @Test("Valid frames give their messages, however they are split")
    func valid() {
        for seed in seeds(200) {
            var numbers = SeededNumbers(seed: seed)
            let (input, events) = conversation(&numbers)
            #expect(run(input, seed: seed).events == events, "seed \(seed)")
        }
    }

    @Test("Damaged frames give the same result however they are split, with nothing after the close")
    func damaged() {
        var codes: Set<UInt16> = []
        for seed in seeds(500) {
            var numbers = SeededNumbers(seed: seed)
            var input = conversation(&numbers).input
            for _ in 0..<1 + numbers.below(3) {
                let index = numbers.below(numbers.one(of: [4, input.count]))
                input[index] ^= 1 << UInt8(numbers.below(8))
            }
            let (whole, split) = (run(input, seed: nil), run(input, seed: seed))
            #expect(whole.events == split.events && whole.output == split.output, "seed \(seed)")
            // What the server wrote must be valid for a client, and end with the same close.
            var client = WebSocketCodec(.client(.open), messageLimit: 1_000)
            let answers = client.receive(whole.output[...]).filter { $0 != .heartbeat }
            for (index, event) in whole.events.enumerated() {
                guard case .closed(let code, _) = event else { continue }
                codes.insert(code)
                #expect(index == whole.events.count - 1 && answers == [event], "seed \(seed)")
            }
        }
        #expect(codes.isSuperset(of: [1002, 1007, 1009]))
    }

    @Test("A client's frames of every length form reach a server", arguments: [0, 125, 126, 65_535, 65_536])
    func lengths(count: Int) {
        let text = Bytes([UInt8](repeating: 120, count: count))
        var (client, server) = (
            WebSocketCodec(.client(.open), messageLimit: 0), WebSocketCodec(.server, messageLimit: count)
        )
        client.send(text: text)
        #expect(server.receive(client.takeOutput()[...]) == [.text(text)])
    }

    @Test("A message over the limit is refused from its header, also in fragments")
    func limit() {
        let huge: [UInt8] = [0x81, 0xff] + [UInt8](repeating: 0xff, count: 8)
        let half = [UInt8](repeating: 120, count: 600)
        for input in [huge, frame(0x01, half) + frame(0x80, half).prefix(4)] {
            #expect(run(input, seed: nil).events == [.closed(code: 1009, reason: "a message has at most 1000 bytes")])
        }
    }

    @Test("A long reason is cut between characters")
    func reason() {
        var (server, client) = (
            WebSocketCodec(.server, messageLimit: 0), WebSocketCodec(.client(.open), messageLimit: 0)
        )
        server.close(code: 1008, reason: Bytes(String(repeating: "é", count: 100)))
        #expect(
            client.receive(server.takeOutput()[...]) == [
                .closed(code: 1008, reason: Bytes(String(repeating: "é", count: 61)))
            ])
    }
}
