import MeshCore

/// What real time has decided in earlier runs of a host, so that later ones decide the same.
///
/// A file for each host and seed has a line for each decision: a digest of the past, and a counter. A line without one
/// says that a computation was nearly long enough. Most hosts have no file.
struct CounterCache {
    private static let lifetime: Int = 30 * 86_400 * Time.second

    private static let folder: Path? = {
        func variable(_ name: String) -> String? {
            let all: [ArraySlice<UInt8>] = Path("/proc/self/environ").wholeContent.split(separator: 0)
            return all.first { $0.starts(with: "\(name)=/".utf8) }.map { Array($0.dropFirst(name.count + 1)).text }
        }
        return (variable("XDG_CACHE_HOME") ?? variable("HOME").map { $0 + "/.cache" }).map { "\($0)/mesh/counters" }
    }()

    private static let preparation: Void = {
        guard let folder else { return }
        FileTree.makeFolders(folder)
        for path in FileTree.names(in: folder).map({ folder / $0 })
        where FileStatus(path: path)?.modificationDate ?? .max < FileIdentities.realDate - lifetime {
            system(.unlink, path)
        }
    }()

    private let path: Path?
    private var decisions: [UInt64: [Counter]] = [:]

    init(_ settings: HostSettings, first request: HostRequest) {
        var digest: Digest = Digest()
        for number in [Int(truncatingIfNeeded: settings.seed), settings.address, request.conditions.epoch] {
            digest.mix(number)
        }
        for case .launch(_, let words) in request.actions { for word in words { digest.mix(Bytes(word)) } }
        digest.mix(Bytes(settings.folder))
        path = Self.folder.map { $0 / "\(digest.description.prefix(16))" }
        load()
    }

    private mutating func load() {
        decisions = [:]
        for line in path?.wholeContent.text.split(separator: "\n") ?? [] {
            guard case let words = line.split(separator: " "), let past = words.first.flatMap({ UInt64($0) }) else {
                continue
            }
            decisions[past, default: []] += words.dropFirst().compactMap { Counter(String($0)) }
        }
    }

    /// Returns `nil` if no run with this past has had to decide.
    subscript(past: UInt64) -> [Counter]? { decisions.isEmpty ? nil : decisions[past] }

    /// Stores a decision and returns it, unless a parallel run has made it first.
    @discardableResult
    mutating func settle(_ counter: Counter?, after past: UInt64) -> [Counter] {
        Self.preparation
        let (known, exclusive) = (decisions[past]?.count ?? 0, 2)
        let flags: Int = OpenFlag.writeOnly | OpenFlag.create | OpenFlag.append
        guard let file = path.flatMap({ Descriptor(opening: $0, flags) }) else { return counter.map { [$0] } ?? [] }
        defer { withExtendedLifetime(file) {} }
        system(.flock, file, exclusive)
        if counter != nil { load() }
        if let all = decisions[past], all.count > known { return Array(all[known...]) }
        let (line, added): (String, [Counter]) = ("\(past) \(counter?.text ?? "")\n", counter.map { [$0] } ?? [])
        system(.write, file, line, line.utf8.count)
        decisions[past, default: []] += added
        return added
    }
}
