/// How a campaign treats a subject: whether it can branch, and what a run costs.
package struct CampaignPolicy: Sendable {
    /// Whether a run can go on in several ways from one of its moments; the later cases are more restrictive.
    package enum Branching: Comparable, Sendable {
        /// A copy of the run is a branch, so campaigns branch by default.
        case byCopying
        /// A branch must repeat the whole past of its processes, so campaigns branch only on request.
        case byRepeating
        /// The past cannot be repeated.
        case impossible
    }

    /// What limits the speed of a run; the later cases are slower.
    package enum Cost: Comparable, Sendable {
        /// Nodes take steps, and a run takes milliseconds.
        case steps
        /// Processes run under virtual time, and a run can take seconds.
        case processes
        /// Processes run in real time, so a run takes as long as its scenario.
        case realTime

        /// The number of events between two updates of a progress line, which take well under a second.
        package var eventsPerUpdate: UInt64 {
            switch self {
            case .steps: 2_000
            case .processes: 200
            case .realTime: 10
            }
        }

        /// The default limit of `mesh shrink`: runs where they are cheap, because that repeats on every machine.
        package var shrinkBudget: (runs: UInt64, time: Duration?) {
            self == .steps ? (2_000, nil) : (.max, .seconds(120))
        }
    }

    package var branching: Branching
    package var cost: Cost

    package static let stateMachines: CampaignPolicy = CampaignPolicy(branching: .byCopying, cost: .steps)

    package init(branching: Branching, cost: Cost) {
        self.branching = branching
        self.cost = cost
    }

    /// Whether a seed determines the run.
    package var isDeterministic: Bool { cost != .realTime }
}
