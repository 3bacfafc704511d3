package import MeshCore

/// Which of a node's holdings of one kind another node should have, and which of those it has confirmed.
package struct ReplicaCount: Sendable {
    /// What a node has confirmed in an audit, so that the next one need not ask for it again.
    struct Receipt: Sendable {
        fileprivate let answer: Confirmation
        fileprivate let digests: SortedSet<UInt64>
    }

    /// How many confirmed holdings each audit asks for again, so that it notices a loss of which the node is unaware.
    private static var sampleSize: Int { 16 }

    package let node: NodeID
    /// Indices of holdings, in ascending order.
    package private(set) var assigned: [Int] = []
    package private(set) var unconfirmed: [Int] = []
    /// The node's last answer, without its flags; `nil` if it has given none.
    package private(set) var answer: Confirmation?
    /// The first question if it is shortened, the part of it that was confirmed before, and the answer of that time.
    private var assumption: (question: [Int], sample: [Int], answer: Confirmation)?

    /// Returns the counts for the other replicas of some holdings, sorted by node, before any has answered.
    package static func all(for holdings: [Holding], on own: NodeID) -> [ReplicaCount] {
        var counts: [ReplicaCount] = []
        for (index, holding) in holdings.enumerated() {
            for node in holding.replicas where node != own {
                var (low, high) = (0, counts.count)
                while low < high {
                    let middle: Int = (low + high) / 2
                    if counts[middle].node < node { low = middle + 1 } else { high = middle }
                }
                if low == counts.count || counts[low].node != node { counts.insert(ReplicaCount(node: node), at: low) }
                if counts[low].assigned.last != index { counts[low].assigned.append(index) }
            }
        }
        for index in counts.indices { counts[index].unconfirmed = counts[index].assigned }
        return counts
    }

    /// The holdings to ask for next.
    var question: [Int] { assumption?.question ?? unconfirmed }

    /// Shortens the first question to what an earlier audit has not seen confirmed, and a sample of the rest.
    ///
    /// - Parameter digests: Those of all holdings.
    mutating func assume(_ receipt: Receipt, digests: [UInt64], at now: Instant) {
        let known: [Int] = assigned.filter { receipt.digests.contains(digests[$0]) }
        guard known.count > Self.sampleSize else { return }
        // The time varies the sample.
        let step: Int = known.count / Self.sampleSize
        var choice = Digest()
        choice.mix(now)
        let offset: Int = Int(choice.value % UInt64(known.count - step * (Self.sampleSize - 1)))
        let sample: [Int] = (0..<Self.sampleSize).map { known[offset + $0 * step] }
        let new: [Int] = assigned.filter { !receipt.digests.contains(digests[$0]) }
        assumption = ((new + sample).sorted(), sample, receipt.answer)
    }

    /// Returns what the node has confirmed; `nil` if it has not answered.
    func receipt(digests: [UInt64]) -> Receipt? {
        let open: SortedSet<Int> = SortedSet(unconfirmed)
        let confirmed: [UInt64] = assigned.compactMap { open.contains($0) ? nil : digests[$0] }
        return answer.map { Receipt(answer: $0, digests: SortedSet(confirmed)) }
    }

    /// Takes an answer to the ``question``; one of the wrong length is ignored.
    ///
    /// - Returns: `false` if it shows that the receipt is void, so that the node must be asked for everything.
    @discardableResult
    package mutating func record(_ new: Confirmation) -> Bool {
        guard new.flags.count == question.count else { return true }
        let missing: [Int] = zip(question, new.flags).compactMap { index, has in has ? nil : index }
        if let (_, sample, old) = assumption.take() {
            guard old.run == new.run, old.problemCount == new.problemCount, !missing.contains(where: sample.contains)
            else { return false }
        }
        // What a node confirmed before a restart may be gone.
        unconfirmed = new.run == answer?.run ?? new.run ? missing : assigned
        // A receipt has the count from before its first confirmation.
        let problemCount: UInt64 = answer?.problemCount ?? new.problemCount
        answer = new
        answer?.flags = []
        answer?.problemCount = problemCount
        return true
    }
}
