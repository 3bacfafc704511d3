/// The facts about a model and its bounds that determine which moves a state has.
struct MoveRules: Sendable {
    /// A limit on the moves of one kind along a path, counted in one byte of a state.
    struct Budget: Sendable {
        /// The limit, or `nil` if there is none, in which case the moves are not counted.
        let limit: Int?
        let byte: UInt32

        func spent(in word: UInt32) -> Int { Int(word >> (byte &* 8) & 255) }
        func allowsMove(in word: UInt32) -> Bool { spent(in: word) < limit ?? 1 }
        var cost: UInt32 { limit == nil ? 0 : 1 << (byte &* 8) }
    }

    var nodeCount: Int
    var timeouts: Budget
    var duplicates: Budget
    var crashes: Budget
    var requests: Budget
    var clients: Clients
    /// Whether a checker can read the state of the nodes, so that it may depend on the order of all steps.
    var monitorSeesNodes: Bool
    var isReducing: Bool
    var links: Links

    /// What the network does with messages.
    struct Links: Sendable {
        /// Whether only the oldest message of a link can arrive.
        var areOrdered = false
        /// Whether messages to running nodes can be lost.
        var areLossy = false
        /// Whether a loss is a move; otherwise a lost message is one that a run never delivers.
        var hasLossMoves = false
    }

    /// The choices for a request.
    struct Clients: Sendable {
        var count = 0
        var operationCount = 0
        /// The indices of the nodes that clients contact.
        var targets: [Int] = []
        /// Whether a client's past can influence its next request; otherwise each request has a new client.
        var haveState = false
        var canRetry = false
    }

    /// Whether a delivered message stays in flight.
    var keepsMessages: Bool { duplicates.limit == nil && !links.hasLossMoves }

    /// The amount that a move adds to the word of the spent budgets.
    func cost(of move: Move) -> UInt32 {
        switch move.kind {
        case .deliver, .lose, .sync, .restart: 0
        case .duplicate: duplicates.cost
        case .timer: timeouts.cost
        case .crashCleanly, .crashLosingUnsynced: crashes.cost
        case .request, .retry: requests.cost
        }
    }
}
