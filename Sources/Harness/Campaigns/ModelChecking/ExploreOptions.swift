import Foundation
package import MeshCore

/// The bounds of a search, its reductions, and the resources that it may use.
package struct ExploreOptions: Sendable {
    /// A bound on the number of events of one kind along a path.
    package enum Bound: Sendable {
        case atMost(Int)
        case unlimited

        var limit: Int? { if case .atMost(let limit) = self { limit } else { nil } }
    }

    /// The timers that fire, on all nodes together.
    package var timeouts = Bound.atMost(2)
    /// The extra deliveries of messages; `nil` means 1 if the scenario duplicates messages, and otherwise 0.
    package var duplicates: Bound?
    /// The crashes; `nil` means 1 if the scenario's timeline crashes nodes, and otherwise 0.
    package var crashes: Int?
    /// The requests and retries of clients; `nil` means 2 if the scenario has a workload.
    package var requests: Int?
    /// The length of a path; `nil` means unlimited.
    package var depth: Int?
    /// Whether a write is durable before anything else happens.
    package var hasInstantDisks: Bool = false
    /// The seed of the machines' generators and of the scenario's ranges; `nil` means the scenario's first.
    package var seed: UInt64?

    /// Whether the search skips paths that cannot change its verdict.
    package var isReducing: Bool = true
    /// Nodes that behave alike, and that all code refers to only by `NodeID`.
    package var symmetricNodes: [NodeID] = []

    package var jobs: Int = ProcessInfo.processInfo.activeProcessorCount
    /// The resident memory that the search may add to its process.
    package var memoryBytes: Int = 2 << 30

    package init() {}

    func validate() throws(ExploreRefusal) {
        // A state counts each of them in one byte.
        let counts = [
            ("timeouts", timeouts.limit), ("duplicates", duplicates?.limit), ("crashes", crashes),
            ("requests", requests),
        ]
        for case (let name, let count?) in counts where !(0...255).contains(count) {
            throw ExploreRefusal("the bound on \(name) must be between 0 and 255, not \(count)")
        }
        guard depth ?? 0 >= 0, jobs >= 1 else { throw ExploreRefusal("the depth or the number of jobs is too small") }
        // Every state is renamed in all ways: 720 with six nodes.
        guard symmetricNodes.count <= 6 else { throw ExploreRefusal("at most 6 nodes can be symmetric") }
    }
}

/// Why a scenario cannot be explored with the given options.
package struct ExploreRefusal: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
