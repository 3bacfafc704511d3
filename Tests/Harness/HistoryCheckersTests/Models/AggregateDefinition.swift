import HistoryCheckers

/// What an aggregate checker must accept, stated by enumeration and without regard to cost.
struct AggregateDefinition {
    let type: SmallType
    let allows: ([SmallOperation]) -> Bool

    init?(_ model: History.Model) {
        switch model {
        case .counter: (type, allows) = (.counter, Self.boundsHold)
        case .pnCounter: (type, allows) = (.counter, Self.lastSumIsPossible)
        case .set: (type, allows) = (.set(removes: false), Self.lastReadIsComplete)
        case .setFull: (type, allows) = (.set(removes: false), Self.nothingIsLost)
        case .totalQueue: (type, allows) = (.queue(isOrdered: false), Self.everythingLeaves)
        case .bank:
            (type, allows) = (
                Self.bank,
                { $0.successful("read").allSatisfy { $0.result.reduce(0, +) == 4 && $0.result.min() ?? 0 >= 0 } }
            )
        case .longFork: (type, allows) = (Self.flags, Self.readsAreComparable)
        case .uniqueIDs:
            (type, allows) = (
                Self.generator,
                { Set($0.successful("generate").map(\.result)).count == $0.successful("generate").count }
            )
        case .echo: (type, allows) = (Self.echo, { $0.successful("echo").allSatisfy { $0.result == [$0.argument] } })
        case .kafka: (type, allows) = (Self.log, Self.oneLogExplainsAll)
        case _: return nil
        }
    }

    private static func sums(for read: SmallOperation, _ operations: [SmallOperation]) -> [Int] {
        operations.attempted("add").filter { $0.invoked < read.completed }.reduce([0]) { sums, add in
            sums.map { $0 + add.argument } + (add.precedes(read) ? [] : sums)
        }
    }

    private static func boundsHold(_ operations: [SmallOperation]) -> Bool {
        operations.successful("read").allSatisfy { read in
            let sums = sums(for: read, operations)
            return sums.contains { $0 <= read.result[0] } && sums.contains { $0 >= read.result[0] }
        }
    }

    private static func lastSumIsPossible(_ operations: [SmallOperation]) -> Bool {
        operations.successful("read").suffix(1).allSatisfy { sums(for: $0, operations).contains($0.result[0]) }
    }

    private static func wasAdded(_ read: SmallOperation, _ operations: [SmallOperation]) -> Bool {
        read.result.allSatisfy { element in
            operations.attempted("add").contains { $0.argument == element && $0.invoked < read.completed }
        }
    }

    private static func lastReadIsComplete(_ operations: [SmallOperation]) -> Bool {
        guard let last = operations.successful("read").last else { return true }
        return wasAdded(last, operations)
            && operations.successful("add").allSatisfy { !$0.precedes(last) || last.result.contains($0.argument) }
    }

    private static func nothingIsLost(_ operations: [SmallOperation]) -> Bool {
        let reads = operations.successful("read")
        guard let last = reads.last else { return true }
        return lastReadIsComplete(operations)
            && reads.allSatisfy {
                wasAdded($0, operations) && (!$0.precedes(last) || $0.result.allSatisfy(last.result.contains))
            }
    }

    private static func everythingLeaves(_ operations: [SmallOperation]) -> Bool {
        var left = operations.successful("enqueue").map(\.argument)
        for dequeue in operations.successful("dequeue") {
            guard let element = dequeue.result.first else { continue }
            let enqueues = operations.attempted("enqueue").filter { $0.invoked < dequeue.completed }
            guard enqueues.contains(where: { $0.argument == element }) else { return false }
            if let index = left.firstIndex(of: element) { left.remove(at: index) }
        }
        return left.count <= operations.count { $0.function == "dequeue" && $0.outcome == .info }
    }

    private static func readsAreComparable(_ operations: [SmallOperation]) -> Bool {
        let reads = operations.successful("read").map { Set($0.result) }
        return reads.allSatisfy { one in reads.allSatisfy { one.isSubset(of: $0) || $0.isSubset(of: one) } }
    }

    /// Results are pairs of offset and message.
    private static func oneLogExplainsAll(_ operations: [SmallOperation]) -> Bool {
        func pairs(_ operation: SmallOperation) -> [[Int]] {
            stride(from: 0, to: operation.result.count, by: 2).map { Array(operation.result[$0...$0 + 1]) }
        }
        let (sends, polls) = (operations.successful("send"), operations.successful("poll"))
        let log = Set((sends + polls).flatMap(pairs))
        guard Set(log.map { $0[0] }).count == log.count, Set(log.map { $0[1] }).count == log.count else { return false }
        for send in sends
        where sends.contains(where: { $0.process == send.process && $0.precedes(send) && $0.result[0] > send.result[0] }
        ) {
            return false
        }
        let polled = Set(polls.flatMap(pairs))
        for poll in polls {
            for pair in pairs(poll)
            where !operations.attempted("send").contains(where: {
                $0.argument == pair[1] && $0.invoked < poll.completed
            }) {
                return false
            }
        }
        for operation in operations where operation.function == "poll" && operation.outcome == .ok {
            let before = operations.filter {
                $0.function == "poll" && $0.process == operation.process && $0.invoked < operation.invoked
            }
            let unbroken = before.reversed().prefix { $0.outcome == .ok }.reversed() + [operation]
            let offsets = unbroken.flatMap(pairs).map { $0[0] }
            for (one, next) in zip(offsets, offsets.dropFirst())
            where next <= one || log.contains(where: { one < $0[0] && $0[0] < next }) {
                return false
            }
        }
        return sends.allSatisfy { send in polled.contains(send.result) || !polled.contains { $0[0] > send.result[0] } }
    }
}

// MARK: - Workloads

extension AggregateDefinition {
    /// A transfer with `second` 0 only withdraws.
    private static let bank = SmallType(
        initial: [[2, 2], []],
        choose: { random, _ in
            SmallOperation(
                function: random.oneIn(2) ? "read" : "transfer", argument: random.below(5) - 2, second: random.below(5))
        },
        run: { operation, state in
            if operation.function == "read" { return state[0] }
            state[0] = [
                state[0][0] - operation.argument, state[0][1] + (operation.second == 0 ? 0 : operation.argument),
            ]
            return []
        },
        spell: { operation, isResult in
            if operation.function == "transfer" { return ["from": 0, "to": 1, "amount": .init(operation.argument)] }
            return isResult ? [0: .init(operation.result[0]), 1: .init(operation.result[1])] : .null
        })

    /// A read with `second` 0 misses the oldest write.
    private static let flags = SmallType(
        choose: { random, unique in
            SmallOperation(
                function: random.below(7) < unique ? "read" : "write", argument: unique, second: random.below(2))
        },
        run: { operation, state in
            if operation.function == "write" { state[0].append(operation.argument) }
            return operation.second == 0 ? Array(state[0].dropFirst()) : Array(state[0].prefix(1))
        },
        spell: { operation, isResult in
            if operation.function == "write" { return [["w", .init(operation.argument), 1]] }
            return .list((1...7).map { ["r", .init($0), isResult && operation.result.contains($0) ? 1 : .null] })
        })

    private static let generator = SmallType(
        choose: { _, _ in SmallOperation(function: "generate") },
        run: { _, state in
            state[0].append(0)
            return [state[0].count]
        },
        spell: { operation, isResult in isResult ? .init(operation.result[0]) : .null })

    private static let echo = SmallType(
        choose: { random, unique in SmallOperation(function: "echo", argument: unique, second: random.below(8)) },
        run: { operation, _ in [operation.second == 0 ? 0 : operation.argument] },
        spell: { operation, isResult in .init(isResult ? operation.result[0] : operation.argument) })

    /// The second key holds the position from which the next poll of any client reads two messages.
    private static let log = SmallType(
        initial: [[], [0]],
        choose: { random, unique in SmallOperation(function: random.oneIn(2) ? "send" : "poll", argument: unique) },
        run: { operation, state in
            if operation.function == "send" {
                state[0].append(operation.argument)
                return [2 * state[0].count, operation.argument]
            }
            let messages = state[0].enumerated().dropFirst(state[1][0]).prefix(2)
            state[1][0] += messages.count
            return messages.flatMap { [2 * $0.offset + 2, $0.element] }
        },
        spell: { operation, isResult in
            if operation.function == "send" {
                return [["send", 1, isResult ? SmallType.list(operation.result) : .init(operation.argument)]]
            }
            let pairs = stride(from: 0, to: operation.result.count, by: 2).map {
                SmallType.list(Array(operation.result[$0...$0 + 1]))
            }
            return isResult ? [["poll", ["1": .list(pairs)]]] : [["poll"]]
        })
}

extension [SmallOperation] {
    fileprivate func successful(_ function: String) -> Self { filter { $0.function == function && $0.outcome == .ok } }

    fileprivate func attempted(_ function: String) -> Self { filter { $0.function == function && $0.outcome != .fail } }
}
