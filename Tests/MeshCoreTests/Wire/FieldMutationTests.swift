import MeshCore
import Testing

private struct Vote: NetworkMessage, FieldListable, WireCodable, Hashable {
    var view: UInt64 = 300
    var isFinal = false
    var hash: Bytes = "a"

    init(view: UInt64 = 300, isFinal: Bool = false, hash: Bytes = "a") {
        (self.view, self.isFinal, self.hash) = (view, isFinal, hash)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (view, isFinal, hash) = (try reader.field(), try reader.field(), try reader.field())
    }

    func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(view, isFinal, hash) }
}

private struct Undecodable: NetworkMessage, FieldListable {
    func list<Sink: FieldSink>(into sink: inout Sink) { sink.field(1 as UInt64) }
}

@Suite("Mutations of messages")
struct FieldMutationTests {
    private let randomBits = (0..<200).map { Random.further(1, $0) }

    @Test("Each mutation is a small change of one field, and every such change occurs")
    func fields() {
        let expected = [Vote(view: 299), Vote(view: 301), Vote(isFinal: true), Vote(hash: "`")]
        #expect(Set(randomBits.map(Vote().mutated)) == Set(expected))
    }

    @Test("Zero does not wrap around")
    func zero() {
        #expect(Set(randomBits.map { Vote(view: 0).mutated(by: $0)?.view }) == [0, 1])
    }

    @Test("A message without a decoder has no mutation")
    func undecodable() {
        #expect(Undecodable().mutated(by: 1) == nil)
    }
}
