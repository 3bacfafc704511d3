extension Channel {
    /// Decodes a state that a ``CanonicalEncoder`` wrote, possibly on another node.
    struct CanonicalDecoder {
        private var reader: WireReader
        private(set) var graph: CausalGraph

        /// - Parameter graph: The graph of the contents, if the bytes do not start with it.
        init(_ bytes: Bytes, _ graph: CausalGraph = CausalGraph()) {
            self.reader = WireReader(bytes)
            self.graph = graph
        }

        mutating func contents() throws(WireError) -> SortedMap<Bytes, Content> {
            try readGraph()
            var contents = try map(depth: 0)
            if reader.remaining > 0 { try readParts(of: &contents) }
            try reader.finish()
            return contents
        }

        /// Decodes the keys that may follow the contents of a checkpoint.
        mutating func identities() throws(WireError) -> [Identity] {
            reader.remaining == 0 ? [] : try reader.list(each: 34, limit: Int(Int32.max))
        }

        private mutating func readParts(of map: inout SortedMap<Bytes, Content>) throws(WireError) {
            for index in 0..<map.count {
                if map[at: index].counter.sums.count > 0 {
                    for _ in 0..<(try reader.count(each: 3, limit: Int(Int32.max))) {
                        let part = (try dot(), try reader.signed())
                        map[at: index].counter.parts.append(part)
                    }
                }
                try readParts(of: &map[at: index].map)
            }
        }

        private mutating func readGraph() throws(WireError) {
            let count = try reader.count(each: 20, limit: Int(Int32.max))
            for index in 0..<count {
                let hash = try BatchHash(from: &reader)
                let author = try reader.node()
                let first = try reader.operationNumber()
                let more = try reader.smallNumber()
                guard UInt64(first) + UInt64(UInt(more)) < UInt64(UInt32.max) else {
                    throw .invalid("the numbers of a batch")
                }
                let stamp = try Stamp(from: &reader)
                var parents: [Int32] = []
                for _ in 0..<(try reader.count(limit: Batch.dependencyLimit + 1)) {
                    parents.append(Int32(try position(below: index)))
                }
                var previous: Int?
                if first > 1 {
                    guard let before = parents.first.map({ Int($0) }), graph.vertices[before].author == author,
                        graph.vertices[before].last + 1 == first
                    else { throw .invalid("a batch without its predecessor") }
                    previous = before
                }
                guard hash != .none, graph.index(of: hash) == nil else { throw .invalid("a duplicate batch") }
                let name = CausalGraph.BatchHeader(
                    hash: hash, author: author, first: first, last: first + UInt32(more), stamp: stamp)
                _ = graph.add(name, after: previous, dependencies: parents)
            }
        }

        private mutating func position(below count: Int) throws(WireError) -> Int {
            let index = try reader.smallNumber()
            guard index < count else { throw .invalid("an index out of range") }
            return index
        }

        private mutating func dot() throws(WireError) -> Dot {
            let vertex = graph.vertices[try position(below: graph.vertices.count)]
            let offset = try position(below: Int(vertex.last - vertex.first) + 1)
            return Dot(branch: vertex.branch, number: vertex.first + UInt32(offset))
        }

        mutating func map(depth: Int) throws(WireError) -> SortedMap<Bytes, Content> {
            guard depth <= Change<OperationReference>.depthLimit + 1 else {
                throw .invalid("the nesting depth of a map")
            }
            var map = SortedMap<Bytes, Content>()
            for _ in 0..<(try reader.count(each: 8, limit: Frame.byteLimit)) {
                let name = try reader.bytes(limit: Frame.byteLimit)
                map[name] = try content(depth: depth)
            }
            return map
        }

        private mutating func content(depth: Int) throws(WireError) -> Content {
            var content = Content()
            for _ in 0..<(try reader.count(each: 3, limit: Frame.byteLimit)) {
                let dot = try dot()
                content.register.entries.append(
                    Register.Entry(dot: dot, version: graph.version(of: dot), value: try bytes()))
            }
            for _ in 0..<(try reader.count(each: 5, limit: Frame.byteLimit)) {
                let author = try reader.node()
                var sum = Counter.AuthorTotal()
                sum.total = try reader.signed()
                sum.last = UInt32(clamping: try reader.number())
                sum.base = try reader.signed()
                sum.baseNumber = UInt32(clamping: try reader.number())
                content.counter.sums[author] = sum
            }
            for _ in 0..<(try reader.count(each: 4, limit: Frame.byteLimit)) {
                let value = try bytes()
                var dots: [Dot] = []
                for _ in 0..<(try reader.count(each: 2, limit: Frame.byteLimit)) { dots.append(try dot()) }
                content.set.additions[value] = dots
            }
            for _ in 0..<(try reader.count(each: 3, limit: Int(Int32.max))) {
                let dot = try dot()
                let version: TotalOrderKey = graph.version(of: dot)
                let date: Stamp = graph.index(of: version.hash).map { graph.vertices[$0].date } ?? version.stamp
                content.log.entries.append(Log.Entry(dot: dot, version: version, date: date, value: try bytes()))
            }
            var text: [List<UInt8>.DecodedRun] = []
            for _ in 0..<(try reader.count(each: 4, limit: Int(Int32.max))) {
                var run: List<UInt8>.DecodedRun = try run()
                if !run.isErased { for _ in 0..<run.count { run.units.append(try reader.byte()) } }
                text.append(run)
            }
            content.text = List(text, graph)
            var list: [List<Bytes>.DecodedRun] = []
            for _ in 0..<(try reader.count(each: 4, limit: Int(Int32.max))) {
                var run: List<Bytes>.DecodedRun = try run()
                if !run.isErased { for _ in 0..<run.count { run.units.append(try bytes()) } }
                list.append(run)
            }
            content.list = List(list, graph)
            content.map = try map(depth: depth + 1)
            return content
        }

        private mutating func bytes() throws(WireError) -> Bytes { try reader.bytes(limit: Frame.byteLimit) }

        /// Reads the header of a run, without its elements.
        private mutating func run<Unit>() throws(WireError) -> List<Unit>.DecodedRun {
            let first = try dot()
            let count = try reader.smallNumber()
            let flags = try reader.byte()
            guard count > 0, flags < 8,
                UInt64(first.number) + UInt64(UInt(count)) - 1
                    <= UInt64(graph.branches[Int(first.branch)].last)
            else { throw .invalid("a run") }
            let parent = flags & 1 == 0 ? try dot() : .root
            return List<Unit>.DecodedRun(
                first: first, count: count, parent: parent, isLeft: flags & 2 != 0, isErased: flags & 4 != 0)
        }
    }
}

extension Channel.List {
    /// A run as it appears in the canonical encoding.
    struct DecodedRun {
        var first: Channel.Dot
        var count: Int
        var parent: Channel.Dot
        var isLeft: Bool
        var isErased: Bool
        var units: [Unit] = []
    }
}

extension Channel.Replica {
    /// Decodes the ``canonicalEncoding`` of another replica.
    package init(canonicalEncoding: Bytes) throws(WireError) {
        var reader = Channel.CanonicalDecoder(canonicalEncoding)
        self.contents = try reader.contents()
        self.graph = reader.graph
    }
}
