package import MeshCore
import Simulator

extension Diagram {
    /// Encodes records as text, one per line.
    ///
    /// The text can be embedded in a `<script>`, because `<` is written as `\u003c`.
    public static func text(_ records: [Record]) -> [UInt8] { text(rows: records.lazy.map { $0.json }) }

    /// Encodes a section of the report of a failure; a line without a time continues the one before it.
    package static func text(section title: String, _ lines: [(time: Instant?, text: String)]) -> [UInt8] {
        let lines = lines.map { time, text in
            JSON.list([time.map { .digits("\($0.nanoseconds)") } ?? .null, .text(text)])
        }
        return text(rows: [row("w", [], .text(title), .list(lines))])
    }

    private static func text(rows: some Sequence<JSON>) -> [UInt8] {
        var bytes: [UInt8] = []
        for row in rows {
            for byte in row.description.utf8 {
                if byte == 0x3c { bytes += "\\u003c".utf8 } else { bytes.append(byte) }
            }
            bytes.append(10)
        }
        return bytes
    }

    /// A line with its tag, its numbers, and the rest.
    fileprivate static func row(_ tag: String, _ numbers: [Int] = [], _ rest: JSON...) -> JSON {
        .list([.text(tag)] + numbers.map { .digits("\($0)") } + rest)
    }
}

extension Diagram.Record {
    fileprivate var json: JSON {
        switch self {
        case .passes(let length): .digits("\(length.nanoseconds)")
        case .run(let head): Diagram.row("run", [1], head.json)
        case .text(let text): Diagram.row("x", [], .text(text))
        case .input(let node, let kind, let text): Diagram.row("i", [node.nodeNumber, kind.rawValue, text])
        case .takes(let node, let message, let flags): Diagram.row("r", [node.nodeNumber, message, flags.rawValue])
        case .takesUnknown(let node, let sender, let text):
            Diagram.row("u", [node.nodeNumber, sender.nodeNumber, text])
        case .output(let text): Diagram.row("o", [text])
        case .state(let node, let facts):
            .list([.text("s"), .number(node.rawValue)] + facts.flatMap { [.text($0.name), $0.value.json] })
        case .leaves(let sender, let receiver, let text, let event):
            Diagram.row("m", [sender.nodeNumber, receiver.nodeNumber, text] + (event.map { [$0] } ?? []))
        case .lost(let message, let loss): Diagram.row("l", [message, loss.rawValue])
        case .host(let node, let kind, let text): Diagram.row("h", [node.nodeNumber], .text(kind.rawValue), .text(text))
        case .begins(let fault):
            Diagram.row(
                "f", [fault.id], .text(fault.kind.word), .text(fault.text),
                .list(fault.groups.map { .list($0.map { .number($0.rawValue) }) }))
        case .ends(let fault): Diagram.row("e", [fault])
        case .deed(let text): Diagram.row("d", [], .text(text))
        case .asks(let client, let node, let text): Diagram.row("c", [client, node.nodeNumber], .text(text))
        case .answer(let client, let kind, let text):
            Diagram.row("a", [client], .text(kind.rawValue), .text(text))
        case .violation(let broken): broken.json
        case .end(let verdict, let digest, let events):
            Diagram.row("end", [], .text(verdict), .text(digest), .number(events))
        }
    }
}

extension Diagram.Header {
    fileprivate var json: JSON {
        .object([
            // Seeds have 64 bits, but JavaScript numbers only 53.
            ("title", .text(title)), ("seed", .text(seed.map { "\($0)" } ?? "")), ("nodes", .count(nodeCount)),
            ("start", .digits("\(start.nanoseconds)")), ("end", .digits("\(end.nanoseconds)")),
            ("event", .number(event)),
        ])
    }
}

extension Diagram.Fact.Value {
    fileprivate var json: JSON {
        switch self {
        case .none: .null
        case .number(let number): .number(number)
        case .text(let text): .text(text)
        }
    }
}

extension Diagram.BrokenProperty {
    fileprivate var json: JSON {
        let evidence = violation.evidence.map { evidence -> JSON in
            .list([
                .number(evidence.event), .digits("\(evidence.time.nanoseconds)"), .number(evidence.node.rawValue),
                .text(evidence.text),
            ])
        }
        return Diagram.row(
            "v", [], .text(violation.property.description), .text(violation.property.sentence.description),
            .text(violation.text), .list(evidence), .flag(isDemanded), .texts(circumstances.map { $0.text }))
    }
}

extension NodeID {
    /// The number in the node's name.
    fileprivate var nodeNumber: Int { Int(truncatingIfNeeded: rawValue) }
}
