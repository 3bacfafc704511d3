package import MeshCore

// The file: a header with a checksum, and lines of a name and numbers.
extension IncarnationHistory {
    /// Why a file cannot be used.
    package enum Failure: Error, Sendable {
        case damaged
        /// A later release has written it.
        case newer
        case otherOwner(NodeID)
    }

    private static var headerPrefix: String { "mesh node " }
    private static var version: UInt64 { 1 }

    /// Reads a file.
    ///
    /// - Parameter place: The stamp that the file would get now, and the time in seconds of its inode's last change.
    package init(file: [UInt8], owner: NodeID, place: (stamp: FolderStamp, changed: Int64)?) throws(Failure) {
        self.init(owner: owner)
        guard let lines = try? TextFile(file).lines, let header = lines.first else { throw .damaged }
        let (words, rest) = (header.split(separator: UInt8(ascii: " ")), TextFile.content(of: lines.dropFirst()))
        guard header.starts(with: Self.headerPrefix.utf8), words.count == 4, let version = Self.number(words[2]) else {
            throw .damaged
        }
        guard version == Self.version else { throw .newer }
        guard Self.number(words[3]) == UInt64(Checksum.crc32c(rest)) else { throw .damaged }
        for (name, numbers) in Self.lines(of: rest) {
            if name == "owner", numbers[0] != owner.rawValue { throw .otherOwner(NodeID(numbers[0])) }
            read(name, numbers)
            guard name == "saved", numbers.count >= 2, doubt != .copied, let place else { continue }
            let saved = FolderStamp(inode: numbers[0], seconds: numbers[1])
            doubt = saved.doubt(current: place.stamp, changed: place.changed) ?? doubt
        }
    }

    private mutating func read(_ name: String, _ numbers: [UInt64]) {
        let first = numbers[0]
        switch name {
        case "starts" where numbers.count > 1:
            starts = Starts(count: first, numbers: Array(numbers.dropFirst().prefix(Starts.limit)))
        case "peer" where numbers.count == 3:
            last[NodeID(first)] = PeerRecord(startCount: numbers[1], startNumber: numbers[2])
        case "peer-progress" where numbers.count >= 5:
            last[NodeID(first)]?.repairIndex = numbers[1]
            last[NodeID(first)]?.mark = LogMark(term: numbers[2], index: numbers[3], hasVoted: numbers[4] != 0)
        case "progress" where numbers.count >= 4:
            repairIndex = first
            ownMark = LogMark(term: numbers[1], index: numbers[2], hasVoted: numbers[3] != 0)
        case "start-state" where numbers.count >= 4:
            startStates[first] = LogState(term: numbers[1], lastIndex: numbers[2], hasVoted: numbers[3] != 0)
        case "met" where numbers.count >= 2: meetings[NodeID(first)] = numbers[1]
        case "committed" where numbers.count >= 2: committed = LogEnd(term: first, index: numbers[1])
        case "new": isNew = true
        case "cluster": clusterID = first
        case "diverged-from": divergedFrom = NodeID(first)
        case "recovered": isRecovered = true
        case "recovered-peer": recoveredPeers.insert(NodeID(first))
        case "doubt": doubt = FolderStamp.Doubt(rawValue: first)
        case "refused-by": refusedBy = NodeID(first)
        // Later builds may add lines.
        case _: break
        }
    }

    /// The content of the file.
    package func file(stamp: FolderStamp?) -> [UInt8] {
        var text = Self.line("owner", [owner.rawValue]) + Self.line("starts", [starts.count] + starts.numbers)
        for number in starts.numbers {
            if let state = startStates[number] { text += Self.line("start-state", [number] + state.numbers) }
        }
        if isNew, ownMark.term == 0 { text += Self.line("new", [1]) }
        text += Self.line("progress", [repairIndex] + ownMark.numbers)
        if committed.index > 0 { text += Self.line("committed", [committed.term, committed.index]) }
        for (peer, record) in last {
            text += Self.line("peer", [peer.rawValue, record.startCount, record.startNumber])
            text += Self.line("peer-progress", [peer.rawValue, record.repairIndex] + record.mark.numbers)
        }
        for (peer, count) in meetings { text += Self.line("met", [peer.rawValue, count]) }
        if let refusedBy { text += Self.line("refused-by", [refusedBy.rawValue]) }
        if clusterID != 0 { text += Self.line("cluster", [clusterID]) }
        if let divergedFrom { text += Self.line("diverged-from", [divergedFrom.rawValue]) }
        if isRecovered { text += Self.line("recovered", [1]) }
        for peer in recoveredPeers { text += Self.line("recovered-peer", [peer.rawValue]) }
        if let doubt { text += Self.line("doubt", [doubt.rawValue]) }
        if let stamp { text += Self.line("saved", [stamp.inode, stamp.seconds]) }
        return Self.withHeader(text)
    }

    /// The file of a restored node, whose first start adds the owner.
    package static func file(clusterID: UInt64) -> [UInt8] { withHeader(line("cluster", [clusterID])) }

    /// Returns the owner in a file, even a damaged one, and the nodes that it has been linked to.
    package static func nodes(inFile file: [UInt8]) -> (owner: NodeID, peers: [NodeID])? {
        let lines = lines(of: file)
        func ids(_ name: String) -> [NodeID] { lines.filter { $0.name == name }.map { NodeID($0.numbers[0]) } }
        return ids("owner").first.map { (owner: $0, peers: ids("peer")) }
    }

    private static func withHeader(_ text: String) -> [UInt8] {
        Array("\(headerPrefix)\(version) \(Checksum.crc32c(Array(text.utf8)))\n\(text)".utf8)
    }

    private static func line(_ name: String, _ numbers: [UInt64]) -> String {
        numbers.reduce(name) { "\($0) \($1)" } + "\n"
    }

    /// The lines that have a number.
    private static func lines(of text: [UInt8]) -> [(name: String, numbers: [UInt64])] {
        TextFile.Lines(text).compactMap { line in
            let words = line.split(separator: UInt8(ascii: " "))
            let numbers = words.dropFirst().compactMap { number($0) }
            return numbers.isEmpty ? nil : (String(decoding: words[0], as: UTF8.self), numbers)
        }
    }

    private static func number(_ digits: ArraySlice<UInt8>) -> UInt64? {
        var value: UInt64 = 0
        for digit in digits {
            guard (48...57).contains(digit), value <= (.max - UInt64(digit - 48)) / 10 else { return nil }
            value = value * 10 + UInt64(digit - 48)
        }
        return value
    }
}
