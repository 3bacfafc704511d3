import ProtocolCommands
import SimulationCommands

/// `mesh` without real nodes, for users who only simulate.
@main
enum Main {
    static func main() {
        let nodes = NodeSupport.missing(
            "real nodes", hint: "This build only simulates: swift build -c release --product mesh")
        CommandLineTool.withBuiltInProtocols(customSubjects: [], nodes: nodes).main()
    }
}
