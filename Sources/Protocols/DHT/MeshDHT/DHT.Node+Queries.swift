package import MeshCore
import MeshCryptography

extension DHT {
    /// The topic that every node answers itself, with the size of its store as JSON.
    package static var statisticsTopic: Bytes { "stats" }

    /// A query of this node that is gathering answers.
    struct Query: Sendable {
        let request: UInt64
        let message: Message
        let timeoutTicks: Int
        var age: Int = 0
        var silent: SortedMap<NodeID, Bool> = SortedMap()
        var responses: [Response] = []
    }

    /// A query that was passed to the application.
    struct ReceivedQuestion: Sendable {
        let asker: NodeID
        let call: UInt64
        /// The response, once the application has given it.
        var response: Message?
    }
}

/// Sends a query to all nodes and gathers their answers.
extension DHT.Node {
    /// How many questions are remembered.
    private static var questionLimit: Int { 256 }

    mutating func startQuery(
        _ id: UInt64, _ topic: Bytes, _ payload: Bytes, _ timeout: Interval, _ outbox: inout Effects
    ) {
        let call = takeNumber()
        var query = DHT.Query(
            request: id, message: .query(call: call, topic: topic, payload), timeoutTicks: Self.ticks(in: timeout))
        for node in otherNodes + [own.node] {
            query.silent[node] = true
            send(query.message, to: node, &outbox)
        }
        queries[call] = query
    }

    mutating func tickQueries(_ outbox: inout Effects) {
        let period = Self.ticks(in: settings.requestTimeout / 2)
        for (call, query) in queries {
            guard query.age < query.timeoutTicks else {
                finishQuery(call, &outbox)
                continue
            }
            queries[call]?.age += 1
            guard (query.age + 1) % period == 0 else { continue }
            for node in query.silent.keys { send(query.message, to: node, &outbox) }
        }
    }

    mutating func handleResponse(_ call: UInt64, _ answer: Bytes?, from node: NodeID, _ outbox: inout Effects) {
        let (index, isPresent) = queries.position(of: call)
        guard isPresent else { return }
        let isComplete = queries.updateValue(at: index) { query in
            if query.silent.removeValue(forKey: node) != nil {
                query.responses.append(DHT.Response(node: node, value: answer))
            }
            return query.silent.isEmpty
        }
        if isComplete { finishQuery(call, &outbox) }
    }

    private mutating func finishQuery(_ call: UInt64, _ outbox: inout Effects) {
        guard let query = queries.removeValue(forKey: call) else { return }
        let responses = query.responses.sorted { $0.node < $1.node }
        #if MUTANTS
        if Mutant.dhtSilentNodesUnnamed.isEnabled {
            return outbox.output(.done(id: query.request, .gathered(responses, silent: [])))
        }
        #endif
        outbox.output(.done(id: query.request, .gathered(responses, silent: query.silent.keys)))
    }

    mutating func handleQuery(
        _ call: UInt64, _ topic: Bytes, _ payload: Bytes, from node: NodeID, _ outbox: inout Effects
    ) {
        if topic == DHT.statisticsTopic { return send(.response(call: call, statistics), to: node, &outbox) }
        if let known = questions.values.first(where: { $0.asker == node && $0.call == call }) {
            if let response = known.response { send(response, to: node, &outbox) }
            return
        }
        guard topics.contains(topic) else { return send(.response(call: call, nil), to: node, &outbox) }
        if questions.count >= Self.questionLimit, let oldest = questions.keys.first { questions[oldest] = nil }
        let id = takeNumber()
        questions[id] = DHT.ReceivedQuestion(asker: node, call: call)
        outbox.output(.asked(DHT.Question(id: id, asker: node, topic: topic, payload: payload)))
    }

    /// Sends the application's answer; one that is too long counts as declined.
    mutating func respond(to id: UInt64, _ answer: Bytes?, _ outbox: inout Effects) {
        guard let question = questions[id], question.response == nil else { return }
        let response = Message.response(call: question.call, answer?.count ?? 0 <= DHT.queryByteLimit ? answer : nil)
        questions[id]?.response = response
        send(response, to: question.asker, &outbox)
    }

    private var statistics: Bytes {
        var values = 0
        store.visit { _, record in if record.value(at: now) != nil { values += 1 } }
        let sizes = "\"values\":\(values),\"records\":\(store.count),\"bytes\":\(store.byteCount)"
        return Bytes("{\(sizes),\"watches\":\(watches.count),\"subscriptions\":\(subscribers.count)}")
    }
}
