/// What a power failure needs to undo the changes of a file that are not durable.
///
/// The real file always has the latest content. This keeps the earlier content of the pages that have changed.
final class UnsyncedFile {
    private static let pageSize: Int = 4_096

    /// The changes between the starts of two syncs, because a sync covers only what was written before it.
    private struct Generation {
        /// The sync that began after these changes.
        var sync: Int = .max
        var size: Int
        /// The earlier content by page; missing bytes are zero.
        var pages: [Int: [UInt8]] = [:]
        /// Whether `pages` has every page with data, because a mapping can change any page unnoticed.
        var isComplete: Bool = false
    }

    /// Open for reading only, so that the file can still be executed.
    let file: Descriptor
    private(set) var isMapped: Bool = false
    private var generations: [Generation] = []
    /// The durable content of the pages that a failed sync has dropped, and that no later sync writes.
    private var dropped: [Int: [UInt8]] = [:]

    init?(_ descriptor: Descriptor) {
        guard let file = Descriptor(opening: descriptor.path) else { return nil }
        self.file = file
    }

    var isDurable: Bool { generations.isEmpty && dropped.isEmpty }
    private var size: Int { file.status?.size ?? 0 }

    private static func pages(of range: Range<Int>) -> Range<Int> {
        range.isEmpty ? 0..<0 : range.lowerBound / pageSize..<(range.upperBound - 1) / pageSize + 1
    }

    private func content(of page: Int) -> [UInt8] { file.read(at: page * Self.pageSize, count: Self.pageSize) }

    /// - Parameter onlyData: Whether holes stay as they are.
    func willChange(_ range: Range<Int>, onlyData: Bool) {
        if generations.last?.sync != .max { generations.append(Generation(size: size)) }
        let last = generations.count - 1
        guard !generations[last].isComplete else { return }
        for range in onlyData ? file.dataRanges(in: range) : [range] {
            for page in Self.pages(of: range) where generations[last].pages[page] == nil {
                generations[last].pages[page] = dropped.removeValue(forKey: page) ?? content(of: page)
            }
        }
    }

    func willMap() {
        isMapped = true
        willChange(0..<size, onlyData: true)
        generations[generations.count - 1].isComplete = true
    }

    func beginSync(_ number: Int) {
        if generations.last?.sync == .max { generations[generations.count - 1].sync = number }
        if isMapped { willMap() }
    }

    func completeSync(_ number: Int, fails: Bool) {
        let covered = generations.prefix { $0.sync <= number }
        if fails { for generation in covered { dropped.merge(generation.pages) { first, _ in first } } }
        generations.removeFirst(covered.count)
    }

    /// Lets reads see the durable content of the whole pages in a range that a failed sync has dropped.
    func evict(_ range: Range<Int>) {
        guard !dropped.isEmpty, let writable = Descriptor(opening: file.path, OpenFlag.readWrite) else { return }
        for (page, content) in dropped {
            let start = page * Self.pageSize
            guard range.contains(start), range.contains(start + Self.pageSize - 1) else { continue }
            let padded = content + [UInt8](zeros: Self.pageSize - content.count)
            writable.write(Array(padded.prefix(max(0, size - start))), at: start)
            dropped[page] = nil
        }
    }

    private func durableContent(of page: Int) -> [UInt8] {
        dropped[page] ?? generations.first { $0.isComplete || $0.pages[page] != nil }?.pages[page] ?? []
    }

    /// Undoes all changes or, if writes tear, a random choice of their sectors.
    ///
    /// - Returns: The size of the sectors that remain in the file, but with their earlier content.
    func losePower(tears: Bool, sectorSize: Int, _ random: inout RandomStream) -> Int {
        guard let writable = Descriptor(opening: file.path, OpenFlag.readWrite) else { return 0 }
        let (latestSize, durableSize) = (size, generations.first?.size ?? size)
        var pages = Set(dropped.keys).union(generations.flatMap(\.pages.keys))
        if isMapped { pages.formUnion(file.dataRanges(in: 0..<latestSize).flatMap(Self.pages)) }
        let step = min(sectorSize, Self.pageSize)
        var changes: [(offset: Int, durable: [UInt8], isDropped: Bool)] = []
        for page in pages.sorted() {
            let versions = [durableContent(of: page), content(of: page)].map {
                $0 + [UInt8](zeros: Self.pageSize - $0.count)
            }
            for start in stride(from: 0, to: Self.pageSize, by: step)
            where versions[0][start..<start + step] != versions[1][start..<start + step] {
                changes.append(
                    (page * Self.pageSize + start, Array(versions[0][start..<start + step]), dropped[page] != nil))
            }
        }
        let survivors = tears ? Survivors.allCases[random.number(below: Survivors.allCases.count)] : .nothing
        let firstLost = random.number(below: changes.count + 1)
        let finalSize: Int
        switch survivors {
        case .nothing: finalSize = durableSize
        case .everything, .scattered: finalSize = latestSize
        case .prefix: finalSize = max(durableSize, firstLost < changes.count ? changes[firstLost].offset : latestSize)
        }
        var reverted = 0
        for (index, change) in changes.enumerated() where change.offset < finalSize {
            let isKept =
                switch survivors {
                case .nothing: false
                case .everything: true
                case .prefix: index < firstLost
                case .scattered: random.number(below: 2) == 0
                }
            // If a truncation is lost, so is the removal of the data behind it.
            let isCut = change.offset + step > latestSize && finalSize > latestSize
            guard !isKept || isCut || change.isDropped else { continue }
            let count = min(step, finalSize - change.offset)
            if !change.durable.starts(with: file.read(at: change.offset, count: count)) { reverted += count }
            writable.write(change.durable, at: change.offset)
        }
        system(.ftruncate, writable, finalSize)
        return reverted
    }

    /// Which of the changed sectors reach the disk.
    private enum Survivors: CaseIterable {
        case nothing, everything, prefix, scattered
    }
}
