extension Channel {
    /// The state that stands for the forgotten batches of a node.
    ///
    /// It proves itself. Marks follow from its chapters, each batch names its author's one before, and the last one of
    /// each author keeps its signature. So nobody has to be believed, however many lie.
    package struct Chronicle: Sendable {
        /// The signature of a batch that no other one here continues.
        package struct Tip: Hashable, Sendable, Listed, WireCodable {
            let mark: Mark
            package var signature: Bytes

            init(_ mark: Mark, _ signature: Bytes) {
                self.mark = mark
                self.signature = signature
            }

            package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(mark, signature) }

            package init(from reader: inout WireReader) throws(WireError) {
                self.init(try Mark(from: &reader), try reader.bytes(limit: Batch.signatureLimit))
            }
        }

        private var chapters: [Chapter] = []
        private var signatures = SortedMap<Mark, Bytes>()
        /// The latest batches of an ``Inheritance``, which the chapters build on.
        private var roots: [Mark] = []
        /// All forgotten batches.
        private(set) var cut = Cut()
        /// The chapters that the disk lacks, ascending.
        private var changed: [Int] = []

        package init() {}

        /// Reads what a disk holds, and applies it to a copy that has nothing but an inheritance.
        init(_ stored: [Bytes], _ tips: [Tip], into copy: inout Copy) {
            roots = copy.graph.heads.map { copy.graph.vertices[Int($0)].mark }
            for bytes in stored {
                // A record that this node wrote and its disk verified can be read.
                let batches = (try? Chapter.batches(in: bytes)) ?? []
                for batch in batches { _ = copy.take(batch) }
                chapters.append(Chapter(bytes, batches[...], in: copy.graph))
            }
            for tip in tips { signatures[tip.mark] = tip.signature }
            cut = Cut(everythingIn: copy.graph)
        }

        /// - Complexity: O(chapters).
        package var byteCount: Int { chapters.reduce(0) { $0 + $1.bytes.count } }

        var tips: [Tip] { zip(signatures.keys, signatures.values).map { Tip($0, $1) } }

        /// The last operation of each author in the chapters.
        var ends: [Reference] {
            var ends = SortedMap<NodeID, UInt32>()
            for end in chapters.lazy.flatMap({ $0.ends }) where ends[end.author, default: 0] < end.number {
                ends[end.author] = end.number
            }
            return zip(ends.keys, ends.values).map { Reference($0, $1) }
        }

        /// Adds applied batches, causes first, whose other causes are here.
        ///
        /// - Parameter written: A chapter with exactly these batches.
        package mutating func add(_ batches: [Batch], of copy: Copy, as written: Bytes? = nil) {
            var (start, size) = (0, 0)
            for (place, batch) in batches.enumerated() {
                _ = signatures.removeValue(forKey: batch.previous)
                signatures[batch.mark] = batch.signature
                size += batch.byteCount
                guard place == batches.count - 1 || (written == nil && size >= Chapter.size) else { continue }
                let part = batches[start...place]
                changed.append(chapters.count)
                chapters.append(written.map { Chapter($0, part, in: copy.graph) } ?? Chapter(part, in: copy.graph))
                (start, size) = (place + 1, 0)
            }
            for batch in batches.reversed() {
                if let place = copy.graph.place(of: batch.mark) { cut.add(place, in: copy.graph) }
            }
        }

        /// Drops the values that were replaced; all batches of the census must be here.
        package mutating func thin(by census: Census) {
            for place in chapters.indices where chapters[place].thin(by: census) { changed.insertInOrder(place) }
        }

        /// Removes and returns what has changed since the last time.
        mutating func takeChanges() -> [Floor.Page] {
            defer { changed = [] }
            return changed.map { Floor.Page(place: $0, bytes: chapters[$0].bytes) }
        }

        /// The chapters with batches behind the last operations that a peer has applied.
        package func excerpt(behind ends: [Reference]) -> Excerpt {
            var known = SortedMap<NodeID, UInt32>()
            for end in ends { known[end.author] = end.number }
            let needed = chapters.filter { $0.ends.contains { $0.number > known[$0.author] ?? 0 } }
            return Excerpt(roots: roots, tips: needed.isEmpty ? [] : tips, chapters: needed.map { $0.bytes })
        }
    }

    /// What a node sends of its ``Chronicle``.
    package struct Excerpt: Sendable {
        /// Batches that the receiver must have, because they cannot be proved.
        var roots: [Mark]
        package var tips: [Chronicle.Tip]
        var chapters: [Bytes]

        init(roots: [Mark], tips: [Chronicle.Tip], chapters: [Bytes]) {
            self.roots = roots
            self.tips = tips
            self.chapters = chapters
        }

        package init(_ bytes: Bytes) throws(WireError) {
            var reader = WireReader(bytes)
            self.roots = try reader.list(each: 16, limit: Int(Int32.max))
            self.tips = try reader.list(each: 17, limit: Int(Int32.max))
            self.chapters = []
            for _ in 0..<(try reader.count(limit: Int(Int32.max))) {
                chapters.append(try reader.bytes(limit: Int(Int32.max)))
            }
            try reader.finish()
        }

        package var bytes: Bytes {
            var writer = WireWriter()
            writer.fields(roots, tips, chapters)
            return Bytes(writer.take())
        }

        /// Tells it from other excerpts of the same node, and proves nothing.
        package var mark: Mark {
            var writer = WireWriter()
            writer.field(tips)
            for chapter in chapters { writer.number(chapter.count) }
            return Mark(hashing: writer.take())
        }
    }
}
