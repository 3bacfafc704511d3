import HistoryCheckers
import MeshCore

/// `unique-ids`: no id is given out twice.
struct UniqueIDsTest: TestWorkload {
    var model: History.Model { .uniqueIDs }
    var reusesClients: Bool { true }

    mutating func request(_ client: Int, _ number: Int, _ random: inout TestRandom) -> JSON { ["type": "generate"] }

    func result(of kind: String) -> ReplyMember? { ReplyMember("id", .any) }
}
