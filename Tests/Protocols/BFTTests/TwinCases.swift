import BFTSimulation
import MeshBFT
import MeshCore
import MeshCryptography
import MeshServices
import Simulator

/// Enumerates the ways in which a network can be split between twins, view by view.
///
/// There are four voters. Round r has one split of all copies into two sides, and carries the messages of the views up
/// to r; `finalize` votes travel in the next round, so that a split can separate them from their notarization. In each
/// round the copies get commands, exchange messages, and time out once if they have not left view r.
///
/// After the last round the network heals, and every honest node must answer its commands. There are no disks, and
/// cases with a common beginning share its execution.
struct TwinCases: Sendable {
    /// What an enumeration has found.
    struct Summary: Sendable {
        var caseCount: Int = 0
        /// The cases in which an honest node executed a block before the network healed.
        var decidedCount: Int = 0
        /// The cases in which an honest node obtained proof of equivocation.
        var accusedCount: Int = 0
        var brokenCount: Int = 0
        /// The violations of the first broken case, and its splits as one bit for the side of each copy.
        var violations: [Violation] = []
        var splits: [Int] = []
    }

    private struct Envelope: Sendable {
        let message: BFT.Message
        let sender: Int
        let receiver: NodeID

        var round: UInt64 {
            if case .proposal(let block, _, _) = message { return block.id.view }
            if case .certificate(let certificate) = message { return certificate.statement.view }
            guard case .vote(let vote) = message else { return 0 }
            return vote.statement.view + (vote.statement.kind == .finalize ? 1 : 0)
        }
    }

    private var copies: [SimulatedBFT] = []
    private let identities: [NodeID]
    private var timers: [[SimulatedBFT.Timer]]
    /// The number of commands of each copy that have had no answer.
    private var unanswered: [Int]
    private var inFlight: [Envelope] = []
    private var monitor = BFTMonitor()
    private var splits: [Int] = []
    private var eventCount: UInt64 = 0

    /// Prepares the cases in which some of the nodes n1 to n4 run twice.
    init(twinning twins: [NodeID]) {
        let nodes = (1...4).map { NodeID($0) }
        var settings = BFT.Settings()
        settings.batchDelay = .zero
        identities = nodes + twins
        timers = identities.map { _ in [] }
        unanswered = identities.map { _ in 0 }
        for (index, id) in identities.enumerated() {
            copies.append(
                SimulatedBFT(id, of: nodes, voterCount: 4, settings: settings, random: Random(seed: UInt64(index))))
        }
        for twin in twins { monitor.distrust(twin) }
    }

    /// Runs all cases of a number of views: 16 for each view with one twin, and 32 with two.
    func run(views: Int, into summary: inout Summary) {
        var outbox = SimulatedBFT.Effects()
        explore(views: views, &summary, &outbox)
    }

    private func explore(views: Int, _ summary: inout Summary, _ outbox: inout SimulatedBFT.Effects) {
        // The sides are interchangeable, so the last copy is always on side 0.
        for split in 0..<1 << (copies.count - 1) {
            var next = self
            next.playRound(split: split, &outbox)
            if views > 1 { next.explore(views: views - 1, &summary, &outbox) } else { next.finish(&summary, &outbox) }
        }
    }

    private mutating func playRound(split: Int, _ outbox: inout SimulatedBFT.Effects) {
        splits.append(split)
        let round = UInt64(splits.count)
        for copy in copies.indices where !copies[copy].node.hasWork || leads(copy, round) {
            let entry = BFT.Entry.opaque(Bytes([UInt8(copy), UInt8(truncatingIfNeeded: round)]))
            monitor.didSubmit(entry, at: identities[copy])
            unanswered[copy] += 1
            step(copy, .command(.submit(id: round, entry)), &outbox)
        }
        deliver(upTo: round, split: split, &outbox)
        for timer in [BFT.Timer.proof, .proposal, .view] {
            for copy in copies.indices where copies[copy].node.view <= round { fire(timer, of: copy, &outbox) }
            deliver(upTo: round, split: split, &outbox)
        }
    }

    private func leads(_ copy: Int, _ view: UInt64) -> Bool {
        copies[copy].node.configuration.leader(of: view) == copies[copy].node.ownIndex
    }

    private mutating func finish(_ summary: inout Summary, _ outbox: inout SimulatedBFT.Effects) {
        if monitor.hasExecuted { summary.decidedCount += 1 }
        let honest = copies.indices.filter { monitor.isHonest(identities[$0]) }
        deliver(upTo: .max, split: 0, &outbox)
        for turn in 0..<80 where monitor.violations.isEmpty && honest.contains(where: { unanswered[$0] > 0 }) {
            for copy in copies.indices { fire([.proof, .proposal, .catchUp, .view][turn % 4], of: copy, &outbox) }
            deliver(upTo: .max, split: 0, &outbox)
        }
        if monitor.violations.isEmpty, let stuck = honest.first(where: { unanswered[$0] > 0 }) {
            monitor.report(
                BFTProperties.progress, "\(identities[stuck].description) has no answer after 20 timeouts", [])
        }
        summary.caseCount += 1
        if honest.contains(where: { copies[$0].tally.accused > 0 }) { summary.accusedCount += 1 }
        guard !monitor.violations.isEmpty else { return }
        summary.brokenCount += 1
        if summary.violations.isEmpty { (summary.violations, summary.splits) = (monitor.violations, splits) }
    }

    private mutating func fire(_ timer: BFT.Timer, of copy: Int, _ outbox: inout SimulatedBFT.Effects) {
        guard let index = timers[copy].firstIndex(of: .node(timer)) else { return }
        step(copy, .timer(timers[copy].remove(at: index)), &outbox)
    }

    /// Delivers messages in the order of their sending until only those of later rounds are left.
    private mutating func deliver(upTo round: UInt64, split: Int, _ outbox: inout SimulatedBFT.Effects) {
        var later: [Envelope] = []
        while !inFlight.isEmpty {
            let batch = inFlight
            inFlight = []
            for envelope in batch {
                guard envelope.round <= round else {
                    later.append(envelope)
                    continue
                }
                for copy in copies.indices
                where identities[copy] == envelope.receiver && (split >> copy ^ split >> envelope.sender) & 1 == 0 {
                    step(copy, .receive(envelope.message, from: identities[envelope.sender]), &outbox)
                }
            }
        }
        inFlight = later
    }

    private mutating func step(
        _ copy: Int, _ input: consuming Input<SimulatedBFT>, _ outbox: inout SimulatedBFT.Effects
    ) {
        eventCount += 1
        copies[copy].step(input, at: .zero, into: &outbox)
        let context = EventContext(event: eventCount, time: .zero, node: identities[copy])
        while !outbox.isEmpty {
            switch outbox.take() {
            case .send(let message, to: let peer):
                if monitor.isHonest(context.node) {
                    monitor.didSend(message, copies[copy].node.configurations, context)
                }
                inFlight.append(Envelope(message: message, sender: copy, receiver: peer))
            case .output(let output):
                if case .reply(let reply, _) = output, reply.result != nil { unanswered[copy] -= 1 }
                if monitor.isHonest(context.node) { monitor.didOutput(output, context) }
            case .setTimer(let timer, at: _): if !timers[copy].contains(timer) { timers[copy].append(timer) }
            case .cancelTimer(let timer): timers[copy].removeAll { $0 == timer }
            case .persist: break
            }
        }
    }
}
