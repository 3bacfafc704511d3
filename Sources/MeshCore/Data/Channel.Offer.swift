extension Channel {
    /// The ``Excerpt`` of a peer, which may be a lie.
    ///
    /// It counts if its ``claims(beyond:)`` are genuine, every batch finds its causes, and no view shows a hole. Then
    /// it is the same as if the whole batches had arrived.
    package struct Offer: Sendable {
        private let excerpt: Excerpt
        /// The batches of each chapter; the last ones of their authors have signatures.
        private(set) var chapters: [[Batch]] = []
        private var tips: [Claim] = []

        /// - Complexity: O(size of the batches).
        package init(_ excerpt: Excerpt) throws(WireError) {
            self.excerpt = excerpt
            var open = SortedMap<Mark, (chapter: Int, place: Int)>()
            for bytes in excerpt.chapters {
                let batches = try Chapter.batches(in: bytes)
                for (place, batch) in batches.enumerated() {
                    _ = open.removeValue(forKey: batch.previous)
                    #if MUTANTS
                    if Mutant.onlyHeadsJudged.isPlanted { for mark in batch.seen { open[mark] = nil } }
                    #endif
                    open[batch.mark] = (chapters.count, place)
                }
                chapters.append(batches)
            }
            var signatures = SortedMap<Mark, Bytes>()
            for tip in excerpt.tips { signatures[tip.mark] = tip.signature }
            for (mark, (chapter, place)) in zip(open.keys, open.values) {
                let signature = signatures[mark] ?? Bytes()
                chapters[chapter][place].signature = signature
                tips.append(Claim(author: chapters[chapter][place].author, mark: mark, signature: signature))
            }
        }

        /// Causes first.
        package var batches: [Batch] { chapters.flatMap { $0 } }

        /// The signatures that cover all batches which a copy lacks.
        package func claims(beyond copy: Copy) -> [Claim] { tips.filter { copy.graph.place(of: $0.mark) == nil } }

        /// Whether a copy has what the sender cannot prove.
        func isRooted(in copy: Copy) -> Bool { excerpt.roots.allSatisfy { copy.graph.place(of: $0) != nil } }

        /// Why an offer does not count.
        package enum Flaw: Error {
            /// A batch lacks one of its causes.
            case gap
            /// A batch stands twice or does not continue its author's numbers, or a view would show a hole.
            case lie
        }

        /// The batches that a copy lacked, with the bytes of their chapter if it has no others.
        package typealias News = [(batches: [Batch], written: Bytes?)]

        /// A copy with these batches too, and without those that wait.
        ///
        /// What replaces a new value must stand in the offer itself. So the receiver can hand on what it has taken.
        package func applied(to old: Copy) throws(Flaw) -> (copy: Copy, news: News) {
            var copy = old
            copy.backlog = Backlog()
            var news: News = []
            for (bytes, batches) in zip(excerpt.chapters, chapters) {
                let new = batches.filter { old.graph.place(of: $0.mark) == nil }
                for batch in new {
                    switch copy.take(batch) {
                    case .applied: break
                    case .waits: throw .gap
                    case .known, .invalid: throw .lie
                    }
                }
                if !new.isEmpty { news.append((new, new.count == batches.count ? bytes : nil)) }
            }
            #if MUTANTS
            if Mutant.holesBelieved.isPlanted { return (copy, news) }
            #endif
            guard !copy.showsHole(of: news.lazy.flatMap { $0.batches }) else { throw .lie }
            return (copy, news)
        }
    }
}
