import MeshCore

/// Drives the state machine of one channel, and signs and verifies on its behalf.
final class ChannelDriver {
    private var driver: NodeDriver<Channel.Node, ChannelStorage>
    private let name: Bytes
    private let signer: ChannelSigner
    private var pendingAppends: [UInt64: ChannelHost.AppendRequest] = [:]
    private var lastAppendID: UInt64 = 0
    private var changed: Set<Bytes> = []
    /// A cache of verified signatures, because a node that is catching up may receive the same batch several times.
    private var verified: Set<Channel.SignatureClaim> = []

    /// Starts a machine that was restored from the storage.
    init(_ name: Bytes, _ machine: Channel.Node, _ log: ChannelStorage, _ signer: ChannelSigner, at now: ClockReading) {
        self.name = name
        self.signer = signer
        driver = NodeDriver(machine, recordStore: log)
        driver.take(.restarted, at: now)
    }

    var machine: Channel.Node { driver.machine }

    /// The next time at which ``settle(at:into:)`` must be called, or `nil` if there is none.
    var nextDeadline: Instant? {
        guard let appendRequest = pendingAppends.values.map(\.deadline).min() else { return driver.nextDeadline }
        return driver.nextDeadline.map { min($0, appendRequest) } ?? appendRequest
    }

    func take(_ input: Input<Channel.Node>, at now: ClockReading) { driver.take(input, at: now) }

    /// Edits streams atomically.
    func append(_ appendRequest: ChannelHost.AppendRequest, at now: ClockReading) {
        let editRequests = appendRequest.editRequests(driver.machine)
        guard !editRequests.isEmpty else { return appendRequest.reply(.success(0)) }
        lastAppendID += 1
        pendingAppends[lastAppendID] = appendRequest
        driver.take(.command(.append(id: lastAppendID, editRequests, others: appendRequest.others)), at: now)
        appendRequest.didSubmit?(driver.machine, lastAppendID)
    }

    /// Persists all pending records, and collects the messages that may then be sent.
    ///
    /// After an error, the records and effects stay queued for the next call.
    ///
    /// - Returns: The streams that have changed.
    func settle(at now: ClockReading, into envelopes: inout [ChannelEnvelope]) throws(FileError) -> Set<Bytes> {
        repeat {
            drainEffects(at: now, into: &envelopes)
            try driver.settle(at: now)
            drainEffects(at: now, into: &envelopes)
            // A signature request that was waiting for the disk produces another record.
        } while driver.isWaitingForDisk
        for (id, appendRequest) in pendingAppends where appendRequest.deadline <= now.elapsed {
            finish(id, .failure(.outcomeUnknown))
        }
        if driver.machine.waitingCount == 0 || verified.count > 65_536 { verified = [] }
        defer { changed = [] }
        return changed
    }

    /// Ends the appends that wait, whose edits may already be stored here or at a peer.
    func failAppends(_ error: MeshError) {
        for id in Array(pendingAppends.keys) { finish(id, .failure(error.isDefinite ? .outcomeUnknown : error)) }
    }

    private func drainEffects(at now: ClockReading, into envelopes: inout [ChannelEnvelope]) {
        while let departure = driver.nextOutgoingEffect() {
            switch departure {
            case .send(let message, to: let peer): envelopes.append(ChannelEnvelope(message, of: name, to: peer))
            case .output(let output): handle(output, at: now)
            }
        }
    }

    private func handle(_ output: Channel.Output, at now: ClockReading) {
        switch output {
        case .sign(let hash):
            driver.take(.command(.signed(hash, signer.signature(of: hash, in: name))), at: now)
        case .judge(let ticket, let claims):
            let results = claims.map { claim in
                verified.contains(claim) || signer.verify(claim, in: name) && verified.insert(claim).inserted
            }
            driver.take(.command(.judged(ticket: ticket, results)), at: now)
        case .applied(let batch): for operation in batch.operations { changed.insert(operation.stream) }
        case .recalled: changed.formUnion(driver.machine.streams)
        case .held(let id, _, let count): finish(id, .success(count))
        case .refused(let id, .tooLarge): finish(id, .failure(.tooLarge))
        case .refused(let id, let reason): finish(id, .failure(.configuration("\(reason)")))
        case .appeared, .disappeared: changed.insert(ChannelHost.presenceStream)
        case .forked, .ignored: break
        }
    }

    private func finish(_ id: UInt64, _ result: Result<Int, MeshError>) {
        pendingAppends.removeValue(forKey: id)?.reply(result)
    }
}
