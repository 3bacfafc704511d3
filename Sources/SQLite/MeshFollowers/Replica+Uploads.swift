import MeshCore

/// Sending pages. They are spooled first, so that a slow follower does not keep the writer's log from being reset.
extension Replica {
    struct Upload {
        let id: UInt64
        let transfer: Transfer
        let spool: Store.Spool
        var usedAt: Instant
    }

    /// How long a transfer waits for its follower; several times the longest pause between that one's retries.
    private static var uploadLifetime: Interval { .seconds(120) }

    mutating func serve(_ request: ReplicaMessage.Request, of member: UInt64, at now: Instant) throws(Store.Failure) {
        if uploads[member]?.id != request.id {
            try refresh(at: now)
            // The successor gets the last commits from the former writer, and anyone from a follower that is ahead.
            let isPredecessor: Bool = member == record.term.writer && checksum == record.term.base
            guard record.isWriter || isPredecessor || position > request.position else { return }
            uploads[member] = request.offset == 0 ? try makeUpload(for: request, at: now) : nil
        }
        uploads[member]?.usedAt = now
        guard let upload = uploads[member] else { return send(.unknown(id: request.id), to: member) }
        var offset: Int = min(request.offset, upload.transfer.byteCount)
        for _ in 0..<request.chunkCount {
            let end: Int = min(offset + ReplicaMessage.chunkSize, upload.transfer.byteCount)
            let bytes: Bytes = Bytes(try store.read(offset..<end, of: upload.spool))
            send(.chunk(id: upload.id, upload.transfer, offset: offset, bytes), to: member)
            guard end < upload.transfer.byteCount else { return }
            offset = end
        }
    }

    private func makeUpload(for request: ReplicaMessage.Request, at now: Instant) throws(Store.Failure) -> Upload? {
        let changes: (pages: [UInt32], changesSchema: Bool)? = table.changes(since: request.checksum)
        guard let pages = changes?.pages ?? request.summary.map({ table.pages(differingFrom: $0) }) else { return nil }
        let spool: Store.Spool = try store.spool(of: pages)
        let transfer: Transfer = Transfer(
            checksum: checksum, position: position, lineage: record.lineage,
            ancestors: request.lineage == record.lineage ? [] : record.ancestors, pageSize: table.pageSize,
            pageCount: table.pageCount, byteCount: store.byteCount(of: spool),
            isContinuation: changes != nil || continues(request.lineage, from: request.position),
            changesSchema: changes?.changesSchema ?? true)
        return Upload(id: request.id, transfer: transfer, spool: spool, usedAt: now)
    }

    mutating func expireUploads(at now: Instant) {
        for (member, upload) in uploads where now - upload.usedAt > Self.uploadLifetime { uploads[member] = nil }
    }
}
