package import MeshCore

/// Records how each kind of operation, node, key and client was served, so that none of them answers for another.
///
/// Every front end feeds one, and takes the rows about clients in its ``EvidenceAccount`` from it.
package struct ServiceLedger: Sendable {
    /// An operation, or one read or write of a transaction; the caller numbers the kinds, nodes, keys and clients.
    package struct Request: Sendable {
        package var client: Int
        package var node: Int?
        package var kind: Int?
        package var key: Int?
        package var isWrite: Bool
        package var time: Instant

        package init(client: Int, node: Int?, kind: Int?, key: Int?, isWrite: Bool, time: Instant) {
            (self.client, self.node, self.kind, self.key) = (client, node, kind, key)
            (self.isWrite, self.time) = (isWrite, time)
        }
    }

    package enum Scope: UInt8, CaseIterable, Sendable {
        /// All operations, and then all reads or all writes.
        case all, access
        case kind, node, key, client
    }

    /// The requests that one row is about; nodes and keys have one row for reads and one for writes.
    package struct Part: Equatable, Sendable {
        package let scope: Scope
        package let number: Int
        package let isWrite: Bool

        package init(_ scope: Scope, _ number: Int = 0, isWrite: Bool = false) {
            (self.scope, self.number, self.isWrite) = (scope, number, isWrite)
        }

        fileprivate var value: Value {
            Value(small: Int64(number) << 4 | Int64(scope.rawValue) << 1 | (isWrite ? 1 : 0))
        }
    }

    /// What became of the requests of a part.
    package struct Track: Sendable {
        package let part: Part
        /// The first request; for the reads of a key, the first write if that is earlier.
        package let firstUse: Instant
        package fileprivate(set) var requestCount: Int64 = 0
        package fileprivate(set) var lastAsked: Instant = ServiceLedger.never
        /// The latest request that has succeeded.
        package fileprivate(set) var lastSuccess: Request?
        /// The latest request that a node has refused.
        package fileprivate(set) var lastRefusal: Request?

        /// The successes, which for a node or a client include refusals, and the requests up to the last one.
        var answerCount: Int64 = 0
        var requestCountAtAnswer: Int64 = 0
        var lastAnswer: Instant = ServiceLedger.never
        var longestTimeBetweenAnswers: Interval = .zero
        /// The requests since the last answer that nothing excuses.
        var misses: (count: Int64, first: Instant, last: Instant)?
        /// The longest that misses have lasted before an answer.
        var longestPause: Interval = .zero
        /// How often a node has served again just after another one.
        var turnCount: Int = 0
        var successCount: Int = 0
        /// The last event that was counted, so that the steps of one transaction count once.
        fileprivate var event: Int = 0

        /// The requests since the last answer, whether or not a fault excuses them.
        package var failureCount: Int64 { requestCount - requestCountAtAnswer }
        package var lastServed: Instant { lastSuccess?.time ?? ServiceLedger.never }

        fileprivate mutating func noteAnswer(at time: Instant) {
            if let misses { longestPause = max(longestPause, time - misses.first) }
            if answerCount > 0 { longestTimeBetweenAnswers = max(longestTimeBetweenAnswers, time - lastAnswer) }
            answerCount += 1
            (misses, requestCountAtAnswer, lastAnswer) = (nil, max(requestCount, answerCount), time)
        }
    }

    /// An instant before every request.
    package static var never: Instant { Instant(nanoseconds: -1) }
    /// How long a fault may take to show, since leases and leaders outlast its start; a cluster gets as long to start.
    package static var faultDelay: Interval { .seconds(1) }

    /// Whether the instants are times; otherwise they only give the order of the events.
    let hasTimes: Bool
    /// In the order of their first use; the first is that of all operations.
    package private(set) var tracks: [Track] = []
    private var numbers: Numbering = Numbering()
    private var event: Int = 0
    /// Whether the client of the current request got its previous one served.
    private var isClientServed: Bool = false
    /// For how long clients have been too busy for their operations since the last success, not counting faults.
    private(set) var busyTime: Interval = .zero
    private var lastSkipped: Instant?

    package init(hasTimes: Bool = true) { self.hasTimes = hasTimes }

    package subscript(part: Part) -> Track? { numbers.find(part.value).map { tracks[$0] } }

    /// Returns whether both reads and writes have succeeded since a fault had time to show.
    package func hasWorked(sinceFaultAt start: Instant) -> Bool {
        let reads: Instant = self[Part(.access)]?.lastServed ?? Self.never
        return min(reads, self[Part(.access, isWrite: true)]?.lastServed ?? Self.never) >= start + Self.faultDelay
    }

    /// Notes the first attempt of a request.
    ///
    /// A fault always excuses a node, a key or a client. It excuses the whole system only until that has been seen to
    /// work in spite of it.
    ///
    /// - Parameters:
    ///   - fault: When the faults last changed, if they may keep the answer from the client.
    ///   - isFurtherStep: Whether it belongs to the same transaction as the previous request.
    package mutating func didRequest(_ request: Request, during fault: Instant?, isFurtherStep: Bool = false) {
        if !isFurtherStep {
            event += 1
            isClientServed = self[Part(.client, request.client)].map { $0.lastServed >= $0.lastAsked } ?? false
        }
        let isExcused: Bool = fault.map { !hasWorked(sinceFaultAt: $0) } ?? false
        for rank in 0...Scope.client.rawValue {
            guard let index = uncountedTrack(of: request, rank) else { continue }
            // An outage of the whole system says nothing about a node, nor that of a node about a key.
            let isMiss: Bool =
                switch tracks[index].part.scope {
                case .all, .access, .kind: !isExcused
                case .node, .client: fault == nil && tracks[0].lastAnswer >= tracks[index].lastAsked
                case .key: fault == nil && isClientServed
                }
            tracks[index].requestCount += 1
            tracks[index].lastAsked = request.time
            guard isMiss else { continue }
            let misses = tracks[index].misses
            tracks[index].misses = ((misses?.count ?? 0) + 1, misses?.first ?? request.time, request.time)
        }
    }

    /// Notes that an operation is due while all of its clients wait.
    package mutating func didSkip(at time: Instant, during fault: Instant?) {
        let isExcused: Bool = fault.map { !hasWorked(sinceFaultAt: $0) } ?? false
        if !isExcused, let lastSkipped { busyTime = busyTime + (time - lastSkipped) }
        lastSkipped = isExcused ? nil : time
    }

    package mutating func didSucceed(_ request: Request, at time: Instant, isFurtherStep: Bool = false) {
        if !isFurtherStep { event += 1 }
        let previousNode: Int? = self[Part(.access, isWrite: request.isWrite)]?.lastSuccess?.node
        for rank in 0...Scope.client.rawValue {
            guard let index = uncountedTrack(of: request, rank) else { continue }
            if rank == Scope.node.rawValue, previousNode != request.node, let last = tracks[index].lastSuccess,
                time - last.time < Self.faultDelay
            {
                tracks[index].turnCount += 1
            }
            tracks[index].noteAnswer(at: time)
            tracks[index].successCount += 1
            if request.time >= tracks[index].lastServed { tracks[index].lastSuccess = request }
        }
        if request.isWrite, let key = request.key { expect(Part(.key, key), from: time) }
        (busyTime, lastSkipped) = (.zero, nil)
    }

    /// Notes an answer without service, such as a follower gives.
    package mutating func didRefuse(_ request: Request, at time: Instant, isFurtherStep: Bool = false) {
        if !isFurtherStep { event += 1 }
        for rank in Scope.node.rawValue...Scope.client.rawValue {
            guard let index = uncountedTrack(of: request, rank) else { continue }
            if rank != Scope.key.rawValue { tracks[index].noteAnswer(at: time) }
            tracks[index].lastRefusal = request
        }
    }

    /// Notes that a node has answered a client that had stopped waiting.
    package mutating func didAnswerLate(node: Int) {
        if let index = numbers.find(Part(.node, node).value) { tracks[index].misses = nil }
        if let index = numbers.find(Part(.node, node, isWrite: true).value) { tracks[index].misses = nil }
    }

    /// Gives a part a row, whether or not a client asks for it, and returns the index of its track.
    @discardableResult
    package mutating func expect(_ part: Part, from time: Instant) -> Int {
        let index: Int = numbers.add(part.value)
        if index == tracks.count { tracks.append(Track(part: part, firstUse: time)) }
        invariant(tracks[0].part.scope == .all, "a ledger begins with a request")
        return index
    }

    /// Returns the track of a request in one scope, unless it has none or has counted the current event.
    private mutating func uncountedTrack(of request: Request, _ rank: UInt8) -> Int? {
        let part: Part? =
            switch Scope(rawValue: rank) {
            case .all?: Part(.all)
            case .access?: Part(.access, isWrite: request.isWrite)
            case .kind?: request.kind.map { Part(.kind, $0, isWrite: request.isWrite) }
            case .node?: request.node.map { Part(.node, $0, isWrite: request.isWrite) }
            case .key?: request.key.map { Part(.key, $0, isWrite: request.isWrite) }
            case .client?: Part(.client, request.client)
            case nil: nil
            }
        guard let part else { return nil }
        let index: Int = expect(part, from: request.time)
        guard tracks[index].event != event else { return nil }
        tracks[index].event = event
        return index
    }
}
