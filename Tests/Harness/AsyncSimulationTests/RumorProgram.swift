import AsyncSimulation
import MeshCore
import Scenarios
import Simulator

/// Gossips numbers using what ordinary programs use: tasks, an actor, a task group, sets, random numbers and
/// `Task.sleep`.
struct RumorProgram: Program {
    static var name: StaticString { "rumour" }
    static var facts: [StaticString] { ["known"] }

    struct Message: NetworkMessage, FieldListable {
        var number: UInt64
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.field(number) }
    }
    typealias Output = UInt64

    actor KnownNumbers {
        private var numbers: Set<UInt64> = []
        private var count = 0

        func learn(_ number: UInt64) async -> Bool {
            let isNew = numbers.insert(number).inserted
            await Task.yield()
            count += isNew ? 1 : 0
            return isNew
        }

        var known: [UInt64] { Array(numbers) }
        var size: Int { count }
    }

    func run(on node: Node) async throws {
        let store = KnownNumbers()
        for number in (1...3).map({ node.id.rawValue * 10 + $0 }) {
            Task {
                try await Task.sleep(for: .milliseconds(Int.random(in: 1...20)))
                if await store.learn(number) { node.broadcast(Message(number: number)) }
            }
        }
        await withTaskGroup(of: Void.self) { group in
            for await (message, _) in node.messages {
                group.addTask {
                    guard await store.learn(message.number) else { return }
                    node.output(message.number)
                    for number in await store.known { node.broadcast(Message(number: number)) }
                    node.show("known", await store.size)
                }
            }
        }
    }
}
