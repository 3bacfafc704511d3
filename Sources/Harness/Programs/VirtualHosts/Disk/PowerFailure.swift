/// Chooses a state that a disk may be in after a power failure, and puts the real files into it.
struct PowerFailure {
    /// Which of the changed sectors of a file reach the disk.
    private enum Survivors: CaseIterable {
        case nothing, everything, prefix, scattered
    }

    private struct Sector {
        let offset: Int
        /// What it may hold, beginning with the durable content.
        let versions: [ArraySlice<UInt8>]
        let latest: ArraySlice<UInt8>
    }

    let log: DiskLog
    /// Whether more may survive than the file system guarantees.
    let tears: Bool
    let sectorSize: Int
    /// Chooses the sectors and names that survive.
    var random: RandomStream
    /// Chooses how far the write-back of each file and directory had come.
    var progress: RandomStream

    /// Returns what has happened to each file.
    mutating func perform() -> [String] {
        for file in log.files.values { file.mark(.wholeFile, at: log.position + 1) }
        let committed = log.isExt4 && tears ? commitPrefix() : 0
        var report = LossReport(log)
        for (inode, file) in log.files.sorted(by: { $0.key < $1.key }) {
            report.revertedBytes[inode] = revert(file, committed: committed)
        }
        if !log.isExt4, tears { commitSomeNames() }
        log.journal.undo()
        return report.phrases
    }

    // MARK: The journal

    /// Commits up to a random position and returns it, as a sync by any other program would on ext4.
    private mutating func commitPrefix() -> Int {
        var open = log.journal.entries.map(\.position) + log.files.values.flatMap(\.ordered).map(\.position)
        open += log.files.values.compactMap(\.appendsToLastBlock.first?.position)
        // Recent appends survive only with the whole journal, which must not get rare as the journal grows.
        let count = random.number(below: 4) == 0 ? open.count : random.number(below: open.count + 1)
        let position = count < open.count ? open.sorted()[count] - 1 : .max
        log.commit(through: position)
        return position
    }

    /// Commits a prefix of all entries, or of those of some directories.
    private mutating func commitSomeNames() {
        let prefix = log.journal.entries.prefix(random.number(below: log.journal.entries.count + 1))
        guard let last = prefix.last else { return }
        var owners = Set(prefix.flatMap(\.owners)).sorted()
        if progress.number(below: 2) == 0 { owners = owners.filter { _ in progress.number(below: 2) == 0 } }
        owners += last.owners
        log.journal.commit { $0.position <= last.position && $0.owners.contains(where: owners.contains) }
    }

    // MARK: Content

    /// Returns the size of the sectors that remain in the file, but with an earlier content.
    private mutating func revert(_ file: UnsyncedFile, committed: Int) -> LossReport.RevertedBytes {
        guard let writable = Descriptor(opening: file.file.path, OpenFlag.readWrite) else { return .init() }
        let survivors = tears ? Survivors.allCases[random.number(below: Survivors.allCases.count)] : .nothing
        // No write after this position has reached the disk.
        let earlier = file.positions.dropLast()
        let horizon =
            earlier.isEmpty || progress.number(below: 2) == 0 ? .max : earlier[progress.number(below: earlier.count)]
        if log.isExt4, survivors != .nothing { allocate(file, survivors, through: min(horizon, committed)) }
        let sectors = changedSectors(of: file, through: horizon)
        let firstLost = random.number(below: sectors.count + 1)
        let newSize = log.isExt4 ? file.durableSize : file.size(at: horizon)
        let finalSize =
            switch survivors {
            case .nothing: file.durableSize
            case .everything, .scattered: newSize
            case .prefix: max(file.durableSize, min(sectors.dropFirst(firstLost).first?.offset ?? .max, newSize))
            }
        // Cutting first frees the space that the earlier content may need.
        system(.ftruncate, writable, finalSize)
        var reverted: LossReport.RevertedBytes = LossReport.RevertedBytes()
        for (index, sector) in sectors.enumerated() where sector.offset < finalSize {
            let newest = sector.versions.count - 1
            let version =
                switch survivors {
                case .nothing: 0
                case .everything: newest
                case .prefix: index < firstLost ? newest : 0
                case .scattered: newest - random.number(below: newest + 1)
                }
            // If a truncation is lost, so is the removal of the data behind it.
            let isCut = sector.offset + sector.latest.count > newSize && finalSize > newSize
            let content = sector.versions[isCut ? 0 : version].prefix(finalSize - sector.offset)
            guard content != sector.latest.prefix(content.count) else { continue }
            writable.write(Array(content), at: sector.offset)
            for (byte, latest) in zip(content, sector.latest) where byte != latest {
                reverted.count += 1
                reverted.areZeros = reverted.areZeros && byte == 0
            }
        }
        return reverted
    }

    /// Gives blocks to some of the data that has none.
    ///
    /// ext4 writes such data before it commits the blocks and the size, so a new page is never torn.
    private mutating func allocate(_ file: UnsyncedFile, _ survivors: Survivors, through position: Int) {
        let holes = file.pages.filter { $0.value[0].before.isEmpty && $0.key * Page.size < file.durableSize }.keys
        let count = survivors == .prefix ? random.number(below: holes.count + 1) : holes.count
        for page in holes.sorted().prefix(count) where survivors != .scattered || random.number(below: 2) == 0 {
            file.persistPages(page * Page.size..<(page + 1) * Page.size, through: position)
        }
        let appends = file.sizes.prefix { $0.position <= position }
        let kept = survivors == .scattered ? appends.prefix(random.number(below: appends.count + 1)) : appends
        guard let last = kept.last else { return }
        let pages = Page.numbers(of: max(last.start, file.durableSize)..<last.size)
        let end = pages.upperBound - (survivors == .everything ? 0 : random.number(below: pages.count))
        let range = min(file.durableSize, file.sizes[0].start)..<end * Page.size
        file.persistPages(range, through: last.position)
        file.persistSize(for: range, through: last.position)
    }

    private func changedSectors(of file: UnsyncedFile, through horizon: Int) -> [Sector] {
        let step = min(sectorSize, Page.size)
        var sectors: [Sector] = []
        for page in Set(file.dropped.keys).union(file.pages.keys).sorted() {
            let changes = file.pages[page] ?? []
            var limit = horizon
            if log.isExt4 {
                // Without a commit, only a write to a block that the file already has on the disk can be seen.
                let freed = file.ordered.first { $0.isFreed && Page.numbers(of: $0.range).contains(page) }
                limit = changes.first?.before.isEmpty == true ? 0 : min(limit, (freed?.position ?? .max) - 1)
            }
            let earlier = file.dropped[page].map { [$0] } ?? changes.map(\.before)
            let contents = (earlier + [file.content(of: page)]).map { $0.isEmpty ? Page.zeros : $0 }
            let possible = contents.prefix(1 + changes.prefix { $0.position <= limit }.count)
            for start in stride(from: 0, to: Page.size, by: step) {
                let latest = contents[contents.count - 1][start..<start + step]
                var versions: [ArraySlice<UInt8>] = []
                for content in possible where versions.last != content[start..<start + step] {
                    versions.append(content[start..<start + step])
                }
                guard versions != [latest] else { continue }
                sectors.append(Sector(offset: page * Page.size + start, versions: versions, latest: latest))
            }
        }
        return sectors
    }
}

extension UnsyncedFile {
    /// The positions of the changes that are not durable, in order.
    var positions: [Int] { Set(pages.values.joined().map(\.position) + sizes.map(\.position)).sorted() }
}
