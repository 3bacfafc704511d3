import HistoryCheckers

/// A fast generator of test data, after Steele, Lea and Flood's SplitMix.
struct SmallRandom {
    var state: UInt64

    mutating func below(_ bound: Int) -> Int {
        state &+= 0x9e37_79b9_7f4a_7c15
        var bits = (state ^ state >> 30) &* 0xbf58_476d_1ce4_e5b9
        bits = (bits ^ bits >> 27) &* 0x94d0_49bb_1331_11eb
        return Int((bits ^ bits >> 31) % UInt64(bound))
    }

    mutating func oneIn(_ bound: Int) -> Bool { below(bound) == 0 }
}

/// An operation in the oracles' own terms, which share nothing with the checkers.
struct SmallOperation {
    var function: String
    var key: Int = 0
    var argument: Int = 0
    var second: Int = 0
    /// What the client saw.
    var result: [Int] = []
    var outcome: History.Outcome = .ok
    var process: Int = 0
    var invoked: Int = 0
    var completed: Int = 0

    /// Whether the operation took effect before the other began.
    func precedes(_ other: SmallOperation) -> Bool { outcome == .ok && completed < other.invoked }
}

/// The state of each of two keys.
typealias SmallState = [[Int]]

/// A data type with a few values, and how a history spells its operations.
struct SmallType: Sendable {
    var initial: SmallState = [[], []]
    /// Chooses an operation; the integer is unique in the history.
    var choose: @Sendable (inout SmallRandom, Int) -> SmallOperation
    /// Runs an operation, and returns its result; `nil` if the data type refuses it.
    var run: @Sendable (SmallOperation, inout SmallState) -> [Int]?
    var spell: @Sendable (SmallOperation, _ isResult: Bool) -> History.Datum

    /// Runs up to seven operations of up to four clients on a store that is sometimes stale or wrong.
    func generate(_ random: inout SmallRandom, keyCount: Int) -> (operations: [SmallOperation], history: History) {
        var (operations, history, states) = ([SmallOperation](), History(), [initial])
        var clients = (0..<1 + random.below(4)).map { (process: $0, open: -1, hasRun: false) }
        let (count, faultPeriod) = (3 + random.below(5), 2 + random.below(4))
        func spelled(_ operation: SmallOperation, _ isResult: Bool) -> History.Datum {
            keyCount == 1 ? spell(operation, isResult) : [.init(operation.key), spell(operation, isResult)]
        }
        var time = 0
        while operations.count < count || clients.contains(where: { $0.open >= 0 }) {
            let (client, isFaulty) = (random.below(clients.count), random.oneIn(faultPeriod))
            let index = clients[client].open
            time += 1
            if index < 0 {
                guard operations.count < count else { continue }
                var operation = choose(&random, operations.count + 1)
                (operation.process, operation.invoked) = (clients[client].process, time)
                if keyCount > 1 { operation.key = random.below(keyCount) }
                clients[client].open = history.invoke(
                    process: operation.process, operation.function, spelled(operation, false))
                clients[client].hasRun = false
                operations.append(operation)
            } else if !clients[client].hasRun {
                var state = states[isFaulty ? random.below(states.count) : states.count - 1]
                if isFaulty, random.oneIn(2) { _ = run(choose(&random, 1 + random.below(count)), &state) }
                let result = run(operations[index], &state)
                if !isFaulty || random.oneIn(2) { states.append(state) }
                operations[index].result = result ?? []
                operations[index].outcome =
                    random.oneIn(7) ? .info : result == nil && !isFaulty || random.oneIn(15) ? .fail : .ok
                clients[client].hasRun = true
            } else {
                operations[index].completed = time
                history.complete(
                    index, operations[index].outcome, spelled(operations[index], operations[index].outcome == .ok))
                clients[client].open = -1
                if operations[index].outcome == .info, random.oneIn(2) { clients[client].process += 4 }
            }
        }
        return (operations, history)
    }
}

extension SmallType {
    /// Zero stands for `nil`.
    static func datum(_ number: Int?) -> History.Datum { number == nil || number == 0 ? .null : .init(number ?? 0) }

    static func list(_ numbers: [Int]) -> History.Datum { .list(numbers.map { .init($0) }) }

    static let register: SmallType = SmallType(
        initial: [[0], [0]],
        choose: { random, _ in
            SmallOperation(
                function: ["read", "read", "write", "cas"][random.below(4)], argument: random.below(4),
                second: random.below(4))
        },
        run: { operation, state in
            if operation.function == "read" { return state[operation.key] }
            if operation.function == "cas", state[operation.key] != [operation.second] { return nil }
            state[operation.key] = [operation.argument]
            return []
        },
        spell: { operation, isResult in
            if operation.function == "cas" { return [datum(operation.second), datum(operation.argument)] }
            return datum(operation.function == "write" ? operation.argument : isResult ? operation.result[0] : nil)
        })

    static let store: SmallType = SmallType(
        choose: { random, _ in
            SmallOperation(
                function: ["get", "get", "get", "put", "append", "append", "delete", "cas"][random.below(8)],
                argument: 1 + random.below(2), second: 1 + random.below(2))
        },
        run: { operation, state in
            if operation.function == "get" { return state[operation.key] }
            if operation.function == "cas", state[operation.key] != [operation.second, 1] { return nil }
            if operation.function != "append" { state[operation.key] = [] }
            if operation.function != "delete" { state[operation.key].append(operation.argument) }
            return []
        },
        spell: { operation, isResult in
            if operation.function == "cas" { return ["\(operation.second)1", "\(operation.argument)"] }
            let digits = operation.function == "get" ? (isResult ? operation.result : []) : [operation.argument]
            return digits.isEmpty ? .null : .string(digits.map(String.init).joined())
        })

    static let mutex: SmallType = SmallType(
        choose: { random, _ in SmallOperation(function: random.oneIn(2) ? "acquire" : "release") },
        run: { operation, state in
            guard state[operation.key].isEmpty == (operation.function == "acquire") else { return nil }
            state[operation.key] = operation.function == "acquire" ? [1] : []
            return []
        },
        spell: { _, _ in .null })

    static let counter: SmallType = SmallType(
        initial: [[0], [0]],
        choose: { random, _ in SmallOperation(function: random.oneIn(2) ? "add" : "read", argument: random.below(6) - 2)
        },
        run: { operation, state in
            if operation.function == "read" { return state[operation.key] }
            state[operation.key][0] += operation.argument
            return []
        },
        spell: { operation, isResult in
            operation.function == "add" ? .init(operation.argument) : isResult ? .init(operation.result[0]) : .null
        })

    static func set(removes: Bool) -> SmallType {
        SmallType(
            choose: { random, _ in
                SmallOperation(
                    function: ["add", "read", "add", "read", "remove"][random.below(removes ? 5 : 4)],
                    argument: 1 + random.below(3))
            },
            run: { operation, state in
                if operation.function == "read" { return state[operation.key].sorted() }
                state[operation.key].removeAll { $0 == operation.argument }
                if operation.function == "add" { state[operation.key].append(operation.argument) }
                return []
            },
            spell: { operation, isResult in
                operation.function != "read" ? .init(operation.argument) : isResult ? list(operation.result) : .null
            })
    }

    /// The field `second` of a dequeue chooses the element, unless the queue is ordered.
    static func queue(isOrdered: Bool) -> SmallType {
        SmallType(
            choose: { random, unique in
                SmallOperation(
                    function: random.oneIn(2) ? "enqueue" : "dequeue", argument: random.oneIn(4) ? 1 : unique,
                    second: random.below(7))
            },
            run: { operation, state in
                let size = state[operation.key].count
                if operation.function == "dequeue" {
                    return size == 0 ? [] : [state[operation.key].remove(at: isOrdered ? 0 : operation.second % size)]
                }
                state[operation.key].append(operation.argument)
                return []
            },
            spell: { operation, isResult in
                datum(operation.function == "enqueue" ? operation.argument : isResult ? operation.result.first : nil)
            })
    }

    /// A transaction reads register `second`, and then writes the other one unless `argument` is 0.
    static let registers: SmallType = SmallType(
        initial: [[0], [0]],
        choose: { random, _ in SmallOperation(function: "txn", argument: random.below(4), second: random.below(2)) },
        run: { operation, state in
            if operation.argument > 0 { state[1 - operation.second] = [operation.argument] }
            return state[operation.second]
        },
        spell: { operation, isResult in
            let read: History.Datum = ["read", .init(operation.second), datum(isResult ? operation.result[0] : nil)]
            return operation.argument == 0
                ? [read] : [read, ["write", .init(1 - operation.second), .init(operation.argument)]]
        })
}
