import MeshCore

/// Fetching pages. A follower has one transfer in progress, so its file never goes back.
extension Replica {
    struct Download {
        let source: UInt64
        let spool: Store.Spool
        /// Whether the source has the latest contents, as opposed to being a follower that is ahead.
        let isFromWriter: Bool
        /// The checksum that the source had announced, and the questions that were open, when it began.
        let announced: UInt64
        let questions: [UInt64]
        /// The last request, and when it was sent.
        var request: ReplicaMessage.Request
        var requestedAt: Instant = .zero
        var transfer: Transfer?
        var receivedCount: Int = 0
        var retry: (time: Instant, pause: Interval) = (.zero, Replica.retryPauses.first)
        /// Whether the pages were checked, and the present contents saved if necessary.
        var isPrepared: Bool = false
        var copy: String?
    }

    /// The first and the longest wait for a chunk; the first allows for a link of 64 KB per second.
    fileprivate static var retryPauses: (first: Interval, last: Interval) { (.seconds(1), .seconds(16)) }
    /// The time for which one window may occupy a link; a part of the shortest election timeout that nodes have.
    private static var windowTime: Interval { .milliseconds(100) }

    /// The bytes of the transfer in progress.
    package var progress: (received: Int, total: Int)? {
        download.flatMap { download in download.transfer.map { (download.receivedCount, $0.byteCount) } }
    }

    mutating func advanceDownload(at now: Instant) throws(Store.Failure) {
        guard !record.isWriter, !store.isWritable else { return }
        if let download, download.request.checksum != checksum || givesWay(download, at: now) { self.download = nil }
        if let download {
            if download.receivedCount == download.transfer?.byteCount {
                try install(download, at: now)
            } else if now >= download.retry.time {
                self.download?.retry.pause = min(download.retry.pause * 2, Self.retryPauses.last)
                requestMore(chunkCount: 1, at: now)
            }
        }
        guard download == nil, now >= nextDownload, let source = source(at: now) else { return }
        let isInDoubt: Bool = record.hasOwnChanges || isDamaged || syncedAt == nil || !questions.open.isEmpty
        let (announced, isFromWriter): (UInt64, Bool) = (source.status.checksum, hasLatestContents(source, at: now))
        guard isInDoubt || !isFromWriter || announced != checksum && announced != fetchedFor else { return }
        download = Download(
            source: source.member, spool: try store.spool(of: []), isFromWriter: isFromWriter, announced: announced,
            questions: questions.open,
            request: newRequest())
        requestMore(chunkCount: 2, at: now)
    }

    /// A transfer gives way to one from another member if it has not begun, or if its own has fallen silent.
    private func givesWay(_ download: Download, at now: Instant) -> Bool {
        guard let source = source(at: now), source.member != download.source else { return false }
        return download.transfer == nil || peers[download.source].map { isReachable($0, at: now) } != true
    }

    private func newRequest(summary: PageTable.Summary? = nil) -> ReplicaMessage.Request {
        ReplicaMessage.Request(
            id: store.randomNumber(), checksum: checksum, lineage: record.hasOwnChanges ? 0 : record.lineage,
            position: position, summary: summary)
    }

    private func hasLatestContents(_ peer: Peer, at now: Instant) -> Bool {
        guard record.isSuccessor else { return isWriting(peer, at: now) }
        return isReachable(peer, at: now) && peer.term == record.term && peer.status.checksum == record.term.base
    }

    /// The writer, or else the newest follower if that is ahead.
    func source(at now: Instant) -> Peer? {
        peers.values.first { hasLatestContents($0, at: now) } ?? newerFollower(at: now)
    }

    func newerFollower(at now: Instant) -> Peer? {
        members.filter { peer in
            let isSame: Bool =
                record.hasContents
                && (peer.status.checksum == checksum || attempt?.isClaim == true && table.hasHad(peer.status.checksum))
            return isReachable(peer, at: now) && !peer.status.isWriter && peer.term == record.term
                && peer.status.position > position && !isSame
        }.max { $0.status.position < $1.status.position }
    }

    private mutating func requestMore(chunkCount: Int, at now: Instant) {
        guard var current = download else { return }
        (current.request.offset, current.request.chunkCount) = (current.receivedCount, chunkCount)
        (current.requestedAt, current.retry.time) = (now, now + current.retry.pause)
        download = current
        send(.request(current.request), to: current.source)
    }

    /// Begins again with a summary, under a new id so that no late chunk is mistaken for one of the new transfer.
    mutating func restartDownload(_ id: UInt64, at now: Instant) {
        guard let former = download, former.request.id == id else { return }
        guard former.transfer == nil else { return download = nil }
        let request: ReplicaMessage.Request = newRequest(summary: table.summary)
        download?.request = request
        requestMore(chunkCount: 2, at: now)
    }

    mutating func take(_ bytes: Bytes, at offset: Int, of transfer: Transfer, _ id: UInt64, _ now: Instant)
        throws(Store.Failure)
    {
        guard var current = download, current.request.id == id, offset == current.receivedCount,
            offset + bytes.count <= transfer.byteCount
        else { return }
        // A source that has restarted may have made another transfer for a repeated request.
        guard current.transfer ?? transfer == transfer else { return download = nil }
        suspendDownloads(at: now)
        try store.append(bytes.storage, to: current.spool)
        (current.transfer, current.request.summary) = (transfer, nil)
        current.receivedCount += bytes.count
        current.retry = (now + Self.retryPauses.first, Self.retryPauses.first)
        (download, nextDownload) = (current, now)
        let count: Int = current.request.chunkCount
        guard current.receivedCount < transfer.byteCount,
            current.receivedCount >= current.request.offset + count * ReplicaMessage.chunkSize
        else { return }
        if let timeout = attempt?.timeout { attempt?.deadline = now + timeout }
        let isFast: Bool = now - current.requestedAt < Self.windowTime
        requestMore(chunkCount: isFast ? min(2 * count, ReplicaMessage.windowLimit) : max(2, count / 2), at: now)
    }

    /// Precedes work on the disk, so that a failure ends the download, and the next does not follow at once.
    private mutating func suspendDownloads(at now: Instant) { (download, nextDownload) = (nil, now + Self.silence) }

    private mutating func install(_ complete: Download, at now: Instant) throws(Store.Failure) {
        guard let transfer = complete.transfer else { return }
        suspendDownloads(at: now)
        var current: Download = complete
        let present: UInt64 = checksum
        if transfer.checksum != present, !current.isPrepared {
            let pages: [PageChanges.Page] = try store.hashes(in: current.spool, pageSize: transfer.pageSize)
            guard table.checksum(with: pages, pageCount: transfer.pageCount) == transfer.checksum else {
                return notices.append(.damagedTransfer)
            }
            // A file with one page has no table.
            if !transfer.isContinuation, table.pageCount > 1 { current.copy = try store.keepCopy() }
            current.isPrepared = true
        }
        // First, so that the file has a position whether or not a crash interrupts this.
        try change { $0.mark(transfer.checksum, at: transfer.position, keeping: present) }
        if transfer.checksum != present {
            guard try store.install(current.spool, of: transfer) else { return download = current }
            try refresh(at: now)
            if let name = current.copy, !store.discardCopyIfContained(name) { notices.append(.keptCopy(name: name)) }
            guard checksum == transfer.checksum else { return notices.append(.damagedTransfer) }
        }
        try change { record in
            (record.hasOwnChanges, record.hasContents) = (false, true)
            record.takeLineage(of: transfer)
        }
        (nextDownload, isDamaged) = (now, false)
        guard current.isFromWriter else { return notices.append(.caughtUpWithFollower) }
        noteSync(at: now)
        fetchedFor = current.announced
        questions.open.removeAll { current.questions.contains($0) }
        questions.answered = Array((questions.answered + current.questions).suffix(ReplicaMessage.questionLimit))
    }

}
