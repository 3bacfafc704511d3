package import MeshCore
package import MeshCryptography
import MeshServices

extension BFT {
    /// One member of a group: a voter, or a node that waits to become one.
    ///
    /// The node holds no private key. It requests every signature and every verification from its host.
    package struct Node: ServiceMachine {
        package typealias Message = BFT.Message
        package typealias Timer = BFT.Timer
        package typealias Command = BFT.Command
        package typealias Output = BFT.Output
        package typealias Stable = BFT.Stable

        package let own: KeyedNode
        package let settings: Settings
        /// A number that is unique to this incarnation.
        let nonce: UInt64

        /// The configuration of each epoch so far, and the seal of each but the last.
        package internal(set) var configurations: [Configuration]
        var seals: [Proof] = []
        package internal(set) var configuration: Configuration
        /// The node's index among the voters; `nil` if it is not one.
        package internal(set) var ownIndex: Int?

        /// The view after the highest one with a certificate.
        package internal(set) var view: UInt64 = 1
        /// The highest finalization of the epoch, whose block the ledger may not have reached, or may have passed.
        var finalization: Certificate?
        /// Whether it waits to be written together with the node's next vote.
        var isFinalizationUnwritten: Bool = false
        /// What the node knows about the views after it.
        var rounds: SortedMap<UInt64, Round> = SortedMap()
        /// The voters that have equivocated in this epoch.
        var accused: [Int] = []

        package internal(set) var ledger: Ledger
        /// The executed blocks that peers may still ask for, and those that may be executed.
        var blocks: SortedMap<BlockID, HeldBlock> = SortedMap()
        var checkpoints = Checkpoints()
        var catchUp = CatchUp()
        /// The authentic submissions that are not yet decided, in the order of their sequence numbers.
        var pool: [Submission] = []
        /// The hashes of those whose signatures may be invalid, because the link from their origin vouched for them.
        var unchecked: [Hash256] = []
        var queue = CommandQueue()
        var repetitions = RepetitionBackoff()
        var load = Load()
        var requests = CryptographyRequests()
        var pacemaker = Pacemaker()
        private(set) var isHalted: Bool = false

        /// Creates a node with an empty ledger.
        ///
        /// - Parameters:
        ///   - genesis: The configuration of epoch 0, also for a node that joins later.
        ///   - settings: Those of `genesis`, without a ``Settings/problem``.
        ///   - nonce: A random number that differs for each start of the node.
        package init(_ own: KeyedNode, genesis: Configuration, settings: Settings, nonce: UInt64) {
            invariant(settings.problem == nil, "settings are checked before a node is made of them")
            self.own = own
            self.settings = settings
            self.nonce = nonce
            configurations = [genesis]
            configuration = genesis
            ownIndex = genesis.voters.firstIndex(of: own)
            ledger = Ledger(genesis, sessionLimit: settings.sessionLimit)
        }

        package var epoch: UInt64 { configuration.epoch }

        /// The highest block that the node knows to be finalized, or the root of the epoch.
        package var finalized: BlockID { finalization?.statement.block ?? configuration.root }

        package mutating func step(_ input: consuming Input<Node>, at now: Instant, into outbox: inout Effects) {
            guard !isHalted else {
                if case .restarted = input { outbox.output(.halted) }
                return
            }
            switch input {
            case .restarted: broadcast(.status(status), &outbox)
            case .receive(let message, from: let peer): receive(message, from: peer, &outbox)
            case .timer(.view): handleViewTimeout(&outbox)
            case .timer(.proposal): pacemaker.isProposalDue = true
            case .timer(.batch): queue.isDue = true
            case .timer(.commands): queue.wait.expire()
            case .timer(.submissions): load.wait.expire()
            case .timer(.proof): pacemaker.defersProof = false
            case .timer(.catchUp): handleCatchUpTimeout(&outbox)
            case .command(.submit(let id, let entry)): handleSubmit(id, entry, at: now, &outbox)
            case .command(.connected(let peer)):
                // The old link has lost what it had queued.
                repetitions = RepetitionBackoff()
                outbox.send(.status(status), to: peer)
            case .command(.cryptography(let answer)): handleAnswer(answer, &outbox)
            case .persisted: return
            }
            execute(&outbox)
            countUncheckedVotes(at: now, &outbox)
            noteBlockTime(at: now)
            submitQueuedCommands(at: now, &outbox)
            propose(at: now, &outbox)
            voteForProposal(at: now, &outbox)
            requestMissingState(at: now, &outbox)
            updateTimers(at: now, &outbox)
        }

        package mutating func restore(_ stable: Stable) {
            for seal in stable.seals { beginEpoch(after: seal) }
            if let snapshot = stable.snapshot { isHalted = !install(snapshot) }
            for (id, block) in stable.blocks { blocks[id] = HeldBlock(block: block, isDurable: true) }
            finalization = stable.finalization
            view = finalized.view + 1
            #if MUTANTS
            if Mutant.bftResumesBehindLedger.isEnabled { view = max(finalized.view, 1) }
            #endif
            for certificate in stable.certificates {
                rounds[certificate.statement.view, default: Round()].add(certificate)
                #if MUTANTS
                if Mutant.bftViewsReplayedOneByOne.isEnabled { continue }
                #endif
                view = max(view, certificate.statement.view + 1)
            }
            for statement in stable.votes {
                #if MUTANTS
                if Mutant.bftProposesAgainAfterRestart.isEnabled, statement.kind == .notarize { continue }
                #endif
                rounds[statement.view, default: Round()].ownVotes.append(statement)
            }
        }

        /// Sends a message to the other voters.
        func broadcast(_ message: Message, _ outbox: inout Effects) {
            for voter in configuration.voters where voter.node != own.node { outbox.send(message, to: voter.node) }
        }

        // MARK: - ServiceMachine

        package static func cryptographyRequest(in output: Output) -> Cryptography.Request? {
            if case .cryptography(let request) = output { request } else { nil }
        }

        package static func command(answer: Cryptography.Answer) -> Command { .cryptography(answer) }

        /// Returns `nil`: the voters follow from the log alone.
        package static func command(members: [KeyedNode]) -> Command? { nil }

        package static func completedRequest(in output: Output) -> UInt64? {
            if case .reply(let reply, _) = output { return reply.request }
            return if case .outcomeUnknown(let id) = output { id } else { nil }
        }
    }

    /// The sizes of the collections that a node fills from its peers' messages.
    package struct Footprint: Sendable {
        /// The views with votes, certificates or a proposal.
        package let views: Int
        /// The most votes of one view.
        package let votes: Int
        package let submissions: Int
        /// The messages that wait for verification.
        package let unverified: Int
        package let blocks: Int
    }
}

extension BFT.Node {
    package var footprint: BFT.Footprint {
        BFT.Footprint(
            views: rounds.count, votes: rounds.values.reduce(0) { max($0, $1.votes.count, $1.uncheckedVotes.count) },
            submissions: pool.count, unverified: requests.unverified.count, blocks: blocks.count)
    }

    /// Whether a quorum has finalized a chain without the last executed block, which takes more than f faulty voters.
    package var hasDiverged: Bool { catchUp.missingBlock.map { $0.view <= ledger.tip.view } ?? false }

    /// The last checkpoint of the ledger.
    package var checkpoint: BFT.Checkpoint { checkpoints.latest }
}
