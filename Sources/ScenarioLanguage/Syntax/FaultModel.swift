package import MeshCore

/// A kind of fault that a campaign can generate, or leave out.
package enum FaultKind: String, CaseIterable, Sendable {
    /// Kills, power failures and restarts together.
    case crashes
    /// Paused and slow nodes.
    case pauses
    /// Cut links, which lose all their messages.
    case partitions
    /// Random loss and corruption of messages, and full queues.
    case loss
    case duplication
    case reordering
    /// Clogged, slow and narrow links.
    case delays
    case clocks
    /// Slow, full and failing disks.
    case disks
    case kills
    case powerFailures = "power-failures"
    case restarts
    case processKills = "process-kills"
    case brokenConnections = "broken-connections"
    case clientPauses = "client-pauses"
    case preemptions
    case wipes
    case rollbacks
    case corruption

    /// The kinds that this word stands for.
    package var members: [FaultKind] { self == .crashes ? [.kills, .powerFailures, .restarts] : [self] }

    /// Whether it destroys durable data.
    package var isDamage: Bool { self == .wipes || self == .rollbacks || self == .corruption }

    package var needsProcesses: Bool {
        [.processKills, .brokenConnections, .clientPauses, .preemptions, .rollbacks].contains(self)
    }
}

extension Scenario {
    /// The faults that a system promises to survive, from which a campaign generates timelines.
    package struct FaultModel: Equatable, Sendable {
        /// A line `survives kills, partitions on n1..n3`.
        package struct Tolerance: Equatable, Sendable {
            package var kinds: [FaultKind]
            /// The files that are corrupted, or the processes that are killed.
            package var pattern: Bytes?
            package var target: Target?
            /// `nil` for the default kinds, which a scenario need not all be able to have.
            package var location: Location?

            package init(_ kinds: [FaultKind]) { self.kinds = kinds }
        }

        package var tolerances: [Tolerance] = []
        /// The operator's actions that the generator may use.
        package var offers: [Action] = []
        package var known: [KnownFailure] = []
        package var rounds: Int64?
        /// The greatest number of faults in a round.
        package var faultsPerRound: Int64?
        /// When generated faults may begin, and when they have ended.
        package var from: Setting<Interval>?
        package var until: Setting<Interval>?
        /// The line of the latest offer.
        var location: Location = .none

        package init() {}

        /// The model without anything that generates faults; `nil` if nothing is left.
        package var knownOnly: FaultModel? {
            var model: FaultModel = FaultModel()
            model.known = known
            return known.isEmpty ? nil : model
        }
    }

    /// A failure that a campaign sets aside: `known "TEXT" with power-failures`.
    package struct KnownFailure: Equatable, Sendable {
        package var text: Bytes
        /// The kind of fault without which it does not occur.
        package var needs: FaultKind?

        package init(text: Bytes, needs: FaultKind? = nil) {
            self.text = text
            self.needs = needs
        }
    }
}
