import HistoryCheckers
import MeshCore

/// `lin-kv`: reads, writes and compare-and-swaps of single keys are linearizable.
///
/// Deviation: Maelstrom writes the values 0 to 4. Unique values reveal more stale reads, and are faster to check.
struct RegistersTest: TestWorkload {
    private struct Register {
        var key: Int
        /// The latest value seen, so that some compare-and-swaps succeed.
        var value: Int?
        var requestCount: Int = 0
        var unknownCount: Int = 0
    }

    /// A key is retired after this many requests or unknown outcomes, which keeps its history decidable.
    private static let requestLimit: Int = 150
    private static let unknownLimit: Int = 20

    private var registers: [Register] = (0..<4).map { Register(key: $0) }
    private var hasSwapped: Bool = false

    var model: History.Model { .casRegister }
    var reusesClients: Bool { true }

    mutating func request(_ client: Int, _ number: Int, _ random: inout TestRandom) -> JSON {
        let slot = random.number(registers.count)
        if registers[slot].requestCount >= Self.requestLimit || registers[slot].unknownCount >= Self.unknownLimit {
            registers[slot] = Register(key: registers[slot].key + registers.count)
        }
        registers[slot].requestCount += 1
        var register = registers[slot]
        let choice = random.number(4)
        if choice < 2 { return ["type": "read", "key": .int(register.key)] }
        // A pass needs one successful swap, which a short test must not miss by chance.
        if !hasSwapped, choice == 3, let known = registers.first(where: { $0.value != nil }) { register = known }
        if choice == 2 || (!hasSwapped && register.value == nil) {
            return ["type": "write", "key": .int(register.key), "value": .int(number)]
        }
        // Keys are absent only for a moment, so some swaps use a key whose turn has not come yet.
        if hasSwapped, random.number(8) == 0 {
            return ["type": "cas", "key": .int(register.key + registers.count), "from": .int(0), "to": .int(number)]
        }
        // A single client always knows the value, so some swaps must expect another one on purpose.
        let expected = (register.value ?? 0) - (hasSwapped && random.number(3) == 0 ? 1 : 0)
        return ["type": "cas", "key": .int(register.key), "from": .int(expected), "to": .int(number)]
    }

    func result(of kind: String) -> ReplyMember? { kind == "read" ? ReplyMember("value", .any) : nil }

    mutating func didComplete(_ operation: TestOperation) {
        guard let key = operation.request["key"]?.int else { return }
        let slot = key % registers.count
        guard registers[slot].key == key else { return }
        switch operation.outcome {
        case .succeeded:
            let value = operation.request["value"] ?? operation.request["to"] ?? operation.reply?["value"]
            // Only a value that was written is of use, and arithmetic on any other could overflow.
            if let value = value?.int, value >= 0 { registers[slot].value = value }
            if operation.kind == "cas" { hasSwapped = true }
        case .unknown: registers[slot].unknownCount += 1
        case .failed: break
        }
    }
}
