import MeshCore
import MeshCryptography
import MeshRoom
import MeshTab
import Simulator

/// Checks the safety properties that the inputs and outputs of recorded tabs can show.
///
/// A recording does not tell when the network was free of faults, so no eventual property is checked. Closed channels,
/// shared state, the DHT, the vault and Raft are not compared between tabs.
struct RecordedRoomChecker: Sendable {
    static let admission: Property = Property(
        "room-admission", "a tab admits a peer only after it has verified a chain of grants from the room's issuer")
    static let rights: Property = Property("room-rights", "no tab shows a message of a reader")
    static let offers: Property = Property("room-offers", "the later offers of a link never cross")
    static let durability: Property = Property("room-durability", "a write is confirmed only after it was stored")
    static let messages: Property = Property(
        "room-messages", "a message arrives at most once at a running tab, and names its true sender")
    static let convergence: Property = Property(
        "room-convergence", "tabs that have applied the same edits of a channel show the same values")

    /// All properties, each with the reason why a replay may not have tested it.
    static let properties: [(property: Property, untestedReason: String)] = [
        (admission, "no peer joined"), (rights, "no peer was a reader"), (offers, "no link changed its media"),
        (durability, "no write was confirmed"), (messages, "no message arrived while all peers were recorded"),
        (convergence, "no two recordings show a value after the same edits"),
    ]

    private struct Message: Hashable {
        let sender: NodeID?
        /// `nil` for a broadcast.
        let receiver: NodeID?
        let content: Digest

        init(from sender: NodeID?, to receiver: NodeID?, _ data: CBOR) {
            (self.sender, self.receiver, content) = (sender, receiver, Digest(of: data))
        }
    }

    private struct Watch {
        let channel: Bytes
        /// The stream, the path and the type.
        let place: CBOR
        /// The digest of the value, or for a log that of each prefix; `nil` before the first value.
        var digests: [Digest]?
        /// The channel's hash when the value was last compared.
        var comparedHash: UInt64?
        /// The value, unless this is a log.
        var current: CBOR = .null

        mutating func update(_ value: CBOR) {
            comparedHash = nil
            guard case .integer(let keptCount) = value["from"] else {
                current = value.applied(to: current)
                return digests = [Digest(of: current)]
            }
            var prefixes = digests.take() ?? []
            prefixes.removeLast(max(prefixes.count - Int(keptCount), 0))
            for entry in value["entries"].elements {
                var digest = prefixes.last ?? Digest()
                digest.mix(Digest(of: .list([entry["author"], entry["value"]])).value)
                prefixes.append(digest)
            }
            digests = prefixes
        }
    }

    /// What is known of one start of a tab.
    private struct Incarnation {
        let number: Int
        /// The signer and the subject of each grant that the host is verifying, and of those that were authentic.
        var verifying: [Int64: (signer: NodeID, subject: NodeID)] = [:]
        var grants: [NodeID: Set<NodeID>] = [:]
        var readers: [NodeID] = []
        var links: Set<Int64> = []
        /// The offers of this side that are not answered, by connection.
        var offers: [Int64: Evidence] = [:]
        var commitCount: Int = 0
        var storedCount: Int = 0
        /// The calls that write, each with the number of the first commit that can contain it.
        var writes: [Int64: (commit: Int, evidence: Evidence)] = [:]
        /// Whether everything that has reached the tab, also through other tabs, was sent in a recording.
        var hasRecordedPast: Bool = true
        var arrivals: [Message: Int] = [:]
        var watches: SortedMap<Int64, Watch> = SortedMap()
    }

    private(set) var violation: Violation?
    private(set) var tested: Set<Property> = []
    private let issuer: PeerKey?
    private var tabs: [NodeID: Incarnation] = [:]
    private var startCount: Int = 0
    private var sent: [Message: Int] = [:]
    /// The first value that a tab has shown, by the digest of a place and a channel's hash.
    private var shown: [Digest: (value: Digest, incarnation: Int, context: EventContext)] = [:]

    init(issuer: PeerKey?) { self.issuer = issuer }

    mutating func didStart(_ node: NodeID) {
        startCount += 1
        tabs[node] = Incarnation(number: startCount)
    }

    mutating func check(_ event: ReplayEvent) {
        let context = event.context
        guard var tab = tabs.removeValue(forKey: context.node) else { return }
        switch event.input {
        case .command(let item): note(input: item, &tab, context)
        case .persisted: tab.storedCount += 1
        case .receive(_, from: let sender):
            if event.arrival == nil || tabs[sender]?.hasRecordedPast != true { tab.hasRecordedPast = false }
        case .timer, .restarted: break
        }
        // A peer's role may change within a step, so a reader is one before and after it.
        var readers = tab.readers
        for peers in event.outputs.compactMap({ $0.value(ofEvent: "peers") }) {
            tab.readers = peers.elements.filter { $0["role"].isWord("reader") }.compactMap { $0["id"].node }
            readers.removeAll { !tab.readers.contains($0) }
        }
        if !readers.isEmpty { tested.insert(Self.rights) }
        for item in event.outputs {
            check(output: item, &tab, context)
            if let peer = item.value(ofEvent: "join")?.node { checkAdmission(of: peer, tab, context) }
            if let message = item.value(ofEvent: "message") { checkArrival(message, readers: readers, &tab, context) }
        }
        tabs[context.node] = tab
    }

    private mutating func require(
        _ condition: Bool, _ property: Property, _ text: @autoclosure () -> String,
        _ evidence: @autoclosure () -> [Evidence]
    ) {
        tested.insert(property)
        if !condition, violation == nil { violation = Violation(property, text(), evidence: evidence()) }
    }

    private mutating func note(input item: CBOR, _ tab: inout Incarnation, _ context: EventContext) {
        let (number, arguments) = (item.itemNumber, item[at: 3])
        if item.name == "answer", let grant = tab.verifying.removeValue(forKey: number), item[at: 2].content != nil {
            tab.grants[grant.signer, default: []].insert(grant.subject)
        }
        guard item.name == "call" else { return }
        switch item[at: 2].content ?? Bytes() {
        case "send": sent[Message(from: context.node, to: arguments["to"].node, arguments["data"]), default: 0] += 1
        case "channel.edit" where !arguments["edits"].elements.isEmpty, "state.set":
            tab.writes[number] = (tab.commitCount + 1, context.evidence("writes in call \(number)"))
        case "channel.watch":
            // Only an open channel is named by a text.
            guard let channel = arguments["channel"].content else { return }
            let place = CBOR.list([arguments["stream"], arguments["path"], arguments["type"]])
            tab.watches[number] = Watch(channel: channel, place: place)
        case "unwatch": if case .integer(let watch) = arguments["watch"] { tab.watches[watch] = nil }
        case _: break
        }
    }

    private mutating func check(output item: CBOR, _ tab: inout Incarnation, _ context: EventContext) {
        let (node, number) = (context.node, item.itemNumber)
        switch item.name {
        case "verify": tab.verifying[number] = grant(signer: item[at: 2], message: item[at: 4])
        case "rtc.linked": tab.links.insert(number)
        case "rtc.accept": tab.offers[number] = nil
        case "rtc.offer", "rtc.answer":
            guard tab.links.contains(number) else { return }
            let earlier = tab.offers[number]
            require(
                earlier == nil, Self.offers, "two offers have crossed at \(node)",
                [earlier, context.evidence("has another offer")].compactMap { $0 })
            if item.name == "rtc.offer" { tab.offers[number] = context.evidence("offers on connection \(number)") }
        case "commit": tab.commitCount += 1
        case "error": tab.writes[number] = nil
        case "done":
            guard let write = tab.writes.removeValue(forKey: number) else { return }
            require(
                tab.storedCount >= write.commit, Self.durability, "\(node) has confirmed a write that is not stored",
                [write.evidence, context.evidence("confirms it")])
        case "value": tab.watches[number]?.update(item[at: 2])
        // The last step of a tab that fails reports no values.
        case "failed": tab.watches = SortedMap()
        case _: break
        }
    }

    // MARK: - Admission

    /// Returns the grant whose signature a request verifies; `nil` for any other message.
    private func grant(signer: CBOR, message: CBOR) -> (signer: NodeID, subject: NodeID)? {
        guard let issuer, let signer = TabRecording.key(signer), let message = message.content else { return nil }
        let prefix = Bytes(Cryptography.signedBytes(Room.encode(issuer), context: "room grant"))
        guard message.hasPrefix(prefix) else { return nil }
        var reader = WireReader(message.part(prefix.count..<message.count))
        return (try? PeerKey(from: &reader)).map { (Room.id(of: signer), Room.id(of: $0)) }
    }

    private mutating func checkAdmission(of peer: NodeID, _ tab: Incarnation, _ context: EventContext) {
        var pending = issuer.map { [Room.id(of: $0)] } ?? []
        var holders = Set(pending)
        while let signer = pending.popLast() {
            pending += tab.grants[signer, default: []].filter { holders.insert($0).inserted }
        }
        require(
            holders.contains(peer), Self.admission, "\(context.node) has admitted \(peer) without verifying its pass",
            [context.evidence("admits it")])
    }

    // MARK: - Messages

    private mutating func checkArrival(
        _ value: CBOR, readers: [NodeID], _ tab: inout Incarnation, _ context: EventContext
    ) {
        let (node, sender) = (context.node, value["from"].node)
        if let sender, readers.contains(sender) {
            require(
                false, Self.rights, "\(node) shows a message of the reader \(sender)", [context.evidence("shows it")])
        }
        guard tab.hasRecordedPast else { return }
        let message = Message(from: sender, to: value["direct"].isTrue ? node : nil, value["data"])
        tab.arrivals[message, default: 0] += 1
        require(
            tab.arrivals[message, default: 0] <= sent[message, default: 0], Self.messages,
            "a message from \(value["from"]) was not sent by it, or arrives at \(node) again",
            [context.evidence("receives it")])
    }

    // MARK: - Convergence

    /// Compares the values that a tab shows after a step with those that were shown at the same hash of the channel.
    mutating func compareValues(at hashes: SortedMap<Bytes, UInt64>, _ context: EventContext) {
        guard let number = tabs[context.node]?.number else { return }
        for (call, watch) in tabs[context.node]?.watches ?? SortedMap() {
            // A channel without edits has the hash 0.
            guard let hash = hashes[watch.channel], hash != 0, hash != watch.comparedHash, let digests = watch.digests
            else { continue }
            tabs[context.node]?.watches[call]?.comparedHash = hash
            var key = Digest(of: watch.place)
            key.mix(watch.channel)
            key.mix(hash)
            let value = digests.last ?? Digest()
            guard let first = shown[key] else {
                shown[key] = (value, number, context)
                continue
            }
            guard first.incarnation != number || first.value != value else { continue }
            require(
                first.value == value, Self.convergence,
                "after the same edits, \(first.context.node) and \(context.node) show different values of the "
                    + "\(watch.place[at: 2]) \"\(watch.place[at: 0].content ?? Bytes())\" in \"\(watch.channel)\"",
                [first.context.evidence("shows one value"), context.evidence("shows another")])
        }
    }
}

extension Digest {
    /// The digest of a value, in which a text equals its bytes, as it does for a tab.
    fileprivate init(of value: CBOR) {
        self.init()
        if let content = value.content {
            mix(content)
        } else if case .list(let elements) = value {
            mix(elements.count)
            for element in elements { mix(Digest(of: element).value) }
        } else {
            mix(Bytes(value.encoding))
        }
    }
}
