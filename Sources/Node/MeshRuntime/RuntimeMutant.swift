#if MUTANTS
/// A deliberate bug in the runtime's links, framing or files, for mutation testing.
///
/// Mutants exist only under the package trait `Mutants`. `fuzz-nodes` enables each in turn and checks that it is
/// detected.
package enum RuntimeMutant: String, CaseIterable, Sendable {
    // Links.

    /// A frame that spans several buffers loses the parts between the first and the last.
    case framePartForgotten
    /// After a partial write to a socket, the remaining bytes are dropped.
    case shortSendForgotten
    /// A failed connection attempt counts as in progress forever.
    case failedDialKept

    // Files.

    /// Records count as durable once they are written, so that responses are sent before the sync.
    case answersBeforeSync
    /// A new segment's content is synced but its folder is not, so that a power failure loses the file.
    case namesNotSynced
    /// A short write to a file counts as complete.
    case shortWriteForgotten
    /// A node whose log was emptied or rolled back votes as if it were intact.
    case lostLogTrusted

    /// The mutant that is enabled for the whole process.
    package nonisolated(unsafe) static var enabled: RuntimeMutant?

    package var isEnabled: Bool { unsafe RuntimeMutant.enabled == self }
}
#endif
