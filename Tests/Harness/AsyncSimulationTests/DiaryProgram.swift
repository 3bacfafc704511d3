import AsyncSimulation
import Dispatch
import Foundation
import MeshCore
import Scenarios
import Simulator

/// Appends a line for each command, and on startup outputs the number of lines on its disk.
struct DiaryProgram: Program {
    static var name: StaticString { "diary" }

    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }
    typealias Command = Bytes
    typealias Output = UInt64

    struct Line: Traceable, FieldListable, WireCodable {
        var text: Bytes
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.field(text) }
        var description: String { "\(text)" }
    }
    typealias Record = Line

    struct Settings: FieldCodable {
        var usesDispatch = false
        static var blank: Settings { Settings() }
        mutating func code(_ fields: inout FieldCoder) throws(WireError) { try fields.field("dispatch", &usesDispatch) }
    }

    static var operations: [StaticString] { ["write"] }
    static func command(for operation: CustomOperation) -> Bytes? { operation.value }

    func run(on node: Node) async throws {
        node.output(UInt64(node.disk.records.count))
        node.log("has \(node.disk.records.count) lines")
        // The task never finishes by itself, and the continuation ignores cancellation.
        Task { while !Task.isCancelled { try await Task.sleep(for: .seconds(1)) } }
        if node.settings.usesDispatch {
            await withCheckedContinuation { waiting in DispatchQueue.global().async { waiting.resume() } }
        }
        for await line in node.commands {
            node.disk.append(Line(text: line))
            try await node.disk.sync()
        }
    }

    struct PropertyChecker: OutputChecker {
        typealias Machine = ProgramMachine<DiaryProgram>

        static let short = Property("empty-diary", "a node starts with an empty disk")
        static var properties: [Property] { [short] }
        private(set) var violations: [Violation] = []

        mutating func didOutput(_ count: UInt64, _ context: EventContext) {
            guard count > 0 else { return }
            violations.append(
                Violation(Self.short, "\(count) lines", evidence: [context.evidence("\(count) lines")]))
        }
    }
}

extension DiaryProgram.Line {
    init(from reader: inout WireReader) throws(WireError) { text = try reader.bytes(limit: 100) }
}
