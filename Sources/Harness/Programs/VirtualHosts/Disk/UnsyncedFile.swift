/// The part of a ``DiskLog`` that concerns the content of one file.
///
/// The real file always has the latest content. This keeps what each change replaced, until the change is durable.
final class UnsyncedFile {
    struct PageChange {
        let position: Int
        /// A whole page, or nothing for a hole.
        var before: [UInt8]
    }

    struct SizeChange {
        let position: Int
        /// Where the data begins that has made the file grow.
        var start: Int
        let size: Int
    }

    /// A range that ext4 makes durable, as it was at a position, when its journal commits that position.
    struct OrderedRange {
        let position: Int
        let range: Range<Int>
        /// Whether its blocks were freed rather than written, so that later writes go to new blocks.
        let isFreed: Bool
    }

    /// The memory for the states between the durable and the latest one: 256 rewritten pages, or 32,000 appends.
    private static let historyLimit: Int = 1 << 20
    private static let entrySize: Int = 32
    /// How many ranges and bytes may wait for a commit; guesses that only a loop without syncs reaches.
    private static let orderedLimit: (count: Int, bytes: Int) = (64, 64 << 20)

    /// Open for reading only, so that the file can still be executed.
    let file: Descriptor
    /// The changes of each page, oldest first; no list is empty, and each begins with the durable content.
    private(set) var pages: [Int: [PageChange]] = [:]
    private(set) var sizes: [SizeChange] = []
    private(set) var durableSize: Int
    private(set) var ordered: [OrderedRange] = []
    /// The durable content of the pages that a failed sync has dropped, and that no later sync writes.
    private(set) var dropped: [Int: [UInt8]] = [:]
    /// The position of the last truncation that cut data off, while it is not durable.
    private(set) var lastCut: Int?
    /// When ext4 writes the data back.
    var writeBackTime: Int = .max
    /// Whether ext4 writes the data back when the file is closed.
    var flushesOnClose: Bool = false

    /// The content as last seen, if a mapping can change it unnoticed.
    private var shadow: [Int: [UInt8]]?
    /// The latest position whose exact state a sync or a commit may need.
    private var lastMark: Int = 0
    private var historyBytes: Int = 0
    private var orderedBytes: Int = 0

    init?(_ descriptor: Descriptor, size: Int) {
        guard let file = Descriptor(opening: descriptor.path) else { return nil }
        self.file = file
        durableSize = size
    }

    var isMapped: Bool { shadow != nil }
    var isDirty: Bool { !pages.isEmpty || !sizes.isEmpty }
    var canBeForgotten: Bool { !isDirty && dropped.isEmpty && ordered.isEmpty && !isMapped && !flushesOnClose }
    var needsCompaction: Bool { historyBytes > max(Self.historyLimit, pages.count * Page.size / 2) }
    var needsCommit: Bool { ordered.count > Self.orderedLimit.count || orderedBytes > Self.orderedLimit.bytes }

    func size(at position: Int = .max) -> Int { sizes.last { $0.position <= position }?.size ?? durableSize }

    /// The latest content of a page; nothing for a hole.
    func content(of page: Int) -> [UInt8] {
        let (start, seekData) = (page * Page.size, 3)
        var bytes = file.read(at: start, count: Page.size)
        bytes += Page.zeros[bytes.count...]
        // In memory, even a read through a mapping fills a hole.
        let isHole = Page.areEqual(bytes, Page.zeros) && (isMapped || system(.lseek, file, start, seekData) != start)
        return isHole ? [] : bytes
    }

    private func dataPages(in range: Range<Int>) -> [Int] { file.dataRanges(in: range).flatMap(Page.numbers) }

    // MARK: Changes

    /// Logs a call that writes a range, and returns its result: the number of bytes, or an error.
    func write(_ range: Range<Int>, at position: Int, _ call: () -> Int) -> Int {
        noticeMappedWrites(in: range, at: position)
        let (size, numbers) = (size(), Page.numbers(of: range))
        // The sizes alone tell the appends to one page apart.
        let isLogged = range.lowerBound >= size && pages[numbers.lowerBound]?.last?.position ?? 0 > lastMark
        let earlier = numbers.dropFirst(isLogged ? 1 : 0).map { ($0, $0 * Page.size < size ? content(of: $0) : []) }
        let count = call()
        guard count > 0 else { return count }
        let end = range.lowerBound + count
        for (page, before) in earlier where page * Page.size < end { log(page, before, at: position) }
        if end > size { log(SizeChange(position: position, start: range.lowerBound, size: end)) }
        updateShadow(of: numbers)
        return count
    }

    /// Logs a call that removes the data in a range and may change the size, and returns its result.
    func free(_ range: Range<Int>, at position: Int, _ call: () -> Int) -> Int {
        noticeMappedWrites(in: range, at: position)
        let numbers = dataPages(in: range)
        let earlier = numbers.map(content)
        let result = call()
        guard result >= 0, let newSize = file.status?.size else { return result }
        for (page, before) in zip(numbers, earlier) { log(page, before, at: position) }
        if newSize < size() { lastCut = position }
        if newSize != size() { log(SizeChange(position: position, start: newSize, size: newSize)) }
        updateShadow(of: numbers)
        lastMark = position
        return result
    }

    private func log(_ page: Int, _ before: [UInt8], at position: Int) {
        if pages[page] != nil { historyBytes += Self.entrySize + before.count }
        let change = PageChange(position: position, before: dropped.removeValue(forKey: page) ?? before)
        pages[page, default: []].append(change)
    }

    private func log(_ change: SizeChange) {
        historyBytes += Self.entrySize
        sizes.append(change)
    }

    /// Forgets the states that no sync in progress and no commit needs, except those around the last truncation.
    func compact(keeping syncs: [Int]) {
        let marks = syncs + (ordered.map(\.position) + [lastCut ?? 0]).flatMap { [$0 - 1, $0] }
        func isMarked(_ positions: Range<Int>) -> Bool { marks.contains(where: positions.contains) }
        historyBytes = 0
        orderedBytes = 0
        for (page, changes) in pages where changes.count > 1 {
            let kept = zip(changes, changes.dropFirst()).filter { isMarked($0.position..<$1.position) }.map { $1 }
            pages[page] = [changes[0]] + kept
            if !ordered.isEmpty { orderedBytes += kept.reduce(0) { $0 + $1.before.count } }
        }
        sizes = sizes.reduce(into: []) { kept, next in
            var change = next
            if let last = kept.last, !isMarked(last.position..<change.position) {
                if change.start <= last.size { change.start = min(change.start, last.start) }
                kept.removeLast()
            }
            kept.append(change)
        }
    }

    // MARK: Mappings

    func willMap() {
        guard !isMapped else { return }
        shadow = [:]
        updateShadow(of: dataPages(in: .wholeFile))
    }

    private func updateShadow(of numbers: some Sequence<Int>) {
        guard isMapped else { return }
        for page in numbers {
            let content = content(of: page)
            shadow?[page] = content.isEmpty ? nil : content
        }
    }

    private func noticeMappedWrites(in range: Range<Int>, at position: Int) {
        guard isMapped else { return }
        for page in dataPages(in: range.lowerBound / Page.size * Page.size..<range.upperBound) {
            let (before, after) = (shadow?[page] ?? [], content(of: page))
            guard !Page.areEqual(before, after) else { continue }
            log(page, before, at: position)
            shadow?[page] = after
        }
    }

    // MARK: Durability

    /// Lets the present state of a range be made durable later, without the changes that follow.
    func mark(_ range: Range<Int>, at position: Int) {
        noticeMappedWrites(in: range, at: position)
        lastMark = position
    }

    func order(_ range: Range<Int>, at position: Int, isFreed: Bool) {
        ordered.append(OrderedRange(position: position, range: range, isFreed: isFreed))
    }

    func awaitsCommit(after position: Int) -> Bool { !ordered.isEmpty || sizes.last?.position ?? 0 > position }

    /// The appends that begin in a block that the file has on the disk.
    ///
    /// ext4 commits their size without waiting for their data, which is why a log can end with zeros.
    var appendsToLastBlock: ArraySlice<SizeChange> {
        let page = durableSize / Page.size
        guard !durableSize.isMultiple(of: Page.size), pages[page]?.first?.before.isEmpty == false else { return [] }
        return sizes.prefix { $0.start / Page.size == page }
    }

    func commit(through position: Int) {
        while let next = ordered.first, next.position <= position {
            ordered.removeFirst()
            orderedBytes = 0
            persistPages(next.range, through: next.position)
            if !next.isFreed || next.range.upperBound == .max { persistSize(for: next.range, through: next.position) }
        }
        if let append = appendsToLastBlock.last(where: { $0.position <= position }) {
            persistSize(for: durableSize..<durableSize + 1, through: append.position)
        }
    }

    /// - Parameter fails: Whether the pages count as written although they are not, as after an error in Linux.
    func persistPages(_ range: Range<Int>, through position: Int, fails: Bool = false) {
        let numbers = Page.numbers(of: range)
        for page in numbers.count < pages.count ? Array(numbers) : pages.keys.filter(numbers.contains) {
            guard let changes = pages[page] else { continue }
            var rest = Array(changes.drop { $0.position <= position })
            if fails, rest.isEmpty { dropped[page] = changes[0].before }
            if fails, !rest.isEmpty { rest[0].before = changes[0].before }
            pages[page] = rest.isEmpty ? nil : rest
        }
        if pages.isEmpty, sizes.isEmpty { historyBytes = 0 }
    }

    /// Makes as much of the size durable as a range needs.
    ///
    /// Unless it is unbounded, earlier truncations must be durable.
    func persistSize(for range: Range<Int>, through position: Int) {
        let size = size(at: position)
        if range.upperBound == .max {
            durableSize = size
            sizes.removeAll { $0.position <= position }
            if lastCut ?? 0 <= position { lastCut = nil }
        } else if range.lowerBound < size {
            durableSize = max(durableSize, min(Page.numbers(of: range).upperBound * Page.size, size))
            sizes.removeFirst(sizes.prefix { $0.position <= position && $0.size <= durableSize }.count)
        }
    }

    /// Lets reads see the durable content of the whole pages in a range that a failed sync has dropped.
    func evict(_ range: Range<Int>) {
        guard !dropped.isEmpty, let writable = Descriptor(opening: file.path, OpenFlag.readWrite) else { return }
        for (page, content) in dropped {
            let start = page * Page.size
            guard range.contains(start), range.contains(start + Page.size - 1) else { continue }
            writable.write(Array((content.isEmpty ? Page.zeros : content).prefix(max(0, size() - start))), at: start)
            dropped[page] = nil
            updateShadow(of: [page])
        }
    }
}

extension Range<Int> {
    static var wholeFile: Range<Int> { 0..<Int.max }

    /// The bytes that a call names, where a count of 0 reaches to the end of the file; `nil` if they are invalid.
    init?(offset: Int, count: Int) {
        guard offset >= 0, count >= 0 else { return nil }
        self = offset..<(count == 0 || count >= Int.max - Page.size - offset ? Int.max : offset + count)
    }
}
