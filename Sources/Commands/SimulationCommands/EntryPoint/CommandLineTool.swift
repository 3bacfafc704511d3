import ExternalPrograms
import Foundation
import MeshCore
import ProcessSimulation
import Scenarios
import Synchronization
import TrapHandling

/// The executable that runs the subcommands: `mesh` itself, or an application with custom protocols.
package struct CommandLineTool: Sendable {
    /// The name by which a shell invokes it.
    let name: String
    let customSubjects: [any Subject.Type]
    /// The built-in protocols that run alone, without a `MeshNode`.
    let protocols: [StandaloneProtocol]
    let nodes: NodeSupport
    #if MUTANTS
    /// The mutants that `MESH_BUG` can name.
    package var mutants: [Mutant] = Mutant.allCases
    #endif

    private static let storage: Mutex<CommandLineTool> = Mutex(
        CommandLineTool(customSubjects: [], protocols: [], nodes: .missing("real nodes", hint: "")))

    /// The running tool, which ``main()`` sets before any subcommand runs.
    static var current: CommandLineTool { storage.withLock { $0 } }

    /// Creates a tool; one with custom protocols is named after its executable.
    ///
    /// - Parameters:
    ///   - customSubjects: The application's protocols.
    ///   - protocols: The built-in protocols from outside `MeshCore`.
    ///   - nodes: The subcommands for real nodes.
    package init(customSubjects: [any Subject.Type], protocols: [StandaloneProtocol], nodes: NodeSupport) {
        name = customSubjects.isEmpty ? "mesh" : PathName(CommandLine.arguments[0]).name
        self.customSubjects = customSubjects
        self.protocols = protocols
        self.nodes = nodes
    }

    /// Makes this tool the one that the subcommands, the campaigns and the messages refer to.
    func install() {
        TrapHandling.install()
        Self.storage.withLock { $0 = self }
        SubjectCatalog.current = SubjectCatalog(
            custom: customSubjects, external: [ExternalKind(), MaelstromKind(), ProcessKind()],
            builtIn: protocols.map(\.entry))
        ToolName.current = ToolName(name) { word in Subcommand.all.contains { $0.name == word } }
    }
}
