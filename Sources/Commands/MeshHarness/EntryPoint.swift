// With these re-exports, an application with a custom protocol needs only `import MeshHarness`.
@_exported public import MeshCore
@_exported public import Scenarios
import SimulationCommands
@_exported public import Simulator

extension Subject {
    /// Runs the command-line tool for this protocol, so that `@main extension Craq: Subject { ... }` is a complete
    /// application.
    public static func main() { MeshHarness.main(Self.self) }
}

/// Runs the subcommand given on the command line, and exits the process with its status.
///
/// The application gets all simulation subcommands, both for scenarios that say `run craq` and for scenarios of the
/// protocols in `MeshCore`:
///
/// ```swift
/// import MeshHarness
///
/// @main enum Tool { static func main() { MeshHarness.main(Craq.self, Ring.self) } }
/// ```
///
/// For a single protocol, `@main` on its `extension Craq: Subject` is enough.
///
/// - Parameter subjects: The custom protocols. A campaign without files generates scenarios for the first one.
public func main<each Tested: Subject>(_ subjects: repeat (each Tested).Type) -> Never {
    var customSubjects: [any Subject.Type] = []
    for subject in repeat each subjects { customSubjects.append(subject) }
    let nodes = NodeSupport.missing(
        "real nodes", hint: "This program only simulates: depend on and import MeshCommand instead of MeshHarness.")
    CommandLineTool(customSubjects: customSubjects, protocols: [], nodes: nodes).main()
}
