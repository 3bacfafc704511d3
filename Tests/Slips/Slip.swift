import AsyncSimulation
import Foundation
import MeshCommand

/// A program that makes the mistakes of its settings, after which a run cannot go on or be repeated.
@main
struct Slip: Program {
    static var name: StaticString { "slip" }

    struct Message: NetworkMessage, Listed {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }
    typealias Output = UInt64

    struct Settings: FieldCodable {
        /// Dispatch resumes a task.
        var resumes = false
        /// A thread of Dispatch writes an output.
        var calls = false
        /// A thread of the task's own resumes it before it waits.
        var spawns = false
        /// A timer of Dispatch resumes a task, long after the run.
        var waits = false
        /// Work for Dispatch takes longer than the run.
        var lingers = false
        /// A task opens a socket, and connects it to nothing.
        var listens = false
        /// The program ends with an error.
        var throwsError = false
        /// An index is out of range, on the second node after a second.
        var traps = false
        /// A function calls itself without an end.
        var recurses = false

        static var blank: Settings { Settings() }
        mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("resumes", &resumes)
            try fields.field("calls", &calls)
            try fields.field("spawns", &spawns)
            try fields.field("waits", &waits)
            try fields.field("lingers", &lingers)
            try fields.field("listens", &listens)
            try fields.field("throws", &throwsError)
            try fields.field("traps", &traps)
            try fields.field("recurses", &recurses)
        }
    }

    struct Refusal: Error {
        var reason = "the disk is not mine"
    }

    func run(on node: Node) async throws {
        if node.settings.resumes {
            await withCheckedContinuation { waiting in DispatchQueue.global().async { waiting.resume() } }
        }
        if node.settings.calls { DispatchQueue.global().async { node.output(1) } }
        if node.settings.spawns {
            await withCheckedContinuation { waiting in
                Thread.detachNewThread { waiting.resume() }
                usleep(20_000)
            }
        }
        if node.settings.waits {
            await withCheckedContinuation { waiting in
                DispatchQueue.global().asyncAfter(wallDeadline: .now() + 3e9) { waiting.resume() }
            }
        }
        if node.settings.lingers { DispatchQueue.global().async { sleep(600) } }
        if node.settings.listens { close(socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)) }
        try await node.clock.sleep(for: .seconds(1))
        guard node.id == node.nodes[1] else { return }
        if node.settings.throwsError { throw Refusal() }
        if node.settings.traps { node.output(Self.value(at: node.nodes.count)) }
        if node.settings.recurses { node.output(Self.depth(of: node.id.rawValue)) }
    }

    private static func value(at place: Int) -> UInt64 { [1, 2, 3][place] }

    private static func depth(of number: UInt64) -> UInt64 { number == 0 ? 0 : depth(of: number + 1) + 1 }
}
