#if MUTANTS
import Glibc
import MeshRuntime
package import SimulationCommands

extension NodeSupport {
    /// Enables the ``RuntimeMutant`` that `MESH_BUG` names, and hides it from the search for a protocol's mutant.
    package static func enableRuntimeMutant() {
        guard let name = unsafe getenv("MESH_BUG"), let mutant = RuntimeMutant(rawValue: unsafe String(cString: name))
        else { return }
        unsafe RuntimeMutant.enabled = mutant
        unsafe unsetenv("MESH_BUG")
        guard mutant == .argumentsAltered else { return }
        for index in 0..<Int(CommandLine.argc) {
            guard let word = unsafe CommandLine.unsafeArgv[index], unsafe String(validatingCString: word) == nil else {
                continue
            }
            for offset in unsafe 0..<strlen(word) where unsafe UInt8(truncatingIfNeeded: word[offset]) > 127 {
                unsafe word[offset] = CChar(UInt8(ascii: "?"))
            }
        }
    }
}
#endif
