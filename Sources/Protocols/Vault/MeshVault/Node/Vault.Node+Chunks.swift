import MeshCore
import MeshCryptography

/// Transfers the chunks of large values.
///
/// The receiver asks for each by its hash.
extension Vault.Node {
    /// The most chunks that one job has requested at a time.
    private static var window: Int { 4 }
    /// The retry intervals without a chunk after which they are requested again, from the next source.
    ///
    /// It is longer than for other messages, because repeated chunks would congest a slow link further.
    private static var retryTicks: Int { 4 }

    /// Collects the chunks of a value in the job, and returns whether that succeeded.
    ///
    /// Several peers may offer the same value at once, so the jobs of an object share their chunks and requests.
    mutating func download(
        _ value: Vault.Value, from sources: [NodeID], _ job: inout Job, _ outbox: inout Effects
    ) throws(Interruption) -> Bool {
        var download = job.download ?? Vault.Download(sources: sources)
        job.download = nil
        guard !value.chunks.isEmpty else { return true }
        let id = job.object
        let (stored, others) = (entries[id]?.object, jobs.values.filter { $0.object == id })
        var lacking: [Hash256] = []
        for hash in value.chunks where !job.chunks.contains(hash) {
            let chunk = stored?.chunk(hash) ?? others.first { $0.chunks.contains(hash) }?.chunks[hash]
            if let chunk { job.chunks[hash] = chunk } else { lacking.append(hash) }
        }
        guard !lacking.isEmpty else { return true }
        // A request of the application gives up before its timeout, so that it has time to avoid these sources.
        var isGivenUp = false
        if case .application = job.origin { isGivenUp = download.silentTicks >= 2 * Self.retryTicks }
        guard let source = download.sources.first, !isGivenUp else { return false }
        download.requested.removeAll { !lacking.contains($0) }
        for hash in lacking where download.requested.count < Self.window && !download.requested.contains(hash) {
            download.requested.append(hash)
            let isRequested = others.contains { $0.download?.requested.contains(hash) == true }
            if !isRequested || download.silentTicks >= Self.retryTicks {
                outbox.send(.fetch(object: id, hash), to: source)
            }
        }
        job.download = download
        throw .waiting
    }

    /// Counts a retry interval without a chunk.
    func retryDownload(_ job: inout Job) {
        guard var download = job.download else { return }
        download.silentTicks += 1
        if download.silentTicks % Self.retryTicks == 0, !download.sources.isEmpty {
            download.sources.append(download.sources.removeFirst())
            download.requested = []
        }
        job.download = download
    }

    mutating func handleFetch(_ hash: Hash256, of id: Hash256, from peer: NodeID, _ outbox: inout Effects) {
        var chunk = entries[id]?.object.chunk(hash)
        for key in jobs.keys where jobs[key]?.object == id {
            chunk = chunk ?? jobs[key]?.chunks[hash]
            // A write makes progress while its replicas download it.
            if jobs[key]?.round.record?.value.chunks.contains(hash) == true { jobs[key]?.idleTicks = 0 }
        }
        outbox.send(.chunk(object: id, hash, chunk), to: peer)
    }

    mutating func handleChunk(
        _ bytes: Bytes?, _ hash: Hash256, of id: Hash256, from peer: NodeID, at now: Instant, _ outbox: inout Effects
    ) {
        let waiting = jobs.filter { $0.value.object == id && $0.value.download?.requested.contains(hash) == true }
        guard !waiting.isEmpty else { return }
        var isAuthentic = bytes.map { Hash256(hashing: $0.storage) } == hash
        #if MUTANTS
        if Mutant.vaultChunkNotVerified.isEnabled { isAuthentic = bytes != nil }
        #endif
        if bytes != nil, !isAuthentic { outbox.output(.forgery(from: peer)) }
        for (key, _) in waiting {
            update(key, at: now, &outbox) { job in
                if isAuthentic {
                    job.chunks[hash] = bytes
                    job.download?.silentTicks = 0
                    job.idleTicks = 0
                } else if job.download?.sources.first == peer {
                    job.download?.sources.removeFirst()
                    job.download?.requested = []
                }
            }
        }
    }
}
