import HistoryCheckers
import MeshCore

/// `echo`: a node returns what it received.
struct EchoTest: TestWorkload {
    var model: History.Model { .echo }

    mutating func request(_ client: Int, _ number: Int, _ random: inout TestRandom) -> JSON {
        ["type": "echo", "echo": .text("Please echo \(number): \(random.number(1_000))")]
    }

    func result(of kind: String) -> ReplyMember? { ReplyMember("echo", .any) }
}
