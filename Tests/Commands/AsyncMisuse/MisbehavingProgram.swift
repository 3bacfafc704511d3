import AsyncSimulation
import Foundation
import MeshHarness

/// An async program whose settings each enable a misuse that crashes a run or makes it nondeterministic.
struct MisbehavingProgram: Program {
    static var name: StaticString { "slip" }

    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }
    typealias Output = UInt64

    struct Settings: FieldCodable {
        /// A Dispatch queue resumes a task.
        var resumes = false
        /// A Dispatch thread emits an output.
        var calls = false
        /// A thread that the task starts resumes it before it suspends.
        var spawns = false
        /// A Dispatch timer resumes a task long after the run has ended.
        var waits = false
        /// A Dispatch work item outlives the run.
        var lingers = false
        /// A task opens a socket without connecting it.
        var listens = false
        /// The program throws an error.
        var throwsError = false
        /// The second node uses an out-of-range index after one second.
        var traps = false
        /// A function recurses infinitely.
        var recurses = false
        /// The program aborts the process.
        var aborts = false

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
            try fields.field("aborts", &aborts)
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
        if ProcessInfo.processInfo.environment["OUTPUTS_PROCESS_ID"] != nil { node.output(UInt64(getpid())) }
        if node.settings.lingers { DispatchQueue.global().async { sleep(600) } }
        if node.settings.listens { close(socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)) }
        try await node.clock.sleep(for: .seconds(1))
        guard node.id == node.nodes[1] else { return }
        if node.settings.throwsError { throw Refusal() }
        if node.settings.aborts { abort() }
        if node.settings.traps { node.output(Self.value(at: node.nodes.count)) }
        if node.settings.recurses { node.output(Self.depth(of: node.id.rawValue)) }
    }

    private static func value(at index: Int) -> UInt64 { [1, 2, 3][index] }

    private static func depth(of number: UInt64) -> UInt64 { number == 0 ? 0 : depth(of: number + 1) + 1 }
}
