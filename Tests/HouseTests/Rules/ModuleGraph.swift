/// The dependencies that are allowed between modules.
enum ModuleGraph {
    /// The targets that must behave identically on every machine.
    static let pure: [String] = [
        "MeshCore", "Simulator", "ScenarioLanguage", "HistoryCheckers", "Scenarios", "MeshCryptography", "MeshOverlay",
        "MeshDHT", "MeshVault", "OverlaySimulation", "DHTSimulation", "VaultSimulation", "MeshBFT", "BFTSimulation",
        "MeshSignalling", "MeshPortable", "MeshRoom", "MeshHub", "MeshDriver", "MeshTab", "RoomSimulation",
        "MeshServices", "MeshFollowers", "MeshChannels", "ChannelSimulation",
    ]

    /// The folders under `Sources` that hold targets without being one.
    static let groups: [String] = [
        "Harness", "Protocols", "Node", "SQLite", "Commands", "System", "Overlay", "DHT", "Vault", "BFT", "Rooms",
        "Signalling", "Campaigns", "Programs", "Swift", "Services", "Channels",
    ]

    /// The allowed dependencies of each target; an unlisted target is a violation.
    static let allowed: [String: [String]] = [
        "MeshCore": [],
        "Simulator": ["MeshCore"],
        "ScenarioLanguage": ["MeshCore"],
        "HistoryCheckers": ["MeshCore", "Simulator"],
        "Scenarios": ["MeshCore", "Simulator", "ScenarioLanguage", "HistoryCheckers"],
        "MeshCryptography": ["MeshCore"],
        "MeshPortable": ["MeshChannels", "MeshCore", "MeshCryptography", "MeshServices"],
        "MeshChannels": ["MeshCore"],
        "ChannelSimulation": [
            "MeshCore", "MeshCryptography", "Simulator", "ScenarioLanguage", "Scenarios", "MeshChannels",
        ],
        "MeshServices": ["MeshCore", "MeshCryptography"],
        "MeshOverlay": ["MeshCore", "MeshCryptography"],
        "MeshDHT": ["MeshCore", "MeshCryptography", "MeshServices"],
        "MeshVault": ["MeshCore", "MeshCryptography", "MeshServices"],
        "OverlaySimulation": [
            "MeshCore", "MeshCryptography", "Simulator", "ScenarioLanguage", "Scenarios", "MeshOverlay",
        ],
        "DHTSimulation": [
            "MeshCore", "MeshCryptography", "Simulator", "ScenarioLanguage", "Scenarios", "MeshServices", "MeshDHT",
        ],
        "VaultSimulation": [
            "MeshCore", "MeshCryptography", "Simulator", "ScenarioLanguage", "Scenarios", "MeshServices", "MeshVault",
        ],
        "MeshBFT": ["MeshCore", "MeshCryptography", "MeshServices"],
        "BFTSimulation": [
            "MeshCore", "MeshCryptography", "Simulator", "ScenarioLanguage", "Scenarios", "MeshServices", "MeshBFT",
        ],
        // System and OpenSSL headers, for the runtime only.
        "CLinux": [],
        "COpenSSL": [],
        "MeshDriver": ["MeshCore"],
        "MeshHTTP": ["MeshCore"],
        "CWebRTC": ["COpenSSL"],
        "MeshWebRTC": ["CWebRTC"],
        "webrtc-echo": ["MeshWebRTC"],
        "MeshSignalling": ["MeshCore", "MeshCryptography"],
        "MeshRoom": ["MeshChannels", "MeshCore", "MeshCryptography", "MeshPortable", "MeshSignalling"],
        "MeshHub": ["MeshCore", "MeshCryptography", "MeshSignalling"],
        "mesh-hub": [
            "MeshCore", "MeshCryptography", "MeshSignalling", "MeshHub", "MeshHTTP", "MeshWebSocket", "CLinux",
            "COpenSSL", "RoomReplay", "Simulator", "Scenarios", "MeshPages", "CommandArguments",
        ],
        "RoomReplay": [
            "MeshCore", "MeshCryptography", "MeshSignalling", "MeshRoom", "MeshTab", "Simulator", "Scenarios",
        ],
        "MeshTab": [
            "MeshChannels", "MeshCore", "MeshCryptography", "MeshDriver", "MeshPortable", "MeshSignalling", "MeshRoom",
            "MeshServices",
            "MeshDHT", "MeshVault",
        ],
        "RoomSimulation": [
            "MeshCore", "MeshCryptography", "Simulator", "ScenarioLanguage", "Scenarios", "MeshPortable",
            "MeshSignalling", "MeshRoom", "MeshHub", "MeshTab",
        ],
        "MeshWebSocket": ["MeshCore", "MeshSignalling", "MeshHTTP", "CLinux", "COpenSSL"],
        "CommandSupport": ["MeshCore", "CommandArguments"],
        "CommandArguments": ["MeshCore"],
        // The engine knows no kind of subject but state machines; the others depend on it.
        "CampaignEngine": [
            "MeshCore", "Simulator", "Scenarios", "HistoryCheckers", "FaultSearch", "CCoverage",
            "MeshPages",
            "CommandSupport",
            "CommandArguments", "CPages", "CPresentRun",
        ],
        "ExternalPrograms": [
            "MeshCore", "Simulator", "Scenarios", "HistoryCheckers", "VirtualHosts", "CampaignEngine", "CommandSupport",
            "CommandArguments",
        ],
        "CTracer": [],
        "VirtualHosts": ["MeshCore", "CTracer"],
        "ProcessSimulation": [
            "MeshCore", "Simulator", "Scenarios", "HistoryCheckers", "VirtualHosts", "CampaignEngine",
            "CommandArguments",
        ],
        "MeshIO": [
            "MeshCore", "MeshCryptography", "MeshServices", "MeshOverlay", "MeshDHT", "MeshVault", "MeshBFT",
            "MeshDriver", "MeshHTTP", "CLinux", "COpenSSL", "MeshPortable", "MeshSignalling", "MeshRoom",
            "MeshWebSocket", "MeshWebRTC",
        ],
        "MeshRuntime": [
            "MeshCore", "MeshCryptography", "MeshServices", "MeshDHT", "MeshVault", "MeshBFT", "MeshHTTP", "COpenSSL",
            "MeshPortable", "MeshWebRTC", "MeshIO",
        ],
        "MeshControl": [
            "MeshCore", "MeshCryptography", "MeshServices", "MeshDHT", "MeshVault", "MeshBFT", "MeshHTTP",
            "MeshRuntime",
            "CLinux", "MeshWebRTC",
        ],
        "CSQLite": [],
        "MeshTables": ["MeshCore", "CSQLite"],
        "MeshFollowers": ["MeshCore"],
        "SQLitePages": ["MeshCore", "MeshFollowers", "CSQLite"],
        "mesh-attach": [
            "MeshCore", "MeshRuntime", "MeshControl", "MeshTables", "MeshFollowers", "SQLitePages", "CommandArguments",
        ],
        "SimulationCommands": [
            "MeshCore", "Simulator", "Scenarios", "HistoryCheckers", "MeshHTTP", "MeshPages", "CPages", "CPresentRun",
            "ExternalPrograms", "ModelChecking", "VirtualHosts", "ProcessSimulation", "CampaignEngine",
            "CommandArguments",
            "CommandSupport", "TrapHandling",
        ],
        "ProtocolCommands": [
            "MeshChannels", "ChannelSimulation", "SimulationCommands", "MeshServices", "MeshOverlay", "MeshDHT",
            "MeshVault", "MeshBFT", "OverlaySimulation",
            "DHTSimulation", "VaultSimulation", "BFTSimulation",
        ],
        "NodeCommands": [
            "SimulationCommands", "MeshCore", "Simulator", "Scenarios", "ExternalPrograms", "MeshCryptography",
            "MeshOverlay", "MeshDHT", "MeshVault", "MeshBFT", "MeshHTTP", "MeshRuntime", "MeshControl", "MeshServices",
        ],
        "MeshHarness": ["MeshCore", "Simulator", "Scenarios", "SimulationCommands"],
        "MeshCommand": [
            "MeshCore", "Simulator", "Scenarios", "SimulationCommands", "ProtocolCommands", "NodeCommands",
            "RoomSimulation",
        ],
        "mesh-sim": ["SimulationCommands", "ProtocolCommands"],
        "FaultSearch": ["MeshCore", "Scenarios"],
        "CCoverage": [],
        "RuntimeMetadata": [],
        // The standard library is imported by name for its reflection of stored fields.
        "ModelChecking": ["MeshCore", "Simulator", "Scenarios", "HistoryCheckers", "RuntimeMetadata", "Swift"],
        "mesh": ["MeshCommand"],
        "MeshCodable": ["MeshCore", "CPresentRun", "RuntimeMetadata", "Swift"],
        "ProtocolKit": ["MeshCore", "MeshCodable", "Simulator", "Scenarios"],
        // Tests that use this module already depend on Swift Testing.
        "MeshTesting": [
            "MeshCore", "Simulator", "Scenarios", "MeshPages", "CPresentRun", "ModelChecking",
            "FaultSearch", "TrapHandling", "Testing",
        ],
        // The package that `mesh new` generates, by target name and by folder name.
        "starter": ["MeshCore", "Scenarios", "MeshHarness"],
        "Starter": [
            "MeshCore", "Scenarios", "MeshHarness", "MeshTesting", "Testing", "Foundation", "PackageDescription",
            "starter",
        ],
        "AsyncPrograms": ["MeshCore"],
        "AsyncSimulation": [
            "MeshCore", "Simulator", "Scenarios", "AsyncPrograms", "CNodeThread", "CPresentRun", "_Concurrency",
        ],
        "CPresentRun": [],
        "TrapHandling": ["Scenarios", "CPresentRun", "Synchronization"],
        "CNodeThread": [],
        "AsyncRuntime": ["MeshCore", "MeshRuntime", "AsyncPrograms"],
        "MeshPages": ["MeshCore", "Scenarios", "CPages"],
        "CPages": [],
        "torture": ["ChannelTestKit", "MeshCore", "Simulator", "MeshRuntime", "MeshTestKit"],
        "mutants": [
            "MeshChannels", "ChannelSimulation", "ChannelTestKit", "MeshCore", "Simulator", "Scenarios", "MeshTestKit",
            "MeshCryptography", "MeshOverlay", "MeshDHT",
            "MeshVault", "OverlaySimulation", "DHTSimulation", "VaultSimulation", "MeshBFT", "BFTSimulation",
            "MeshServices",
        ],
        "MeshTestKit": ["MeshCore", "Simulator", "Scenarios"],
        "guided-search": ["MeshHarness"],
        "async-misuse": ["AsyncSimulation", "MeshHarness"],
        "stalling-stores": ["AsyncSimulation", "MeshHarness"],
        "ChannelTestKit": ["MeshCore", "MeshChannels", "MeshTestKit"],
        "mesh-core": ["MeshHarness"],
        "CommandTestKit": [],
        "examples": [
            "MeshCore", "Simulator", "Scenarios", "MeshCodable", "ProtocolKit", "MeshHarness", "AsyncSimulation",
            "MeshRuntime",
        ],
    ]

    /// Platform modules, which only `platformTargets` may import.
    static let platform: [String] = [
        "Foundation", "FoundationEssentials", "Glibc", "Musl", "Darwin", "Dispatch", "Synchronization", "Observation",
        "WASILibc",
    ]
    static let platformTargets: [String] = [
        "SimulationCommands", "NodeCommands", "MeshRuntime", "AsyncPrograms", "AsyncSimulation", "AsyncRuntime",
        "MeshIO", "MeshControl", "MeshTables", "SQLitePages",
        "mesh-attach", "ExternalPrograms", "MeshWebSocket", "MeshWebRTC", "mesh-hub", "ModelChecking", "MeshCodable",
        "RoomReplay", "VirtualHosts", "ProcessSimulation", "CampaignEngine",
        "CommandSupport",
    ]

    /// The modules that a file imports, with their line numbers.
    static func imports(of file: SourceFile) -> [(module: String, line: Int)] {
        file.indices(of: "import").compactMap { index in
            guard index + 1 < file.tokens.count else { return nil }
            var name = file.tokens[index + 1]
            // `import struct Foundation.Date`
            let kinds = ["struct", "class", "enum", "func", "var", "let", "typealias", "protocol"]
            if kinds.contains(name.text), index + 2 < file.tokens.count { name = file.tokens[index + 2] }
            return name.kind == .word ? (name.text, name.line) : nil
        }
    }

    /// A target of the manifest.
    struct Target {
        let name: String
        let isTest: Bool
        let dependencies: [String]
        let line: Int
    }

    /// Extracts the targets from the text of a manifest, without those that replace a library outside Linux.
    static func targets(of manifest: SourceFile) -> [Target] {
        let tokens = manifest.tokens
        return ["target", "executableTarget", "testTarget", "systemLibrary"].flatMap { kind in
            manifest.indices(of: ". \(kind) (").filter { tokens[$0 + 5].text != "library" }.map { index in
                let end = manifest.closing(index + 2)
                var name = ""
                var dependencies: [String] = []
                for position in index..<end {
                    if tokens[position].isWord("name"), tokens[position + 2].kind == .string, name.isEmpty {
                        name = tokens[position + 2].text
                    }
                    // The argument may be a sum of lists, and ends at the next label.
                    if tokens[position].isWord("dependencies") {
                        let list = tokens[position + 2..<end].prefix {
                            !$0.isWord("path") && !$0.isWord("swiftSettings")
                        }
                        dependencies = list.filter { $0.kind == .string }.map(\.text)
                    }
                }
                return Target(
                    name: name, isTest: kind == "testTarget", dependencies: dependencies, line: tokens[index].line)
            }
        }
    }
}

extension Rule {
    static let imports = Rule(
        "imports", in: .sources,
        advice:
            "imports go one way only: MeshCore <- Simulator <- Scenarios <- commands; move the code or pass a value",
        rejects: [
            Snippet("Sources/MeshCore/A.swift", "import Simulator"),
            Snippet("Sources/MeshCore/A.swift", "public import Foundation"),
            Snippet("Sources/Simulator/A.swift", "import struct Foundation.Date"),
            Snippet("Sources/Scenarios/A.swift", "import MeshCommand"),
            Snippet("Sources/Commands/SimulationCommands/A.swift", "import COpenSSL"),
        ],
        accepts: [
            Snippet("Sources/Simulator/A.swift", "public import MeshCore // import Foundation"),
            Snippet("Sources/Commands/SimulationCommands/A.swift", "import Foundation\nimport Scenarios"),
            Snippet("Sources/Node/MeshIO/A.swift", "import CLinux\nimport COpenSSL"),
        ]
    ) { file -> [(Int, String)] in
        let target = file.target ?? ""
        let reachable =
            (ModuleGraph.allowed[target] ?? [])
            + (ModuleGraph.platformTargets.contains(target) ? ModuleGraph.platform : [])
        return ModuleGraph.imports(of: file).filter { !reachable.contains($0.module) }
            .map { ($0.line, "\(target) imports \($0.module)") }
    }

    static let targetDependencies = Rule(
        "target dependencies", in: .manifest,
        advice: "keep the dependencies of Package.swift to MeshCore <- Simulator <- Scenarios <- commands",
        rejects: [
            Snippet("Package.swift", ".target(name: \"MeshCore\", dependencies: [\"Simulator\"])"),
            Snippet("Package.swift", ".target(name: \"Unheard\", dependencies: [])"),
            Snippet("Package.swift", ".executableTarget(name: \"mesh\", dependencies: [\"MeshTestKit\"])"),
            Snippet("Package.swift", ".package(url: \"somewhere\", from: \"1.0.0\")"),
        ],
        accepts: [Snippet("Package.swift", ".testTarget(name: \"XTests\", dependencies: [\"MeshTestKit\"])")]
    ) { file -> [(Int, String)] in
        var found = file.indices(of: ". package (").map { (file.tokens[$0].line, "an external package") }
        for target in ModuleGraph.targets(of: file) where !target.isTest {
            guard let allowed = ModuleGraph.allowed[target.name] else {
                found.append((target.line, "the target \(target.name) is not listed in ModuleGraph.swift"))
                continue
            }
            for dependency in target.dependencies where !allowed.contains(dependency) {
                found.append((target.line, "\(target.name) depends on \(dependency)"))
            }
        }
        return found
    }

    static let noTestable = Rule(
        "no @testable", in: .swift, bans: ["@ testable"],
        advice: "use `package` access for declarations that targets share",
        rejects: ["@testable import MeshCore"], accepts: ["import MeshCore"])
}
