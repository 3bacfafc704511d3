package import MeshCore

extension History {
    /// Who asked whom for what in a history, in the terms of a ``ServiceLedger``.
    ///
    /// A caller that knows more than the history says, such as whether a node replied, corrects the calls first.
    package struct Activity {
        package enum Ending: Sendable {
            case succeeded, refused, unanswered
            /// It failed as it would in a working system: by a mismatch, a held lock or an empty queue.
            case declined
        }

        package struct Call {
            package var client: Int
            package var node: Int?
            package var ending: Ending
            package var invoked: Instant
            package var completed: Instant
            /// When the faults last changed, if they may have kept the answer from the client.
            package var fault: Instant?
            /// The line of the invocation.
            package let line: Int
            fileprivate let steps: Range<Int>
        }

        /// One for each operation of the history; their instants are the positions of the events.
        package var calls: [Call] = []
        private var steps: [(kind: Int, key: Int?, isWrite: Bool)] = []
        private let history: History
        private var kinds: Numbering = Numbering()
        private var keys: Numbering = Numbering()
        private var nodes: Numbering = Numbering()
        private var clients: Numbering = Numbering()

        package init(_ history: History, hasIndependentKeys: Bool? = nil) {
            self.history = history
            let (verbs, values) = (history.verbs, history.values)
            let keys: [Value] = (try? history.separatingKeys(hasIndependentKeys ?? history.namesKeys))?.keys ?? []
            let (node, client) = (values.keyword("node"), values.keyword("client"))
            var periods = history.faultPeriods[...]
            for (index, ending) in history.endings(verbs).enumerated() {
                let (record, firstStep) = (history.records[index], steps.count)
                addSteps(of: record, verbs[index], key: keys.isEmpty ? .null : keys[index])
                let end: Int = record.completion.map { Int($0.position) } ?? history.eventCount
                while let period = periods.first, period.end <= record.invoked { periods.removeFirst() }
                let invoked = Instant(nanoseconds: Int64(record.invoked))
                calls.append(
                    Call(
                        client: clients.add(history.field(client, of: record) ?? record.process),
                        node: history.field(node, of: record).map { nodes.add($0) }, ending: ending, invoked: invoked,
                        completed: Instant(nanoseconds: Int64(end)),
                        fault: periods.first.flatMap { $0.start <= end ? invoked : nil },
                        line: Int(record.invocation.line), steps: firstStep..<steps.count))
            }
        }

        private mutating func addSteps(of record: Record, _ verb: Verb, key: Value) {
            let (values, firstStep) = (history.values, steps.count)
            if verb == .transaction, let elements = values.elements(record.input) {
                for element in elements {
                    guard let parts = values.elements(element), parts.count > 1 else { continue }
                    let isWrite: Bool = !Verb(values.name(parts[0])).isRead
                    steps.append((kinds.add(record.function, Value(isWrite)), keys.add(parts[1]), isWrite))
                }
            }
            // A Kafka client assigns itself keys without the servers.
            guard steps.count == firstStep, verb != .harness, verb != .assign, verb != .subscribe else { return }
            // The data of a history without keys counts as one key.
            let hasData: Bool = verb != .echo && verb != .generate && verb != .other
            steps.append((kinds.add(record.function), hasData ? keys.add(key) : nil, !verb.isRead))
        }

        /// Enters the calls in a ledger.
        package func ledger(hasTimes: Bool) -> ServiceLedger {
            var ledger = ServiceLedger(hasTimes: hasTimes)
            let answered: [Int] = calls.indices.filter { [.succeeded, .refused].contains(calls[$0].ending) }
            func position(_ index: Int) -> Int { Int(history.records[index].completion?.position ?? .max) }
            var pending = answered.sorted { position($0) < position($1) }[...]
            for index in 0...calls.count {
                while let first = pending.first,
                    index == calls.count || position(first) < history.records[index].invoked
                {
                    enterAnswer(to: calls[pending.removeFirst()], in: &ledger)
                }
                guard index < calls.count, calls[index].ending != .declined else { continue }
                let call: Call = calls[index]
                for step in call.steps {
                    let isFurther: Bool = step > call.steps.lowerBound
                    ledger.didRequest(request(step, of: call), during: call.fault, isFurtherStep: isFurther)
                }
            }
            return ledger
        }

        private func enterAnswer(to call: Call, in ledger: inout ServiceLedger) {
            for step in call.steps {
                let isFurther: Bool = step > call.steps.lowerBound
                if call.ending == .succeeded {
                    ledger.didSucceed(request(step, of: call), at: call.completed, isFurtherStep: isFurther)
                } else {
                    ledger.didRefuse(request(step, of: call), at: call.completed, isFurtherStep: isFurther)
                }
            }
        }

        private func request(_ step: Int, of call: Call) -> ServiceLedger.Request {
            ServiceLedger.Request(
                client: call.client, node: call.node, kind: steps[step].kind, key: steps[step].key,
                isWrite: steps[step].isWrite, time: call.invoked)
        }

        /// Returns the kinds of operation that never succeeded, with their numbers of attempts.
        package var failedKinds: [(name: String, count: Int, isOnlyDeclined: Bool)] {
            var tallies = [(count: Int, declined: Int, succeeded: Int)](repeating: (0, 0, 0), count: kinds.count)
            for call in calls {
                for step in call.steps {
                    tallies[steps[step].kind].count += 1
                    if call.ending == .declined { tallies[steps[step].kind].declined += 1 }
                    if call.ending == .succeeded { tallies[steps[step].kind].succeeded += 1 }
                }
            }
            return tallies.enumerated().filter { $0.element.succeeded == 0 }.map { kind, tally in
                (name(of: ServiceLedger.Part(.kind, kind)), tally.count, tally.declined * 2 > tally.count)
            }
        }

        package func name(of part: ServiceLedger.Part) -> String {
            func text(_ numbers: Numbering) -> String {
                history.values.label(numbers.entries[part.number].first.asKeyword)
            }
            switch part.scope {
            case .all, .access: return ""
            case .kind:
                let (function, isWrite) = kinds.entries[part.number]
                let name: String = function == .null ? "txn" : text(kinds)
                return name + (isWrite == .null ? "" : isWrite == Value(true) ? " that writes" : " that reads")
            case .node: return text(nodes)
            case .key: return keys.entries[part.number].first == .null ? "the data" : "key " + text(keys)
            case .client: return "client " + text(clients)
            }
        }
    }

    private func endings(_ verbs: [Verb]) -> [Activity.Ending] {
        func successes(_ verb: Verb) -> Int { indices.count { verbs[$0] == verb && records[$0].outcome == .ok } }
        let endsLocked = successes(.acquire) > successes(.release)
        let endsEmpty = successes(.enqueue) <= indices.count { verbs[$0] == .dequeue && records[$0].outcome != .fail }
        let errorName = values.keyword("error")
        return zip(records, verbs).map { record, verb in
            let isDeclined: Bool =
                switch (verb, record.outcome) {
                case (.cas, .fail): field(errorName, of: record).map { swapFailure($0) != nil } ?? true
                case (.acquire, .fail): endsLocked
                case (.dequeue, .fail): endsEmpty
                case _: false
                }
            return record.outcome == .ok ? .succeeded : isDeclined ? .declined : .unanswered
        }
    }
}

extension Verb {
    /// Whether the operation shows what earlier ones have written.
    fileprivate var isRead: Bool {
        self == .read || self == .dequeue || self == .drain || self == .poll || self == .listCommitted
    }
}
