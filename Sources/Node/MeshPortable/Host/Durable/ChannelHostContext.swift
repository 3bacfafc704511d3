package import MeshCore

/// What a ``DurableChannelHost`` knows about its node from the start.
package struct ChannelHostPlan: Sendable {
    let id: NodeID
    /// `nil` for in-process nodes, which trust each other.
    let key: PublicKey?
    /// The nodes that the settings name, including this one.
    let configured: [NodeID]
    /// Whether the platform has files.
    let isStoring: Bool
    let operationTimeout: Interval
    /// The delay in the node's settings, which single channels may shorten.
    let compactionDelay: Interval
    /// The number of peers to which a push is passed on between guests and members.
    let bridgeFanout: Int
    /// The number of members up to which the node joins an open channel by itself.
    let copies: Int
    /// Whether one member may delete an open channel on all; not where members may lie.
    package var trustsMembers: Bool = true

    package init(
        id: NodeID, key: PublicKey?, configured: [NodeID], isStoring: Bool, operationTimeout: Interval,
        compactionDelay: Interval, bridgeFanout: Int, copies: Int
    ) {
        (self.id, self.key, self.configured, self.isStoring) = (id, key, configured, isStoring)
        (self.operationTimeout, self.compactionDelay) = (operationTimeout, compactionDelay)
        self.bridgeFanout = bridgeFanout
        self.copies = copies
    }
}

/// What the channels of a ``DurableChannelHost`` share.
struct ChannelHostContext<Platform: ChannelPlatform> {
    /// A request and who waits for its answer.
    struct Call: Sendable {
        let request: ChannelRequest
        let caller: Platform.Caller
    }

    /// A request to sync or hand over all channels, which is answered when the last has reported.
    struct Survey: Sendable {
        let caller: Platform.Caller
        var missingCount: Int
        /// `nil` for a departure.
        var summary: ChannelSyncSummary?
        var unconfirmed: [UnconfirmedChannel] = []
    }

    let plan: ChannelHostPlan
    var platform: Platform
    var peers: ChannelPeers
    /// The table's generations, which only the host changes, and which it needs for every message.
    var names: ChannelNames = ChannelNames()
    /// The requests that have waited for a role, and are admitted again in the next step.
    var readmitted: [Call] = []
    private var surveys: SortedMap<UInt64, Survey> = SortedMap()
    private let random: Random
    private var lastNumber: UInt64 = 0

    init(_ plan: ChannelHostPlan, _ platform: Platform, random: Random) {
        (self.plan, self.platform, self.random) = (plan, platform, random)
        peers = ChannelPeers(ChannelLinks(of: plan.id, configured: plan.configured, startTime: platform.now.elapsed))
    }

    mutating func nextNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    mutating func randomBits() -> UInt64 {
        let number = nextNumber()
        return random.bits(.durableHost, number)
    }

    mutating func send(_ envelopes: [ChannelEnvelope]) {
        guard !envelopes.isEmpty else { return }
        platform.perform(.send(envelopes.map { names.stamped($0) }))
    }

    mutating func report(_ problem: ChannelProblem, subject: String = "", _ text: String) {
        platform.perform(.report(problem, subject: subject, text))
    }

    mutating func answer(_ caller: Platform.Caller, _ answer: ChannelAnswer<Platform>) {
        platform.answer(caller, .success(answer), firstEdit: nil)
    }

    mutating func fail(_ caller: Platform.Caller, _ error: Platform.Failure) {
        platform.answer(caller, .failure(error), firstEdit: nil)
    }

    /// Starts a survey of some channels, and returns its number.
    mutating func beginSurvey(of count: Int, for caller: Platform.Caller, summary: ChannelSyncSummary?) -> UInt64 {
        let number = nextNumber()
        surveys[number] = Survey(caller: caller, missingCount: count + 1, summary: summary)
        contribute(to: number) { _ in }
        return number
    }

    /// Adds the result of one channel to a survey.
    mutating func contribute(to number: UInt64, _ change: (inout Survey) -> Void) {
        guard var survey = surveys.removeValue(forKey: number) else { return }
        change(&survey)
        survey.missingCount -= 1
        if survey.missingCount > 0 {
            surveys[number] = survey
        } else if let summary = survey.summary {
            answer(survey.caller, .summary(summary))
        } else {
            answer(survey.caller, .unconfirmed(survey.unconfirmed.sorted { $0.name < $1.name }))
        }
    }
}

extension ChannelHostContext: Sendable where Platform: Sendable {}

extension Random.Purpose {
    /// The seeds, tickets and choices of peers of a ``DurableChannelHost``.
    static var durableHost: Random.Purpose { Random.Purpose(0x0782) }
}
