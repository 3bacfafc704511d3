public import MeshCore

/// Corruption of the bytes on a disk.
extension ByteDisk {
    /// The number of written, durable bytes in all files that have a name.
    var durableByteCount: Int64 {
        var count: Int64 = 0
        for inode in names.values { count += Int64(inodes[inode].content.count) }
        return count
    }

    /// The file and offset of a durable byte, numbered up to ``durableByteCount`` in file order.
    ///
    /// - Complexity: O(files).
    func location(ofDurableByte number: Int64) -> (file: Storage.File, offset: Int64)? {
        var rest = number
        for index in 0..<names.count {
            let size = Int64(inodes[names.values[index]].content.count)
            if rest < size { return (names.keys[index], rest) }
            rest -= size
        }
        return nil
    }

    /// Drops the unsynced writes of a file, as an operating system does after a failed sync.
    mutating func dropUnsynced(of file: Storage.File) {
        guard let inode = names[file] else { return }
        inodes[inode].unsynced.removeAll()
    }

    /// Shortens a file; has no effect if it is not longer than `size`.
    public mutating func truncate(_ file: Storage.File, to size: Int64) {
        guard let inode = names[file], inodes[inode].size > size else { return }
        byteCount -= inodes[inode].size - size
        inodes[inode].size = size
        inodes[inode].durableSize = size
        if Int64(inodes[inode].content.count) > size { inodes[inode].content.bytes.removeSubrange(Int(size)...) }
    }

    /// Overwrites durable bytes.
    ///
    /// - Returns: Whether the bytes changed; `false` as well if there is no such file.
    @discardableResult
    mutating func overwriteDurable(_ bytes: [UInt8], in file: Storage.File, at offset: Int64) -> Bool {
        guard let inode = names[file] else { return false }
        let end = offset + Int64(bytes.count)
        let stored = inodes[inode].content.count
        if end <= Int64(stored), inodes[inode].content.bytes[Int(offset)..<Int(end)] == bytes[...] { return false }
        inodes[inode].persist(bytes, at: offset)
        if inodes[inode].durableSize < end { inodes[inode].durableSize = end }
        if inodes[inode].size < end {
            byteCount += end - inodes[inode].size
            inodes[inode].size = end
        }
        return true
    }
}

/// Reads a disk and injects read faults, which are keyed by offset so that repeated reads agree.
struct FaultyDiskReader: StorageDirectory {
    let disk: ByteDisk
    let faults: DiskFaults
    let activeFaults: ActiveDiskFaults
    let random: Random
    let host: Int
    let time: Instant
    let sectorBytes: Int
    /// The durable byte whose sector is affected by a one-shot fault.
    let target: (file: Storage.File, offset: Int64)?

    func files() throws(Storage.Failure) -> [Storage.File] { try disk.files() }

    func byteCount(of file: Storage.File) throws(Storage.Failure) -> Int64 { try disk.byteCount(of: file) }

    func read(_ file: Storage.File, at offset: Int64, count: Int) throws(Storage.Failure) -> [UInt8] {
        if activeFaults.isActive(.failedRead) { throw .device }
        var bytes = try disk.read(file, at: offset, count: count)
        let sector = Int64(sectorBytes)
        var position = offset / sector * sector
        while position < offset + Int64(bytes.count) {
            let whole = position..<position + sector
            if isSampledHit(.failedRead, faults.failedReads, file, position) { throw .device }
            if !activeFaults.protectsAny(of: whole, in: file) {
                if affects(.misdirectedRead, faults.misdirectedReads, file, position) {
                    try misread(file, whole, into: &bytes, from: offset)
                }
                if affects(.flippedRead, faults.flippedReads, file, position) { flip(file, whole, &bytes, offset) }
            }
            position += sector
        }
        return bytes
    }

    private func affects(_ fault: DiskFault, _ share: Ratio, _ file: Storage.File, _ position: Int64) -> Bool {
        if activeFaults.isPersistent(fault) { return true }
        let sector = Int64(sectorBytes)
        if activeFaults.isActive(fault), let target, target.file == file, target.offset / sector * sector == position {
            return true
        }
        return isSampledHit(fault, share, file, position)
    }

    private func isSampledHit(_ fault: DiskFault, _ share: Ratio, _ file: Storage.File, _ position: Int64) -> Bool {
        share > .zero && Random.isHit(share, from: bits(fault, file, position))
    }

    private func bits(_ fault: DiskFault, _ file: Storage.File, _ position: Int64) -> UInt64 {
        var key = Digest()
        key.mix(file.number)
        switch file {
        case .segment: key.mix(1)
        case .image: key.mix(2)
        case .newImage: key.mix(3)
        case .damagedSegment: key.mix(4)
        case .damagedImage: key.mix(5)
        case .newSegment: key.mix(6)
        case .closed: key.mix(7)
        }
        key.mix(UInt64(bitPattern: position))
        let subject = UInt64(UInt(bitPattern: host)) << 8 | UInt64(fault.rawValue)
        return random.bits(.diskRead, subject, UInt64(bitPattern: time.nanoseconds), key.value)
    }

    private func flip(_ file: Storage.File, _ sector: Range<Int64>, _ bytes: inout [UInt8], _ offset: Int64) {
        let randomBits = Random.further(bits(.flippedRead, file, sector.lowerBound), 1)
        let position = sector.lowerBound + Int64(randomBits >> 3 % UInt64(UInt(bitPattern: sectorBytes)))
        let index = position - offset
        if index >= 0, index < Int64(bytes.count) { bytes[Int(index)] ^= 1 << UInt8(randomBits & 7) }
    }

    /// Returns the bytes of another sector in place of the requested ones.
    private func misread(
        _ file: Storage.File, _ sector: Range<Int64>, into bytes: inout [UInt8], from offset: Int64
    ) throws(Storage.Failure) {
        let randomBits = Random.further(bits(.misdirectedRead, file, sector.lowerBound), 1)
        let number = Random.number(below: UInt64(bitPattern: disk.durableByteCount), from: randomBits)
        guard let other = disk.location(ofDurableByte: Int64(bitPattern: number)) else { return }
        let start = other.offset / Int64(sectorBytes) * Int64(sectorBytes)
        let wrong = try disk.read(other.file, at: start, count: sectorBytes)
        for index in 0..<wrong.count {
            let position = sector.lowerBound + Int64(index) - offset
            if position >= 0, position < Int64(bytes.count) { bytes[Int(position)] = wrong[index] }
        }
    }
}
