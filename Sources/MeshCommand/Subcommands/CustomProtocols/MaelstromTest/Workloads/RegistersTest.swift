import MeshCore
import Simulator

/// `lin-kv`: reads, writes and compare-and-swaps of single keys are linearizable.
struct RegistersTest: TestWorkload {
    /// The number of requests after which a key is retired, which keeps per-key histories short.
    private static let requestsPerKey = 150
    private static let keyCount = 4
    private static let budget: UInt64 = 20_000_000

    private var last: [Int: Int] = [:]

    mutating func next(_ client: Int, _ number: Int, _ random: inout TestRandom) -> [String: Any] {
        let key = number / (Self.requestsPerKey * Self.keyCount) * Self.keyCount + random.number(Self.keyCount)
        switch random.number(4) {
        case 0, 1: return ["type": "read", "key": key]
        case 2: return ["type": "write", "key": key, "value": number]
        case _:
            // A single client always knows the value, so some swaps must expect another one on purpose.
            let expected = (last[key] ?? 0) - (random.number(3) == 0 ? 1 : 0)
            return ["type": "cas", "key": key, "from": expected, "to": number]
        }
    }

    /// Remembers the latest value seen for each key, so that some compare-and-swaps succeed.
    mutating func didComplete(_ operation: TestOperation) {
        guard operation.outcome == .succeeded, let key = operation.request["key"] as? Int else { return }
        let value = operation.request["value"] ?? operation.request["to"] ?? operation.answer?["value"]
        if let value = value as? Int { last[key] = value }
    }

    func check(_ history: [TestOperation]) -> [TestFinding] {
        let checked = history.compactMap { operation in Self.operation(operation).map { ($0, operation) } }
        let result = Linearizability.check(checked.map { $0.0 }, model: .register, budget: Self.budget)
        switch result.verdict {
        case .holds: return []
        case .unknown(let key):
            return [TestFinding("undecided", "the history of key \(key) is too long to decide: choose a lower --rate")]
        case .broken(let example):
            let state = example.state.map { "holds \($0)" } ?? "is absent"
            let text =
                "\(example.prefix.count) operations on key \(example.key) have a legal order, after which it \(state), "
                + "and nothing explains the last of these:"
            let shown = example.prefix.suffix(8) + [example.offender]
            return [TestFinding("linearizable", text, shown.map { checked[$0].1 })]
        }
    }

    private static func operation(_ operation: TestOperation) -> Linearizability.Operation? {
        func value(_ value: Any?) -> Linearizability.Value { .text(Bytes(MaelstromServices.text(value))) }
        let request = operation.request
        let isUnknown = operation.outcome == .unknown
        let action: Linearizability.Action
        switch (operation.kind, operation.code) {
        case ("read", nil):
            // Some programs answer `null` for a missing key.
            let found = MaelstromServices.text(operation.answer?["value"])
            action = isUnknown ? .unseenRead : .read(found == "null" ? nil : .text(Bytes(found)))
        case ("read", 20?): action = .read(nil)
        case ("write", _) where operation.outcome != .failed: action = .write(value(request["value"]))
        case ("cas", 20?): action = .swap(expected: value(request["from"]), new: value(request["to"]), .saw(nil))
        case ("cas", 22?): action = .swap(expected: value(request["from"]), new: value(request["to"]), .failed)
        case ("cas", _) where operation.outcome != .failed:
            action = .swap(
                expected: value(request["from"]), new: value(request["to"]), isUnknown ? .unknown : .succeeded)
        case (_, _): return nil
        }
        return Linearizability.Operation(
            client: UInt64(operation.client + 1), key: Bytes(MaelstromServices.text(request["key"])), action,
            called: operation.called.nanoseconds, returned: isUnknown ? nil : operation.returned?.nanoseconds)
    }
}
