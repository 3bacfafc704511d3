import MeshCore
import Scenarios

/// A key-value store whose primary, n1, answers at once and then updates its backups, which serve stale reads.
///
/// It ignores `delete`.
struct Replicas: StateMachine, Subject {
    struct Message: NetworkMessage, FieldListable {
        var request: KeyValueStore.Request

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.field(request) }
    }
    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply

    static var name: StaticString { "replicas" }

    let id: NodeID
    let backups: [NodeID]
    var store = KeyValueStore()

    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Replicas {
        Replicas(id: plan.id, backups: Array(plan.nodes.dropFirst()))
    }

    mutating func step(_ input: consuming Input<Replicas>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .command(let request):
            if case .delete = request.operation { return }
            let isRefused = request.operation.isWrite && backups.contains(id)
            outbox.output(KeyValueStore.Reply(to: request, isRefused ? nil : store.apply(request).result))
            guard request.operation.isWrite, !isRefused else { return }
            for node in backups { outbox.send(Message(request: request), to: node) }
        case .receive(let message, from: _): _ = store.apply(message.request)
        case .restarted, .timer, .persisted: break
        }
    }

    static func scenario(_ workload: String) -> String {
        """
        scenario "Reads from backups"
        format 2
        cluster
          nodes 2
          run replicas
        workload kv
          \(workload)
        expect
          always linearizable
        """
    }
}
