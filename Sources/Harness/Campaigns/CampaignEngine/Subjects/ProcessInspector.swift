package import MeshCore

/// A kind of subject whose nodes run processes, which a user can watch and attach a debugger to.
package protocol ProcessInspector: ExternalInspector {
    /// Returns the lines that the processes of a run have printed, from the one with this index on.
    func output(of run: any ErasedRun, from index: Int) -> [(time: Instant, host: String, text: String)]
    /// Leaves the processes of a run stopped for a debugger, for as long as the run exists, and lists them.
    func detach(_ run: any ErasedRun) -> [(host: String, id: Int, command: String)]
}
