package import SimulationCommands

#if MUTANTS
import MeshBFT
import MeshDHT
import MeshOverlay
import MeshVault
#endif

extension CommandLineTool {
    /// Creates a tool that simulates every built-in protocol.
    package static func withBuiltInProtocols(customSubjects: [any Subject.Type], nodes: NodeSupport) -> Self {
        #if MUTANTS
        var tool = Self(customSubjects: customSubjects, protocols: StandaloneProtocol.builtIn, nodes: nodes)
        tool.mutants += Mutant.overlayMutants + Mutant.dhtMutants + Mutant.vaultMutants + Mutant.bftMutants
        return tool
        #else
        Self(customSubjects: customSubjects, protocols: StandaloneProtocol.builtIn, nodes: nodes)
        #endif
    }
}
