import Foundation
import MeshHarness

/// All Swift examples in one program: the name of an application runs it, and anything else is a simulation command.
///
///     examples job-runner
///     examples replay Examples/token-ring/broken.mesh
///
/// A package with a single protocol needs no such type, only `@main` on its `extension TokenRing: Subject`.
@main
enum Examples {
    static func main() {
        #if HAS_NODES
        let arguments = Array(CommandLine.arguments.dropFirst(2))
        switch CommandLine.arguments.dropFirst().first {
        case "http-store": run { try await HTTPStore.main(arguments) }
        case "job-runner": run { try await JobRunner.main() }
        case "photo-album": run { try await PhotoAlbum.main(arguments) }
        case "presence": run { try await Presence.main() }
        case "shared-data": run { try await SharedData.main(arguments) }
        case _: break
        }
        #endif
        #if os(Linux)
        simulate(also: Commit.self, WorkQueue.self, Cache.self)
        #else
        simulate()
        #endif
    }

    private static func simulate<each Other: Subject>(also others: repeat (each Other).Type) -> Never {
        MeshHarness.main(
            TwoPhaseCommit.self, ChainReplication.self, PrimaryBackup.self, LeasedLock.self, TokenRing.self, Paxos.self,
            Handshake.self, StopAndWait.self, QuorumLock.self, Routing.self, Termination.self, repeat each others)
    }

    private static func run(_ application: @escaping @Sendable () async throws -> Void) -> Never {
        Task {
            do { try await application() } catch {
                FileHandle.standardError.write(Data("examples: \(error)\n".utf8))
                exit(1)
            }
            exit(0)
        }
        dispatchMain()
    }
}
