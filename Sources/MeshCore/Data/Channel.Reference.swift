extension Channel {
    /// Names an operation inside a batch whose author had seen it.
    ///
    /// The number alone is enough unless the other author forked. Then ``fork`` chooses among the operations with that
    /// number which the batch had seen, in the order of their marks: the same one on every node.
    public struct Reference: Hashable, Traceable, Listed, WireCodable {
        public let author: NodeID
        /// Counted from 1 for each author.
        public let number: UInt32
        /// 0 unless the author forked.
        public let fork: UInt8

        init(_ author: NodeID, _ number: UInt32, fork: UInt8 = 0) {
            self.author = author
            self.number = number
            self.fork = fork
        }

        public func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.field(author)
            sink.number(UInt64(number))
            sink.byte(fork)
        }

        public init(from reader: inout WireReader) throws(WireError) {
            self.author = try reader.node()
            self.number = try reader.operationNumber()
            self.fork = try reader.byte()
        }

        public var description: String { fork == 0 ? "\(author):\(number)" : "\(author):\(number)/\(fork)" }
    }

    /// An operation as this node names it in memory: a number on a branch of the ``Graph``.
    struct Dot: Hashable, Comparable, Sendable {
        let branch: Int32
        let number: UInt32

        /// The beginning of a list or text, which no operation made.
        static var root: Dot { Dot(branch: -1, number: 0) }

        func advanced(by count: Int) -> Dot { Dot(branch: branch, number: number + UInt32(count)) }

        static func < (left: Dot, right: Dot) -> Bool { (left.branch, left.number) < (right.branch, right.number) }
    }

    /// Orders concurrent operations alike on all nodes, causes before their effects.
    struct Version: Hashable, Comparable, Sendable {
        /// Above the stamps of everything that the author had seen.
        var stamp: Stamp
        var author: NodeID
        var number: UInt32
        /// Decides between the two sides of a fork.
        var mark: Mark

        static func < (left: Version, right: Version) -> Bool {
            if left.stamp != right.stamp { return left.stamp < right.stamp }
            if left.author != right.author { return left.author < right.author }
            return left.number == right.number ? left.mark < right.mark : left.number < right.number
        }
    }
}

extension WireReader {
    /// Refuses 0 and numbers of more than 32 bits.
    mutating func operationNumber() throws(WireError) -> UInt32 {
        let value = try number()
        guard value > 0, value <= UInt64(UInt32.max) else { throw .invalid("the number of an operation") }
        return UInt32(value)
    }
}
