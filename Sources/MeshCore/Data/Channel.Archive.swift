extension Channel {
    /// The states that stand for forgotten batches, with their seals, as they are stored and sent.
    ///
    /// Usually there is one. Groups that were apart have made different ones, and seals fit no mixture. So these stay
    /// side by side until a state of all their batches is sealed.
    ///
    /// The bytes are a zero, a table with hash, size and seals of each state, and the states. Stored bytes that begin
    /// otherwise are one state without seals.
    package struct Archive: Sendable {
        package struct Part: Sendable {
            package let state: Bytes
            /// The hash of the state.
            package let mark: Mark
            package var seals: [Signature] = []

            package init(_ state: Bytes) { self.init(state, Mark(hashing: state.storage), []) }

            fileprivate init(_ state: Bytes, _ mark: Mark, _ seals: [Signature]) {
                self.state = state
                self.mark = mark
                self.seals = seals
            }

            /// A state that this node wrote or has checked can be read.
            fileprivate var copy: Copy { (try? Copy(image: state)) ?? Copy() }
        }

        /// A seal without its statement, which follows from the state.
        package struct Signature: Sendable, Listed, WireCodable {
            package let author: NodeID
            let bytes: Bytes

            package init(_ author: NodeID, _ bytes: Bytes) {
                self.author = author
                self.bytes = bytes
            }

            package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(author, bytes) }

            package init(from reader: inout WireReader) throws(WireError) {
                self.init(try reader.node(), try reader.bytes(limit: Batch.signatureLimit))
            }
        }

        package private(set) var parts: [Part] = []
        /// Empty without parts.
        package private(set) var bytes = Bytes()
        /// The hash of the table.
        package private(set) var mark = Mark.none

        init() {}

        package init(_ parts: [Part]) {
            var writer = WireWriter()
            writer.byte(0)
            writer.number(parts.count)
            for part in parts { writer.fields(part.mark, part.state.count, part.seals) }
            var all = writer.take()
            let start = all.count
            for part in parts { all += part.state.slice }
            place(parts.map { ($0.mark, $0.state.count, $0.seals) }, in: Bytes(all), from: start)
        }

        /// Reads the table; see ``checkedCopies`` for the states.
        package init(_ bytes: Bytes) throws(WireError) {
            var reader = WireReader(bytes)
            guard try reader.byte() == 0 else {
                self.init([Part(bytes)])
                return
            }
            var table: [(mark: Mark, size: Int, seals: [Signature])] = []
            var size: UInt64 = 0
            for _ in 0..<(try reader.count(each: 18, limit: 65_536)) {
                let (mark, count) = (try Mark(from: &reader), try reader.smallNumber())
                table.append((mark, count, try reader.list(each: 2, limit: 65_536)))
                size += UInt64(UInt(count))
            }
            guard !table.isEmpty, size == UInt64(UInt(reader.remaining)) else { throw .invalid("the size of a state") }
            self.init()
            place(table, in: bytes, from: bytes.count - reader.remaining)
        }

        private mutating func place(
            _ table: [(mark: Mark, size: Int, seals: [Signature])], in bytes: Bytes, from start: Int
        ) {
            self.bytes = bytes
            mark = Mark(hashing: bytes.part(0..<start).storage)
            var start = start
            for row in table {
                parts.append(Part(bytes.part(start..<start + row.size), row.mark, row.seals))
                start += row.size
            }
        }

        /// The hash of the state, unless there are none or several.
        var onlyState: Mark? { parts.count == 1 ? parts[0].mark : nil }

        /// What all parts come to.
        ///
        /// - Complexity: O(size of the states).
        var copy: Copy {
            var all = Copy()
            for part in parts { all.merge(part.copy) }
            return all
        }

        /// The contents of each part; `nil` if one of them does not have its hash, or is no state.
        var checkedCopies: [Copy]? {
            var copies: [Copy] = []
            for part in parts {
                guard Mark(hashing: part.state.storage) == part.mark, let copy = try? Copy(image: part.state) else {
                    return nil
                }
                copies.append(copy)
            }
            return copies
        }

        /// The parts of both that no other one contains, and what they come to.
        func joined(with other: Archive, _ copies: [Copy]) -> (archive: Archive, copy: Copy) {
            var kept = parts.map { (part: $0, copy: $0.copy) }
            for (part, copy) in zip(other.parts, copies) where !kept.contains(where: { $0.copy.covers(copy) }) {
                kept.removeAll { copy.covers($0.copy) }
                kept.append((part, copy))
            }
            var all = Copy()
            for entry in kept { all.merge(entry.copy) }
            return (Archive(kept.map { $0.part }), all)
        }
    }
}

extension Channel.Copy {
    /// Whether this copy has every batch of another one.
    fileprivate func covers(_ other: Channel.Copy) -> Bool {
        other.graph.heads.allSatisfy { graph.place(of: other.graph.vertices[Int($0)].mark) != nil }
    }
}
