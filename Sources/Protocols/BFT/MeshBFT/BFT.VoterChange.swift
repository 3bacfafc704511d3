package import MeshCore
package import MeshCryptography

extension BFT {
    /// An operator's change of the voters, from its checks to its outcome.
    package struct VoterChange: Sendable {
        package enum Refusal: Error, Equatable {
            case neverVoted(NodeID)
            /// A former voter may have forgotten its votes, so it needs a new key.
            case hasVoted(NodeID)
            case invalidCount
            /// Without these nodes, the new voters might have no quorum.
            case noQuorum(Int, of: Int, absent: [NodeID])
        }

        package enum Progress: Sendable {
            case needsApprovals
            /// A quorum has approved it, and is needed until it has finalized the end of its epoch.
            case approved
            case done
            /// The voters have changed in another way.
            case superseded
        }

        private let current: Configuration
        private let voters: [KeyedNode]
        private let newcomer: NodeID?
        /// Whether the change that was asked for has already happened.
        package let isDone: Bool

        /// Without a newcomer and a leaver, the change withdraws the node's approval.
        ///
        /// - Parameter history: The configurations of all epochs so far.
        package init(after history: [Configuration], adding newcomer: KeyedNode?, removing leaver: NodeID?)
            throws(Refusal)
        {
            let (current, everyone) = (history[history.count - 1], history.flatMap { $0.voters })
            if let leaver, !everyone.contains(where: { $0.node == leaver }) { throw .neverVoted(leaver) }
            var voters = current.voters.filter { $0.node != leaver }
            if let newcomer, !voters.contains(newcomer) {
                guard !everyone.contains(where: { $0.node == newcomer.node }) else { throw .hasVoted(newcomer.node) }
                voters.insert(newcomer, at: voters.count { $0.node < newcomer.node })
            }
            guard Configuration.areValid(voters) else { throw .invalidCount }
            (self.current, self.voters, self.newcomer) = (current, voters, newcomer?.node)
            isDone = voters == current.voters && (newcomer != nil || leaver != nil)
        }

        /// Returns the entry that approves the change, if a quorum of the next voters is running.
        ///
        /// A newcomer cannot link yet. It is presumed to run, but never in place of a voter that is down.
        package func approval(running: [NodeID]) throws(Refusal) -> Entry {
            guard voters != current.voters else { return .approval(epoch: current.epoch, voters: []) }
            let absent = voters.map { $0.node }.filter { $0 != newcomer && !running.contains($0) }
            let unproven = newcomer.map { running.contains($0) ? 0 : 1 } ?? 0
            let quorum = current.followed(by: voters).quorum
            guard absent.isEmpty || voters.count - absent.count - unproven >= quorum else {
                throw .noQuorum(quorum, of: voters.count, absent: absent)
            }
            return .approval(epoch: current.epoch, voters: voters)
        }

        package func progress(at node: Node) -> Progress {
            guard node.epoch == current.epoch else { return node.configuration.voters == voters ? .done : .superseded }
            guard !node.ledger.successors.isEmpty else { return .needsApprovals }
            return node.ledger.successors == voters ? .approved : .superseded
        }
    }
}
