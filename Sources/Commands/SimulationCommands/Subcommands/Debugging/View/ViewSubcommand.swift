import Foundation
import MeshCore
import MeshPages
import Scenarios

/// `mesh view`: draws a run as a space-time diagram.
enum ViewSubcommand {
    static let definition = Subcommand(
        name: "view",
        group: .debugging,
        summary: "draw a run as an interactive page or as SVG, or chart a fuzz campaign",
        operands: "FILE | A.recording...",
        options: [
            Option(name: "--seed", value: "N", summary: "the seed (default: the file's first)"),
            Option(name: "--from", value: "T", summary: "begin at this virtual time, such as 2s"),
            Option(name: "--to", value: "T", summary: "end at this virtual time"),
            Option(name: "--svg", value: nil, summary: "draw a short period as SVG, for a document or a bug report"),
            Option(name: "-o", value: "OUT", summary: "the output file (default: run.html or run.svg; - is stdout)"),
        ],
        details: """
            FILE is a scenario, a failure bundle, or a trace from "mesh replay --trace". Several recordings are
            drawn together. For a folder from "mesh fuzz --out", it charts the campaign's progress in campaign.svg.
            The page is a single file that works offline. It shows at most
            \(Units.grouped(ViewPage.eventLimit)) events: the last ones of a longer run, unless --from is given.
            The SVG shows at most \(StaticDiagram.arrowLimit) messages, around the broken property or else around the
            last new leader. --from and --to choose another period. An OUT that ends in .svg implies --svg.
            """,
        exitStatuses: [
            .success: "the diagram was written, whatever the verdict of the run",
            .usage: "invalid arguments or files",
        ],
        examples: [
            ("mesh view FILE --seed 7", "write run.html"),
            ("mesh view FILE --seed 7 --from 9s --to 10s -o second.html", "one second of it"),
            ("mesh view FILE --seed 7 --svg", "write run.svg"),
            ("mesh view a.recording b.recording", "two real nodes"),
            ("mesh view failures -o campaign.svg", "a campaign: new findings over time"),
        ],
        run: { try run($0) })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        try Files.protectInput(from: "-o", in: arguments)
        if arguments.operands.contains(where: TabRecording.isAt) {
            let (from, to) = try period(in: arguments)
            try TabRecording.view(arguments, from: from, to: to)
        }
        let isRecorded = try Recordings.areRecordings(arguments.operands)
        guard let operand = arguments.operands.first, isRecorded || arguments.operands.count == 1 else {
            throw UsageError(
                "\"mesh view\" needs one file", hint: "choose a scenario, or a trace from \"mesh replay --trace\"")
        }
        // A failure bundle is resolved to the scenario in it.
        let path = ["shrunk.mesh", "scenario.mesh"].map { "\(operand)/\($0)" }.first(where: Files.exists) ?? operand
        if let campaign = campaign(at: path) {
            guard ["--seed", "--from", "--to"].allSatisfy({ arguments.value($0) == nil }) else {
                throw UsageError("\(path) is a campaign", hint: "to draw a run, choose a failure bundle in it")
            }
            try Files.write(
                Array(try CampaignFolder.read(campaign).plot.svg.utf8), to: arguments.value("-o") ?? "campaign.svg")
            return .success
        }
        let (from, to) = try period(in: arguments)
        let isSVG = wantsSVG(arguments)
        let out = arguments.value("-o") ?? (isSVG ? "run.svg" : "run.html")
        guard Traces.isScenario(path) else {
            if let seed = arguments.value("--seed") {
                throw UsageError("\(path) has a fixed seed", hint: "omit --seed \(seed)")
            }
            // Recordings, and the traces made from them, contain real values.
            let isPrivate = isRecorded || Files.isPrivate(path)
            if isRecorded {
                let cluster = try Recordings.read(arguments.operands).cluster
                if isSVG {
                    return try write(
                        StaticDiagram(from: from, to: to) { cluster.run(until: $0) }, to: out, isPrivate: isPrivate)
                }
                return try write(ViewPage(cluster.run(until: to), from: from), to: out, isPrivate: isPrivate)
            }
            let part = try Traces.graph(of: Files.bytes(path), path, from: from, to: to)
            if isSVG { return try write(StaticDiagram(part.diagram(title: path)), to: out, isPrivate: isPrivate) }
            return try write(ViewPage(part, title: path), to: out, isPrivate: isPrivate)
        }
        let file = try Files.read(path)
        let seed = try arguments.value("--seed").map { try OptionValueParser.seed($0) } ?? file.scenario.seeds[0]
        if isSVG {
            return try write(StaticDiagram(from: from, to: to) { file.scenario.run(seed: seed, until: $0) }, to: out)
        }
        return try write(file.scenario.run(seed: seed, until: to).page(from: from), to: out)
    }

    static func wantsSVG(_ arguments: Arguments) -> Bool {
        arguments.has("--svg") || arguments.value("-o")?.lowercased().hasSuffix(".svg") == true
    }

    private static func period(in arguments: Arguments) throws -> (from: Instant?, to: Instant?) {
        let from = try arguments.value("--from").map(OptionValueParser.instant)
        let to = try arguments.value("--to").map(OptionValueParser.instant)
        if let from, let to, from >= to {
            throw UsageError("the period from \(from) to \(to) is empty", hint: "--from must be before --to")
        }
        return (from, to)
    }

    /// The path of a campaign's record, if the operand is such a record or its folder.
    private static func campaign(at path: String) -> String? {
        if path.hasSuffix(CampaignRecord.fileName) { return path }
        let inside = "\(path)/\(CampaignRecord.fileName)"
        return Files.exists(inside) ? inside : nil
    }

    private static func write(_ diagram: StaticDiagram, to out: String, isPrivate: Bool = false) throws -> ExitStatus {
        try Files.write(Array(diagram.svg.utf8), to: out, isPrivate: isPrivate)
        return .success
    }

    private static func write(_ page: ViewPage, to out: String, isPrivate: Bool = false) throws -> ExitStatus {
        try Files.write(page.bytes, to: out, isPrivate: isPrivate)
        if out == "-" { return .success }
        let events = Units.counted(Int(page.events), "event", "events")
        Terminal.print("\(out): \(events), \(page.bytes.count / 1_024) KB; open it in a browser")
        return .success
    }
}
