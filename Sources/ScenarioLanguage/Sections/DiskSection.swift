import MeshCore

/// `disk`: `write 100us..200us  fsync 1ms..5ms  torn-writes on`, sizes, and the probabilities of random faults.
enum DiskSection {
    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        var disk = parser.scenario.disk
        defer { parser.scenario.disk = disk }
        try parser.settings(&disk, of: "disk")
    }
}

extension Scenario.Disk: SettingList {
    mutating func code<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) {
        try c.field("write", &write, .time)
        try c.field("fsync", &fsync, .time)
        try c.field("torn-writes", &tornWrites)
        if try c.hasSetting("file-system", fileSystem != nil) {
            let names: [(word: Bytes, value: Scenario.FileSystem)] = [("ext4", .ext4), ("posix", .posix)]
            fileSystem = try c.choice(fileSystem ?? .posix, among: names, "\"ext4\" or \"posix\"")
        }
        c.nextLine(hasGaps: true)
        let former = sector
        try c.field("sector", fixed: &sector, .sector)
        if let bytes = sector?.bytes, sector != former, bytes & (bytes - 1) != 0 {
            try c.reject("a sector is a power of two, such as 512B or 4KiB")
        }
        try c.field("capacity", &capacity, .size)
        try c.field("segment", &segment, .segment)
        try c.field("image-after", &imageAfter, .size)
        try c.field("restart-after", &restartAfter, .duration)
        try c.field("salvage", &salvage)
        c.nextLine(hasGaps: true)
        try c.field("bit-rot", &bitRot, .rate)
        for fault in Scenario.DiskFault.allCases {
            guard let word = fault.settingWord else { continue }
            let index = shares.firstIndex { $0.fault.rawValue >= fault.rawValue } ?? shares.count
            var share = index < shares.count && shares[index].fault == fault ? shares.remove(at: index).share : nil
            try c.field(word, &share, .share)
            if let share { shares.insert(Scenario.DiskShare(fault, share), at: index) }
        }
        try code("spikes", &spikes, by: &c)
        try code("stalls", &stalls, by: &c)
    }

    private func code<Coder: StatementCoder>(
        _ word: Bytes, _ delays: inout Scenario.DiskDelays?, by c: inout Coder
    ) throws(Coder.Failure) {
        guard try c.hasSetting(word, delays != nil) else { return }
        let share = try c.setting(delays?.share ?? .fixed(.zero), .share)
        delays = Scenario.DiskDelays(share, of: try c.range(delays?.length ?? .zero, .duration, after: "of"))
    }
}
