extension ModuleGraph {
    /// The groups under `Sources`, each of which may import only itself and those before it.
    static let layers: [String] = [
        "MeshCore", "System", "Simulator", "ScenarioLanguage", "HistoryCheckers", "Scenarios", "Harness/Campaigns",
        "Harness/Programs", "Harness/Swift", "Protocols", "Node", "SQLite", "Commands",
    ]

    /// The index in ``layers`` of the group that contains a file.
    static func layer(of file: SourceFile) -> Int? { layers.firstIndex { file.path.hasPrefix("Sources/\($0)/") } }

    /// The layer of each module in the repository.
    static let layersOfModules: [String: Int] = Repository.files.reduce(into: [:]) { layers, file in
        if let target = file.target { layers[target] = layer(of: file) }
    }
}

extension Rule {
    /// The starter is a user's package, which is kept in `Sources` only so that the command can embed it.
    static let noCirclesOfGroups = Rule(
        "no circles of groups", in: Scope { Scope.sources.contains($0) && $0.target != "Starter" },
        advice: "a group of Sources imports only those before it in ModuleGraph.layers; move the code down",
        rejects: [
            Snippet("Sources/Scenarios/A.swift", "import ModelChecking"),
            Snippet("Sources/Protocols/DHT/MeshDHT/A.swift", "package import MeshPortable"),
            Snippet("Sources/Harness/Campaigns/CampaignEngine/A.swift", "import SimulationCommands"),
            Snippet("Sources/System/MeshHTTP/A.swift", "import Simulator"),
            Snippet("Sources/Unheard/A.swift", "import MeshCore"),
        ],
        accepts: [
            Snippet("Sources/Node/MeshRuntime/A.swift", "import MeshDHT\nimport MeshPortable\nimport Foundation")
        ]
    ) { file -> [(Int, String)] in
        guard let own = ModuleGraph.layer(of: file) else { return [(1, "the file is in no known group")] }
        return ModuleGraph.imports(of: file).compactMap { module, line in
            guard let other = ModuleGraph.layersOfModules[module], other > own else { return nil }
            return (line, "\(ModuleGraph.layers[own]) imports \(module) of \(ModuleGraph.layers[other])")
        }
    }

    static let programMeansAsyncProgram = Rule(
        "Program means an async program", in: Scope { Scope.sources.contains($0) && !$0.path.contains("/Async") },
        advice: "in type names, Program is an async program; write External, Maelstrom, Process or Executable",
        rejects: ["struct ProgramNode {}", "enum HubProgram {}"],
        accepts: ["struct ExternalNode {}", Snippet("Sources/Node/AsyncRuntime/A.swift", "class RealProgram {}")]
    ) { file -> [(Int, String)] in
        ["struct", "class", "enum", "protocol", "actor", "typealias"].flatMap { file.indices(of: $0) }
            .compactMap { file.tokens.dropFirst($0 + 1).first }
            .filter { $0.kind == .word && $0.text.contains("Program") }.map { ($0.line, "the type \($0.text)") }
    }
}
