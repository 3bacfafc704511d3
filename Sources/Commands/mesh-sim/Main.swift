import ProtocolCommands
import SimulationCommands

/// `mesh` without real nodes, which `scripts/run` builds for the subcommands that only simulate.
@main
enum Main {
    static func main() {
        let nodes = NodeSupport.missing("real nodes", hint: "mesh-sim only simulates: use mesh.")
        CommandLineTool.withBuiltInProtocols(customSubjects: [], nodes: nodes).main()
    }
}
