public import MeshCore

extension LogFuzz {
    /// Applies one to four mutations to a random seed log, and repairs the checksums half of the time.
    ///
    /// The result is determined by `seeds`, `random` and `round`.
    public static func damaged(_ seeds: [MemoryDirectory], _ random: Random, _ round: UInt64) -> MemoryDirectory {
        let choose = Chooser(random: random, round: round)
        var folder = seeds[choose(0, below: seeds.count)]
        for step in 0...UInt64(choose(1, below: 4)) where !folder.entries.isEmpty {
            damage(&folder, seeds, choose, 10 + step * 8)
        }
        if choose(2, below: 2) == 0 {
            for index in folder.entries.indices { folder.entries[index].repairChecksums() }
        }
        return folder
    }

    /// The keyed random choices of one round.
    private struct Chooser {
        let random: Random
        let round: UInt64

        func callAsFunction(_ choice: UInt64, below bound: Int) -> Int {
            let bits = random.bits(Random.Purpose(0x7002), round, choice)
            return Int(Random.number(below: UInt64(max(bound, 1)), from: bits))
        }
    }

    private static func damage(
        _ folder: inout MemoryDirectory, _ seeds: [MemoryDirectory], _ choose: Chooser, _ base: UInt64
    ) {
        let number = choose(base + 1, below: folder.entries.count)
        let count = folder.entries[number].bytes.count
        let index = choose(base + 2, below: count)
        let value = UInt8(choose(base + 3, below: 256))
        switch choose(base, below: 11) {
        case 0 where count > 0: folder.entries[number].bytes[index] ^= 1 << (value & 7)
        case 1 where count > 0: folder.entries[number].bytes[index] = value
        case 2 where count > 0: folder.entries[number].bytes.removeLast(count - index)
        case 3 where count > 0:
            // A lost or misdirected sector write.
            let start = index / 64 * 64
            let from = choose(base + 4, below: count) / 64 * 64
            for offset in 0..<min(64, count - max(start, from)) {
                let new = value & 1 == 0 ? 0 : folder.entries[number].bytes[from + offset]
                folder.entries[number].bytes[start + offset] = new
            }
        case 4: folder.entries.remove(at: number)
        case 5:
            let other = seeds[choose(base + 4, below: seeds.count)]
            folder.entries[number].bytes = other.entries[choose(base + 5, below: other.entries.count)].bytes
        case 6:
            let names: [Storage.File] = [.segment(UInt64(value)), .image(UInt64(value)), .newImage(UInt64(value))]
            let name = names[choose(base + 4, below: 3)]
            if !folder.entries.contains(where: { $0.file == name }) { folder.entries[number].file = name }
        case 7 where count >= 36:
            // A field of the file header: the file's number or the first record's.
            folder.entries[number].bytes[16 + choose(base + 4, below: 16)] = value
        case 8 where count >= 100:
            // A field of a frame header: the length, sequence number or index in the batch.
            let frame = 64 + choose(base + 4, below: (count - 88) / 8 + 1) * 8
            folder.entries[number].bytes[frame + 4 + choose(base + 5, below: 16)] = value
        case 9 where count > 0:
            folder.entries[number].bytes.removeSubrange(index..<min(index + 1 + Int(value & 15), count))
        case _: folder.entries[number].bytes.insert(value, at: count > 0 ? index : 0)
        }
    }
}
