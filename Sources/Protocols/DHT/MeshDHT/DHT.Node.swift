package import MeshCore
package import MeshCryptography
import MeshServices

extension DHT {
    /// One node of the table: a client, a replica and a source of contacts.
    ///
    /// A node that has the keys of all members asks the closest ones directly, in one round. Any other node keeps a
    /// routing table and looks them up iteratively.
    package struct Node: ServiceMachine {
        package typealias Message = DHT.Message
        package typealias Timer = DHT.Timer
        package typealias Command = DHT.Command
        package typealias Output = DHT.Output
        package typealias Stable = DHT.Store

        /// Holds an operation, which is moved out while it changes so that its arrays are not copied.
        struct Slot: Sendable {
            var operation: Operation?
        }

        package let own: KeyedNode
        package let settings: Settings
        package var random: Random
        /// The clock at the current step.
        var now: Instant = .zero

        /// The other nodes whose keys this node was given, sorted by node.
        var members: [KeyedNode] = []
        var layout: Regions.Layout = Regions.Layout()
        /// Whether the node only uses the table of its members, who do not list it; it is then never a replica.
        package var isClient: Bool = false
        /// All nodes, if ``members`` has only some of them.
        let population: [NodeID]?
        package internal(set) var table: RoutingTable
        /// The contacts that did not answer their last request.
        var suspects: SortedMap<NodeID, Bool> = SortedMap()
        var refreshDelay: Interval = .milliseconds(500)

        package internal(set) var store = Store()
        /// No record is due earlier.
        var nextExpiry: Instant = .distantFuture
        var doubts: HostDoubts = HostDoubts()
        /// The locations that remain to be republished in this round.
        var republishQueue: [Hash256] = []
        /// The locations that some replica is known to lack, which come first.
        var repairQueue: [Hash256] = []
        /// Whether the node has started, or its members or their reachability have changed, since the last full round.
        var needsFullRound: Bool = false
        /// The number of ``operations`` that republish, which is at its limit while either queue has a location.
        var republishingCount: Int = 0
        var republishDelay: Interval?
        /// `nil` unless the node is leaving.
        package internal(set) var handOver: HandOver?

        /// Between steps, each slot holds the unfinished operation with its id, and the node is ticking if any does.
        var operations: SortedMap<UInt64, Slot> = SortedMap()
        var nextNumber: UInt64
        var isTicking: Bool = false
        /// The messages from this node to itself that the current step has yet to handle.
        var loopback: [Message] = []
        var retransmissions: Retransmissions = Retransmissions()
        var verifications: SortedMap<UInt64, Verification> = SortedMap()
        /// The merged records of immutable values that the provider is signing.
        var merges: SortedMap<UInt64, Record> = SortedMap()
        /// The headers of recently verified records, in a bounded number of slots.
        var verified: SortedMap<UInt64, Record> = SortedMap()

        var watches: SortedMap<UInt64, Watch> = SortedMap()
        /// The subscribers of each location, with the renewal intervals that they have left.
        var subscribers: SortedMap<Hash256, SortedMap<NodeID, Int>> = SortedMap()
        var isRenewing: Bool = false

        var queries: SortedMap<UInt64, Query> = SortedMap()
        var topics: [Bytes] = []
        /// The latest questions, so that a retransmission does not reach the application again.
        var questions: SortedMap<UInt64, ReceivedQuestion> = SortedMap()

        /// Creates a node.
        ///
        /// - Parameters:
        ///   - population: All nodes, if ``Command/members(_:)`` will list only a few to start from.
        ///   - random: A generator that differs for each incarnation.
        package init(_ own: KeyedNode, population: [NodeID]? = nil, settings: Settings = Settings(), random: Random) {
            self.own = own
            self.population = population
            self.settings = settings
            self.random = random
            self.table = RoutingTable(center: own.id)
            self.nextNumber = 1 + random.bits(.firstNumber) >> 18
        }

        /// Checks what holds between steps, apart from the store's own invariants.
        ///
        /// - Complexity: O(operations).
        package func checkInvariants() {
            var republishing: Int = 0
            var handingOver: Int = 0
            for (id, slot) in operations {
                invariant(slot.operation?.id == id, "an operation is back in its slot")
                invariant(slot.operation?.phase != .finished, "a finished operation is removed")
                if slot.operation?.purpose == .republish { republishing += 1 }
                if slot.operation?.purpose == .handOver, slot.operation?.request == handOver?.number {
                    handingOver += 1
                }
            }
            invariant(republishing == republishingCount, "every republication is counted")
            invariant(handingOver == handOver?.activeCount ?? 0, "a hand-over waits for exactly its operations")
            invariant(
                republishing == Self.republishingLimit || handOver != nil
                    || repairQueue.isEmpty && republishQueue.isEmpty,
                "a record waits only for other republications")
            invariant(isTicking || operations.isEmpty && queries.isEmpty, "every request can time out")
            invariant(store.count == 0 || republishDelay != nil, "a node with records has a republication scheduled")
            invariant(nextExpiry <= store.nextDeadline, "the next sweep is scheduled for the earliest deadline")
        }

        package mutating func restore(_ stable: Store) { store = stable }

        package mutating func step(_ input: consuming Input<Node>, at now: Instant, into outbox: inout Effects) {
            self.now = now
            switch input {
            case .restarted: handleRestart(&outbox)
            case .receive(let message, from: let node):
                noteAlive(node, &outbox)
                handle(message, from: node, &outbox)
            case .timer(let timer): handle(timer, &outbox)
            case .command(let command): handle(command, &outbox)
            case .persisted: break
            }
            repeat {
                while let message = loopback.popLast() { handle(message, from: own.node, &outbox) }
                if handOver == nil { continueRepublishing(&outbox) } else { continueHandOver(&outbox) }
            } while !loopback.isEmpty
            if !isTicking, !operations.isEmpty || !queries.isEmpty {
                isTicking = true
                outbox.setTimer(.tick, at: now + Self.tickInterval)
            }
        }

        private mutating func handleRestart(_ outbox: inout Effects) {
            handleExpiryTimer(&outbox)
            scheduleRepublishing(within: min(settings.republishInterval / 10, .seconds(2)), &outbox)
            if !knowsAllMembers { outbox.setTimer(.refresh, at: now + refreshDelay / 10) }
        }

        private mutating func handle(_ message: Message, from node: NodeID, _ outbox: inout Effects) {
            switch message {
            case .find(let find): if handOver == nil || node == own.node { handleFind(find, from: node, &outbox) }
            case .found(let found): handleFound(found, from: node, &outbox)
            case .store(let call, let record): verify(record, for: .store(node, call: call), &outbox)
            case .stored(let call, let verdict): handleStored(call, verdict, from: node, &outbox)
            case .notify(let record): handleNotify(record, &outbox)
            case .query(let call, let topic, let payload): handleQuery(call, topic, payload, from: node, &outbox)
            case .response(let call, let answer): handleResponse(call, answer, from: node, &outbox)
            }
        }

        private mutating func handle(_ timer: Timer, _ outbox: inout Effects) {
            switch timer {
            case .tick:
                isTicking = false
                for id in operations.keys { update(id, &outbox) { $0.tick(&$1, &$2) } }
                tickQueries(&outbox)
            case .refresh: handleRefreshTimer(&outbox)
            case .republish: handleRepublishTimer(&outbox)
            case .expiry: handleExpiryTimer(&outbox)
            case .renewal: handleRenewalTimer(&outbox)
            case .watchExpiry: reportExpiredWatches(&outbox)
            }
        }

        private mutating func handle(_ command: Command, _ outbox: inout Effects) {
            if let (id, reason) = problem(with: command) {
                if case .watch = command { return outbox.output(.interrupted(watch: id, .invalid(reason))) }
                return outbox.output(.done(id: id, .failed(.invalid(reason))))
            }
            switch command {
            case .write(let id, let write, let timeout):
                var operation = makeOperation(
                    .write, write.key.location, id, replicas: write.replicas, timeout: timeout)
                operation.write = write
                start(operation, &outbox)
            case .get(let id, let key, let timeout): startGet(id, key, isStale: false, timeout, &outbox)
            case .getStale(let id, let key, let timeout): startGet(id, key, isStale: true, timeout, &outbox)
            case .closest(let id, let target, let timeout):
                start(makeOperation(.closest, target, id, timeout: timeout), &outbox)
            case .watch(let id, let key): startWatch(id, key, &outbox)
            case .unwatch(let id): watches[id] = nil
            case .query(let id, let topic, let payload, let timeout): startQuery(id, topic, payload, timeout, &outbox)
            case .serve(let topic, let isServed): topics = topics.filter { $0 != topic } + (isServed ? [topic] : [])
            case .respond(let question, let answer): respond(to: question, answer, &outbox)
            case .members(let members): handleMembers(members, &outbox)
            case .layout(let layout): handleLayout(layout, &outbox)
            case .cryptography(let answer): if !finishMerge(answer, &outbox) { handleAnswer(answer, &outbox) }
            case .repair(let locations, let peer): repair(locations, with: peer, &outbox)
            case .leave(let isLeaving): if isLeaving { beginHandOver() } else { handOver = nil }
            }
        }

        mutating func send(_ message: Message, to node: NodeID, _ outbox: inout Effects) {
            guard node != own.node else { return loopback.append(message) }
            if retransmissions.admits(message, to: node) { outbox.send(message, to: node) }
        }

        /// Returns a number that no operation, query or verification of a recent incarnation has had.
        mutating func takeNumber() -> UInt64 {
            nextNumber += 1
            return nextNumber
        }

        // MARK: - ServiceMachine

        package static func cryptographyRequest(in output: Output) -> Cryptography.Request? {
            if case .cryptography(let request) = output { request } else { nil }
        }

        package static func command(answer: Cryptography.Answer) -> Command { .cryptography(answer) }

        package static func command(members: [KeyedNode]) -> Command? { .members(members) }

        package static func completedRequest(in output: Output) -> UInt64? {
            if case .done(let id, _) = output { id } else { nil }
        }
    }
}

extension Random.Purpose {
    static var firstNumber: Random.Purpose { Random.Purpose(0x0d01) }
    static var backoff: Random.Purpose { Random.Purpose(0x0d02) }
    static var refreshTarget: Random.Purpose { Random.Purpose(0x0d03) }
    static var republishJitter: Random.Purpose { Random.Purpose(0x0d04) }
}
