import HistoryCheckers
import MeshCore

/// `txn-list-append` and `txn-rw-register`: transactions over several keys.
struct TransactionsTest: TestWorkload {
    /// In a scenario, a window of this many keys moves on by its own width in `windowLifetime` transactions.
    private static let windowWidth: Int = 6
    private static let windowLifetime: Int = 78

    let model: History.Model
    let consistencyModels: [String]
    private let longest: Int
    private var keys: ActiveKeys?

    init(_ model: History.Model, _ consistencyModels: [String], _ limits: WorkloadLimits?) {
        self.consistencyModels = consistencyModels
        (self.model, longest, keys) = (model, limits?.transactionLength ?? 4, limits.map { ActiveKeys($0) })
    }

    var reusesClients: Bool { true }

    mutating func request(_ client: Int, _ number: Int, _ random: inout TestRandom) -> JSON {
        var steps: [JSON] = []
        let length = 1 + random.number(longest)
        while steps.count < length {
            let key = keys?.read(&random) ?? Self.windowKey(number, &random)
            if random.number(2) == 0 {
                let write = keys?.write(&random) ?? (key: key, value: number * 10 + steps.count)
                steps.append(.list([model == .listAppend ? "append" : "w", .int(write.key), .int(write.value)]))
            } else {
                steps.append(.list(["r", .int(key), .null]))
            }
        }
        return ["type": "txn", "txn": .list(steps)]
    }

    private static func windowKey(_ number: Int, _ random: inout TestRandom) -> Int {
        number * windowWidth / windowLifetime + random.number(windowWidth)
    }

    func result(of kind: String) -> ReplyMember? { ReplyMember("txn", model == .listAppend ? .listSteps : .steps) }
}
