extension Channel {
    /// A stored state that has the views of forgotten batches, but not the batches.
    ///
    /// Builds that kept no proofs wrote it. It opens whole, and the later state builds on it. Nothing proves it, so
    /// no peer gets it.
    ///
    /// The bytes are one image. Or they are a zero, a table with hash, size and signatures of several, and these.
    public struct Inheritance: Hashable, Listed, WireCodable {
        let state: Bytes
        /// The batches in it that stood on the disk before.
        var dropped: [Forgotten]
        /// The last operation of each author.
        let ends: [Reference]

        public func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(state, dropped, ends) }

        public init(from reader: inout WireReader) throws(WireError) {
            self.state = try reader.bytes(limit: Int(Int32.max))
            self.dropped = try reader.list(limit: Int(Int32.max))
            self.ends = try reader.list(limit: Int(Int32.max))
        }

        /// - Complexity: O(size of the state).
        func copy() throws(WireError) -> Copy {
            var reader = WireReader(state)
            guard try reader.byte() == 0 else { return try Copy(image: state) }
            var sizes: [Int] = []
            for _ in 0..<(try reader.smallNumber()) {
                _ = try Mark(from: &reader)
                sizes.append(try reader.smallNumber())
                for _ in 0..<(try reader.smallNumber()) { _ = (try reader.node(), try Bytes(from: &reader)) }
            }
            var (all, rest) = (Copy(), reader.rest())
            for size in sizes {
                guard size <= rest.count else { throw .invalid("the size of a state") }
                all.merge(try Copy(image: rest.part(0..<size)))
                rest = rest.part(size..<rest.count)
            }
            return all
        }

        /// Reads past the signature of such a state, which stood among the items of these builds.
        ///
        /// - Returns: Whether the next item was one.
        static func skipSeal(in reader: inout WireReader) throws(WireError) -> Bool {
            var ahead = reader
            guard try ahead.byte() == 3 else { return false }
            reader = ahead
            _ = (try reader.node(), try reader.smallNumber(), try [Mark](from: &reader))
            _ = (try Mark(from: &reader), try Bytes(from: &reader))
            return true
        }
    }
}
