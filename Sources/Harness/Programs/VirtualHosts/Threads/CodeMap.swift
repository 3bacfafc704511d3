/// The executable memory of a process, as last read.
struct CodeMap {
    struct Region {
        let addresses: Range<Int>
        /// Empty for memory without a file.
        let file: String
        let offset: Int

        var isLibrary: Bool { file.hasPrefix("/usr/lib") || file.hasPrefix("/lib") }
    }

    /// How many stacks are searched before the map is read again, which takes as long as ten of those.
    private static let lifetime: Int = 32

    private(set) var regions: [Region] = []
    private var uses: Int = 0

    subscript(address: Int) -> Region? {
        guard let first = regions.first, address >= first.addresses.lowerBound else { return nil }
        return regions.first { address < $0.addresses.upperBound }.flatMap { $0.addresses.contains(address) ? $0 : nil }
    }

    mutating func refreshIfOld(of thread: TracedThread) {
        if uses % Self.lifetime == 0 { refresh(of: thread) }
        uses += 1
    }

    mutating func refresh(of thread: TracedThread) {
        regions = Path("/proc/\(thread.id)/maps").wholeContent.split(separator: 10).compactMap { line in
            guard let space = line.firstIndex(of: 32), line.dropFirst(space - line.startIndex + 3).first == 120,
                case let fields = line.split(separator: 32, maxSplits: 5).map({ Array($0.drop { $0 == 32 }).text }),
                case let bounds = fields[0].split(separator: "-").compactMap({ Int($0, radix: 16) }), bounds.count == 2,
                // A thread that stopped while it reads the clock would set it back.
                bounds[0] != thread.process.clockAddress
            else { return nil }
            let file: String = fields.count > 5 && fields[5].hasPrefix("/") ? fields[5] : ""
            return Region(addresses: bounds[0]..<bounds[1], file: file, offset: Int(fields[2], radix: 16) ?? 0)
        }
    }
}

extension TracedThread {
    /// The addresses of code around the top of the stack: those to which it will return, or has lately returned.
    ///
    /// They follow calls of functions, such as one that releases a lock.
    var codeAddressesOnStack: [Int] {
        process.code.refreshIfOld(of: self)
        // Each page is read alone, because its neighbours may not exist.
        let page: Int = self[.rsp] & ~(Page.size - 1)
        let other: Int = self[.rsp] - page < Page.size * 3 / 4 ? page - Page.size : page + Page.size
        var addresses: [Int] = []
        for bytes in [read(page, Page.size), read(other, Page.size)] {
            for offset in stride(from: 0, to: bytes.count, by: 8) {
                let word: Int = bytes.field(at: offset)
                if process.code[word] != nil, !addresses.contains(word) { addresses.append(word) }
            }
        }
        return addresses
    }

    /// Describes the thread; its registers must be loaded.
    func report(at time: Int) -> ThreadReport {
        let address: Int = self[.rip]
        if process.code[address] == nil { process.code.refresh(of: self) }
        let region: CodeMap.Region? = process.code[address].flatMap { $0.file.isEmpty ? nil : $0 }
        return ThreadReport(
            id: id, processID: process.id, number: number, isAlone: process.threadCount == 1, title: title, time: time,
            calls: callCount,
            file: region?.file ?? "",
            offset: region.map { address - $0.addresses.lowerBound + $0.offset } ?? address)
    }

    var title: String {
        let name: String = Array(Path("/proc/\(id)/task/\(id)/comm").content.dropLast()).text
        return "thread \(number) of \(process.name)" + (name == process.name || name.isEmpty ? "" : " \"\(name)\"")
    }
}
