package import MeshCore
package import MeshCryptography

extension BFT {
    /// The voters of one epoch.
    package struct Configuration: Sendable {
        package let epoch: UInt64
        /// The voters in the order of their node IDs; votes and submissions name a voter by its index.
        package let voters: [KeyedNode]
        /// A hash of the group's name and of all configurations up to this one, which every signature covers.
        package let id: Hash256
        /// The context of the signatures of votes.
        package let voteContext: Bytes
        /// The context of the signatures of submissions.
        package let submissionContext: Bytes
        /// The capacity of the store; see ``Settings/storeBytes``.
        let storeBytes: Int

        /// Creates the configuration of epoch 0; `nil` unless the voters are ``areValid(_:)``.
        package init?(group: Bytes, voters: [KeyedNode], settings: Settings) {
            guard Self.areValid(voters) else { return nil }
            var writer = WireWriter()
            writer.fields(group, settings.checkpointBytes, settings.sessionLimit, settings.storeBytes)
            self.init(epoch: 0, voters: voters, storeBytes: settings.storeBytes, after: Hash256(hashing: writer.take()))
        }

        private init(epoch: UInt64, voters: [KeyedNode], storeBytes: Int, after previous: Hash256) {
            var writer = WireWriter()
            writer.fields(previous, epoch, voters)
            self.epoch = epoch
            self.voters = voters
            self.storeBytes = storeBytes
            id = Hash256(hashing: writer.take())
            voteContext = Bytes(Array("bft vote ".utf8) + id.bytes)
            submissionContext = Bytes(Array("bft submission ".utf8) + id.bytes)
        }

        /// Returns the configuration of the next epoch.
        package func followed(by voters: [KeyedNode]) -> Configuration {
            Configuration(epoch: epoch + 1, voters: voters, storeBytes: storeBytes, after: id)
        }

        /// Returns whether there are 1 to ``BFT/voterLimit`` voters, with ascending node IDs and distinct keys.
        package static func areValid(_ voters: [KeyedNode]) -> Bool {
            guard !voters.isEmpty, voters.count <= BFT.voterLimit, voters[0].node.rawValue > 0 else { return false }
            return voters.indices.dropFirst().allSatisfy { index in
                voters[index - 1].node < voters[index].node
                    && !voters[..<index].contains { $0.key == voters[index].key }
            }
        }

        /// The size of a quorum, n - f; 2f + 1 would be too few for five or six voters.
        package var quorum: Int {
            #if MUTANTS
            if Mutant.bftQuorumTooSmall.isEnabled { return max(voters.count - (voters.count - 1) / 3 - 1, 1) }
            #endif
            return voters.count - (voters.count - 1) / 3
        }

        /// The parent of the epoch's first block.
        package var root: BlockID { BlockID(view: 0, hash: id) }

        /// Returns the index of a view's leader.
        package func leader(of view: UInt64) -> Int { Int((view &+ epoch &- 1) % UInt64(voters.count)) }

        /// Returns the index of a voter.
        package func index(of node: NodeID) -> Int? { voters.firstIndex { $0.node == node } }

        /// Returns whether a number from a peer is the index of a voter.
        func hasVoter(_ index: Int) -> Bool { index >= 0 && index < voters.count }

        /// Returns the operation that verifies the vote of one of the voters.
        package func verification(of vote: Vote) -> Cryptography.Operation {
            .verify(
                vote.statement.signedBytes, context: voteContext, signature: vote.signature,
                signer: voters[vote.voter].key)
        }

        /// Returns the operation that verifies the submission of one of the voters.
        func verification(of submission: Submission) -> Cryptography.Operation {
            .verify(
                submission.signedBytes, context: submissionContext, signature: submission.signature,
                signer: voters[submission.origin].key)
        }
    }
}
