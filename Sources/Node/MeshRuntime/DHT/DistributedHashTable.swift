public import MeshCore
import MeshCryptography
package import MeshDHT

extension Mesh {
    /// The distributed hash table of this node's cluster.
    public var dht: DistributedHashTable { DistributedHashTable(host: services) }
}

/// A key-value store in which each value lives on the few nodes whose ids are closest to its key.
///
/// ```swift
/// try await mesh.dht.put("greeting", "hello")
/// let greeting = try await mesh.dht.get("greeting")?.value
/// ```
///
/// Values are signed, but not encrypted. Every request ends within its timeout, which is at most ten minutes.
public struct DistributedHashTable: Sendable {
    /// The size of the largest value in bytes, 256 KiB.
    package static var valueByteLimit: Int { DHT.valueByteLimit }
    /// The timeout of a request that has none of its own, 5 s.
    public static var defaultTimeout: Interval { .seconds(5) }

    let host: ServiceHost

    /// Stores a value, and returns once a majority of its replicas have it on disk.
    ///
    /// - Parameters:
    ///   - timeToLive: How long the value lives by the nodes' clocks; by default until it is replaced.
    ///   - replicas: The number of copies, from 1 to 16; by default 8. A smaller cluster has one on each node.
    ///   - expectedSequence: Makes the write a compare-and-swap: the ``Entry/sequence`` that the current value must
    ///     have, or 0 if the key must have no value.
    @discardableResult
    public func put(
        _ key: Key, _ value: Bytes, timeToLive: Interval? = nil, replicas: Int? = nil,
        ifSequence expectedSequence: UInt64? = nil, timeout: Interval = defaultTimeout
    ) async throws(Failure) -> Receipt {
        let write = DHT.Write(
            try key.address, value, timeToLive: timeToLive, replicas: replicas, expectedSequence: expectedSequence)
        return try await perform(write, timeout: timeout)
    }

    /// Deletes the value of a key, if it has one, by storing a tombstone in its place.
    ///
    /// - Parameter expectedSequence: The ``Entry/sequence`` that the current value must have.
    @discardableResult
    public func delete(
        _ key: Key, ifSequence expectedSequence: UInt64? = nil, timeout: Interval = defaultTimeout
    ) async throws(Failure) -> Receipt {
        try await perform(DHT.Write(try key.address, nil, expectedSequence: expectedSequence), timeout: timeout)
    }

    /// Returns the newest value that the nodes near a key have, or `nil` if a majority of them answer and it has none.
    ///
    /// - Parameter allowsStale: Whether to return the first authentic copy, which needs no majority but may have been
    ///   replaced or deleted.
    public func get(
        _ key: Key, allowsStale: Bool = false, timeout: Interval = defaultTimeout
    ) async throws(Failure) -> Entry? {
        let (address, command) = (try key.address, allowsStale ? DHT.Command.getStale : DHT.Command.get)
        guard case .found(let record) = try await request(timeout, { command($0, address, timeout) }) else {
            return nil
        }
        return Entry(record)
    }

    private func perform(_ write: DHT.Write, timeout: Interval) async throws(Failure) -> Receipt {
        let outcome = try await request(timeout) { .write(id: $0, write, timeout: timeout) }
        guard case .stored(let record, let replicas) = outcome else { throw .unconfirmed(silent: []) }
        return Receipt(sequence: record.sequence, replicas: replicas)
    }

    // MARK: - Watching

    /// Returns the state of a key and then its changes, until the reader or the node stops.
    ///
    /// Versions arrive in order, but one that is replaced quickly may be skipped.
    public func watch(_ key: Key) throws(Failure) -> AsyncStream<Change> {
        let (address, service) = (try key.address, try service)
        if let problem = address.problem { throw .invalid(problem) }
        let id = UInt64.random(in: .min ... .max)
        let outputs = service.events { Change($0, ofWatch: id) != nil }
        if let error = service.post(.watch(id: id, address)) { throw .node(error) }
        let (changes, continuation) = AsyncStream.makeStream(
            of: Change.self, bufferingPolicy: .bufferingNewest(host.configuration.maxEvents))
        let task = Task {
            for await output in outputs {
                if let change = Change(output, ofWatch: id) { continuation.yield(change) }
            }
            continuation.finish()
            service.post(.unwatch(id: id))
        }
        continuation.onTermination = { _ in task.cancel() }
        return changes
    }

    // MARK: - Queries

    /// Asks every member, this node included, and returns when all have answered or the timeout has passed.
    ///
    /// Every node answers the topic `stats` with the size of its store as JSON. A payload has at most 64 KiB.
    public func query(
        _ topic: Bytes, _ payload: Bytes = Bytes(), timeout: Interval = defaultTimeout
    ) async throws(Failure) -> QueryResult {
        let outcome = try await request(timeout) { .query(id: $0, topic: topic, payload, timeout: timeout) }
        guard case .gathered(let responses, let silent) = outcome else { throw .timedOut(silent: []) }
        return QueryResult(responses, silent: silent)
    }

    /// Answers the queries of a topic, one at a time, until the returned task is cancelled or the node stops.
    ///
    /// A topic has one handler per node. A query may reach it more than once.
    ///
    /// - Parameter handler: Takes the payload and the asking node. It returns at most 64 KiB, or `nil` to decline.
    public func serve(
        _ topic: Bytes, _ handler: @escaping @Sendable (Bytes, NodeID) async -> Bytes?
    ) throws(Failure) -> Task<Void, Never> {
        guard topic != DHT.statisticsTopic else { throw .invalid("every node answers the topic \(topic) itself") }
        let service = try service
        let outputs = service.events { if case .asked(let question) = $0 { question.topic == topic } else { false } }
        if let error = service.post(.serve(topic: topic, true)) { throw .node(error) }
        return Task { [host] in
            for await case .asked(let question) in outputs {
                let answer = await handler(question.payload, question.asker)
                if let answer, answer.count > DHT.queryByteLimit {
                    host.configuration.problems.report(
                        .messageIgnored, subject: "dht", "an answer to \(topic) exceeds 64 KiB, so it was not sent")
                }
                service.post(.respond(question: question.id, answer))
            }
            service.post(.serve(topic: topic, false))
        }
    }

    // MARK: - Requests

    private var service: Service<DHT.Node> {
        get throws(Failure) {
            do throws(MeshError) { return try host.service(.dht) } catch { throw .node(error) }
        }
    }

    private func request(
        _ timeout: Interval, _ command: (UInt64) -> DHT.Command
    ) async throws(Failure) -> DHT.Outcome {
        let result: Result<DHT.Outcome, Failure>
        do throws(MeshError) {
            result = try await Mesh.awaitReply { reply in request(timeout, command) { reply(.success($0)) } }
        } catch {
            throw .node(error)
        }
        return try result.get()
    }

    /// Gives the machine a command; `reply` is called once, and must not block.
    package func request(
        _ timeout: Interval, _ command: (UInt64) -> DHT.Command,
        reply: @escaping @Sendable (Result<DHT.Outcome, Failure>) -> Void
    ) {
        if let refusal = host.writeRefusal, case .write = command(0) { return reply(.failure(.node(refusal))) }
        let running: Service<DHT.Node>
        do throws(Failure) { running = try service } catch { return reply(.failure(error)) }
        // The machine counts its timeout in ticks, which a busy node delivers late.
        running.request(timeout: min(max(timeout, .zero), DHT.timeoutLimit) * 2 + .seconds(5), command) { result in
            switch result {
            case .success(.done(_, .failed(let failure))): reply(.failure(Failure(failure)))
            case .success(.done(_, let outcome)): reply(.success(outcome))
            case .success: reply(.failure(.node(.outcomeUnknown)))
            case .failure(let error): reply(.failure(.node(error)))
            }
        }
    }
}
