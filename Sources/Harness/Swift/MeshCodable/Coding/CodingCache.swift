import CPresentRun
import MeshCore

/// The results of a thread's recent encodings and decodings.
///
/// A simulation encodes a message for its digest, its size and each receiver, and the runs of a campaign send the same
/// messages again and again. `Codable` takes microseconds each time, several times as long as the rest of an event.
///
/// Only `mesh fuzz` turns it on, and not for the runs that it repeats. Those therefore expose a conformance whose
/// result depends on anything but the value.
final class CodingCache {
    final class Encoding {
        let key: Bytes
        let tree: CodedTree
        let bytes: Bytes

        init(key: Bytes, tree: CodedTree) {
            var writer = WireWriter()
            tree.list(0, into: &writer)
            (self.key, self.tree, bytes) = (key, tree, Bytes(writer.take()))
        }
    }

    private struct Decoding {
        /// The bytes that the reader had left.
        let input: Bytes
        let consumedCount: Int
        let value: Any
    }

    /// The entries of one type, by the hashes of their keys or inputs.
    private final class Table {
        let shape: ValueShape
        var encodings: [UInt64: Encoding] = [:]
        var decodings: [UInt64: Decoding] = [:]

        init(_ type: Any.Type) { shape = ValueShape(type) }
    }

    private var tables: [ObjectIdentifier: Table] = [:]
    private var byteCount = 0

    /// The approximate memory per thread at which all entries are dropped; it holds about 10,000 small messages.
    private static var byteLimit: Int { 16 << 20 }
    /// The longest input that is looked up, because each lookup hashes all the values that a reader has left.
    private static var inputLimit: Int { 4_096 }

    /// The cache of the calling thread; `nil` unless its present run may use one.
    static var current: CodingCache? {
        guard is_coding_cached() else { return nil }
        if let cache = unsafe coding_cache() { return unsafe Unmanaged.fromOpaque(cache).takeUnretainedValue() }
        let cache = CodingCache()
        unsafe set_coding_cache(Unmanaged.passRetained(cache).toOpaque()) {
            unsafe Unmanaged<CodingCache>.fromOpaque($0).release()
        }
        return cache
    }

    /// Returns the encoding of a value; `nil` if the value holds a reference, and so may change.
    func encoding<Value: Encodable>(of value: Value) throws -> Encoding? {
        let table = table(of: Value.self)
        guard let key = table.shape.key(of: value).map({ Bytes($0.writer.bytes) }) else { return nil }
        let hash = Self.hash(key)
        if let known = table.encodings[hash], known.key == key { return known }
        let encoding = Encoding(key: key, tree: try ValueEncoder.encode(value))
        table.encodings[hash] = encoding
        count(key.count + 2 * encoding.bytes.count + encoding.tree.nodes.capacity * MemoryLayout<CodedTree.Node>.stride)
        return encoding
    }

    /// Reads a value with `decode`, unless the result is known.
    func decode<Value>(
        from reader: inout WireReader, with decode: (inout WireReader) throws(WireError) -> Value
    ) throws(WireError) -> Value {
        guard reader.remaining <= Self.inputLimit else { return try decode(&reader) }
        var rest = reader
        let input = rest.rest()
        let (table, hash) = (table(of: Value.self), Self.hash(input))
        if let known = table.decodings[hash], known.input == input, let value = known.value as? Value {
            reader = WireReader(input.part(known.consumedCount..<input.count))
            return value
        }
        let value = try decode(&reader)
        // Each receiver needs its own objects, and its own order of a set, which reveals a dependence on that order.
        guard let contents = table.shape.key(of: value), !contents.isUnordered else { return value }
        let key = Bytes(contents.writer.bytes)
        // A field that is not encoded may get a random default. Then no sender had this value.
        guard table.encodings[Self.hash(key)]?.key == key else { return value }
        let consumedCount = input.count - reader.remaining
        table.decodings[hash] = Decoding(input: Bytes(input.storage), consumedCount: consumedCount, value: value)
        count(2 * input.count + key.count + MemoryLayout<Value>.size)
        return value
    }

    private func table(of type: Any.Type) -> Table {
        if let known = tables[ObjectIdentifier(type)] { return known }
        let table = Table(type)
        tables[ObjectIdentifier(type)] = table
        return table
    }

    /// Counts the bytes of a new entry, and about 256 for its allocations.
    private func count(_ bytes: Int) {
        byteCount += bytes + 256
        guard byteCount > Self.byteLimit else { return }
        byteCount = 0
        for table in tables.values { (table.encodings, table.decodings) = ([:], [:]) }
    }

    private static func hash(_ bytes: Bytes) -> UInt64 {
        var digest = Digest()
        digest.mix(bytes)
        return digest.value
    }
}
