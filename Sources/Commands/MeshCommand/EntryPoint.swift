// With these re-exports, an application with a custom protocol needs only `import MeshCommand`.
@_exported public import MeshCore
import ProtocolCommands
import RoomSimulation
@_exported public import Scenarios
import SimulationCommands
@_exported public import Simulator

#if HAS_NODES
import NodeCommands
#endif

extension Subject {
    /// Runs the command-line tool for this protocol, so that `@main extension Craq: Subject { ... }` is a complete
    /// application.
    public static func main() { MeshCommand.main(Self.self) }
}

/// Runs the subcommand given on the command line, and exits the process with its status.
///
/// The application gets all simulation subcommands, both for scenarios that say `run craq` and for scenarios of the
/// built-in protocols:
///
/// ```swift
/// import MeshCommand
///
/// @main enum Tool { static func main() { MeshCommand.main(Craq.self, Ring.self) } }
/// ```
///
/// For a single protocol, `@main` on its `extension Craq: Subject` is enough.
///
/// - Parameter subjects: The custom protocols. A campaign without files generates scenarios for the first one.
public func main<each Tested: Subject>(_ subjects: repeat (each Tested).Type) -> Never {
    var customSubjects: [any Subject.Type] = []
    for subject in repeat each subjects { customSubjects.append(subject) }
    #if MUTANTS && HAS_NODES
    NodeSupport.enableRuntimeMutant()
    #endif
    CommandLineTool.withBuiltInProtocols(and: [room], customSubjects: customSubjects, nodes: nodes).main()
}

/// It has no share of the profile `all`, whose seeds must mean the same in `mesh-sim`.
private let room: StandaloneProtocol = StandaloneProtocol(
    SimulatedTab.self, profile: "room", share: 0, convergence: nil
) { try SimulatedTab.generateScenario(seed: $0) }

#if HAS_NODES
private let nodes: NodeSupport = .runtime
#elseif os(Linux)
private let nodes: NodeSupport = .missing(
    "Linux and OpenSSL",
    hint: """
        This build only simulates: OpenSSL's headers were missing.
        Install them (apt-get install libssl-dev, or dnf install openssl-devel) and build again.
        SwiftPM remembers that they were missing: unless you use scripts/run, first run
          swift package purge-cache && swift package clean
        """)
#else
private let nodes: NodeSupport = .missing(
    "Linux and OpenSSL", hint: "This build only simulates: real nodes run on Linux.")
#endif
