import MeshCore
import MeshCryptography
import MeshServices

/// Finds the closest set of an id, and the newest record in it.
///
/// If the node knows all members, the voters of a key are the closest of them, whether they answer or not. So any two
/// majorities of them intersect. In an iterative lookup, every node that answers is a voter.
extension DHT.Node {
    mutating func beginLookup(_ operation: inout DHT.Operation) {
        operation.begin(.lookup)
        guard operation.purpose != .probe else { return }
        let isMaintenance = operation.purpose == .refresh || operation.purpose == .join
        operation.paths = knowsAllMembers || isMaintenance ? 1 : settings.paths
        operation.memberCount = memberCount
        operation.reach = initialReach(of: operation)
        operation.peers = []
        // A leaving node looks for the replicas that the record has without it.
        operation.order =
            layout.isEmpty || !operation.readsRecords
            ? [] : layout.order(operation.purpose == .handOver ? members : holders, for: operation.target)
        operation.versions = []
        operation.known = 0
        operation.isVerifying = false
        if operation.readsRecords, let record = store[operation.target], now < record.retainedUntil {
            operation.versions = [DHT.Version(record: record, validity: .valid)]
            operation.known = record.fingerprint
        }
        if !isClient, operation.purpose != .handOver { operation.add(own, paths: 1, isSuspect: false) }
        addKnownContacts(to: &operation)
        guard hasFixedVoters else { return }
        for index in operation.peers.indices { operation.peers[index].isVoter = index < settings.replicas }
    }

    var hasFixedVoters: Bool {
        #if MUTANTS
        if Mutant.dhtStandInsVote.isEnabled { return false }
        #endif
        return knowsAllMembers
    }

    /// Deals the closest known contacts out to the paths.
    func addKnownContacts(to operation: inout DHT.Operation) {
        guard operation.purpose != .probe else { return }
        let limit = operation.width * operation.paths + suspects.count + operation.count { $0.isLate }
        let contacts: [KeyedNode] =
            operation.order.isEmpty
            ? closestContacts(limit, to: operation.target, skipping: { _ in false })
            : Array(operation.order.filter { $0 != own }.prefix(limit))
        for (index, contact) in contacts.enumerated() {
            let path: UInt8 = 1 << UInt8(index % operation.paths)
            operation.add(contact, paths: path, isSuspect: suspects.contains(contact.node), isVoter: !hasFixedVoters)
        }
    }

    mutating func handleFound(_ found: DHT.Found, from node: NodeID, _ outbox: inout Effects) {
        if let key = found.sender { noteContact(KeyedNode(node, key: key)) }
        update(found.call >> DHT.Operation.phaseBits, &outbox) { machine, operation, _ in
            if operation.call == found.call { machine.take(found, from: node, &operation) }
        }
    }

    private func take(_ found: DHT.Found, from node: NodeID, _ operation: inout DHT.Operation) {
        // The key in the answer shows whether the node is where the contact that named it said.
        let position = operation.peers.firstIndex {
            $0.contact.node == node && $0.state != .new && (knowsAllMembers || $0.contact.key == found.sender)
        }
        guard let index = position, operation.peers[index].state != .answered else { return }
        operation.peers[index].state = .answered
        operation.peers[index].isOverdue = false
        if knowsAllMembers, found.abstains(node) { operation.peers[index].isVoter = false }
        operation.peers[index].agrees = found.isGranted
        operation.round = max(operation.round, operation.peers[index].round)
        operation.reserved = max(operation.reserved, found.reserved)
        if operation.readsRecords {
            let version = found.record.map { operation.index(of: $0) }
            operation.peers[index].version = found.holdsKnown && operation.known != 0 ? 0 : version
        }
        guard operation.phase == .lookup, operation.purpose != .probe, !knowsAllMembers else { return }
        #if MUTANTS
        if Mutant.dhtOneHop.isEnabled { return }
        #endif
        let path = operation.peers[index].paths
        for contact in found.contacts where contact.node != own.node {
            operation.add(contact, paths: path, isSuspect: suspects.contains(contact.node))
        }
    }

    mutating func advanceLookup(_ operation: inout DHT.Operation, _ outbox: inout Effects) {
        if operation.acceptsFirstCopy, takeFirstCopy(&operation, &outbox) { return }
        var isWaiting = false
        for path in 0..<operation.paths where advance(path: 1 << UInt8(path), &operation, &outbox) { isWaiting = true }
        guard !isWaiting || hasAgreeingMajority(operation) else { return }
        let needed = operation.purpose == .handOver ? 1 : quorum(of: operation)
        if operation.reach < operation.width, !operation.isUnanimous(among: needed, at: now) {
            operation.reach = operation.width
            return advanceLookup(&operation, &outbox)
        }
        // Suspects are waited for if the others could have missed the latest write, or if the answer must be exact.
        let closest = operation.peers.prefix(operation.width)
        let isDecided = operation.readsRecords && closest.count { $0.isVoter && $0.state == .answered } >= needed
        if !isDecided, operation.peers.contains(where: { $0.state == .asked }) { return }

        switch operation.purpose {
        case .refresh, .join, .probe: finish(&operation, nil, &outbox)
        case .closest: finish(&operation, .closest(closestSet(of: operation), rounds: operation.round), &outbox)
        case .republish: if verifyNewest(&operation, &outbox) { republish(&operation, &outbox) }
        case .handOver:
            guard operation.peers.contains(where: { $0.state == .answered }) else {
                return askSilentPeersAgain(&operation, &outbox)
            }
            if verifyNewest(&operation, &outbox) { republish(&operation, &outbox) }
        case .get, .watch, .write:
            guard operation.votes(where: { $0.state == .answered }) >= needed else {
                return askSilentPeersAgain(&operation, &outbox)
            }
            guard verifyNewest(&operation, &outbox) else { return }
            if operation.reach < operation.width, !operation.isUnanimous(among: needed, at: now) {
                return advanceLookup(&operation, &outbox)
            }
            // If all of the closest nodes are cut off, the others cannot know that the key is new.
            if operation.newest == nil, !closest.contains(where: { $0.state == .answered }) {
                return askSilentPeersAgain(&operation, &outbox)
            }
            if operation.purpose == .write { prepareWrite(&operation, &outbox) } else { read(&operation, &outbox) }
        }
    }

    /// Asks the closest candidates of one path, and returns whether the path waits for an answer.
    private mutating func advance(path: UInt8, _ operation: inout DHT.Operation, _ outbox: inout Effects) -> Bool {
        let isDirect = knowsAllMembers || operation.purpose == .probe
        var room =
            isDirect
            ? Int.max : settings.parallelism - operation.count { $0.paths == path && $0.isAwaited && !$0.isLate }
        var missing = operation.purpose == .probe ? Int.max : operation.reach
        var isWaiting = false
        for index in operation.peers.indices where missing > 0 && operation.peers[index].paths & path != 0 {
            let isSuspect = operation.peers[index].isSuspect
            if operation.peers[index].state == .new, isSuspect || room > 0 {
                if !isSuspect { room -= 1 }
                operation.peers[index].paths = path
                operation.peers[index].round = operation.peers[index].contact == own ? 0 : operation.round + 1
                ask(index, &operation, &outbox)
            }
            let state = operation.peers[index].state
            guard state == .answered || (state != .silent && !isSuspect) else { continue }
            if state == .answered || !operation.peers[index].isLate { missing -= 1 }
            if state != .answered { isWaiting = true }
        }
        return isWaiting
    }

    private func closestSet(of operation: DHT.Operation) -> [NodeID] {
        #if MUTANTS
        if Mutant.dhtSilentNodeIsClosest.isEnabled {
            return operation.peers.prefix(operation.width).map { $0.contact.node }
        }
        #endif
        return operation.peers.filter { $0.state == .answered }.prefix(operation.width).map { $0.contact.node }
    }

    mutating func askSilentPeersAgain(_ operation: inout DHT.Operation, _ outbox: inout Effects) {
        for index in operation.peers.indices where operation.peers[index].state == .silent {
            operation.peers[index].isSuspect = true
            ask(index, &operation, &outbox)
        }
    }

    /// Ends a get or a renewal once a majority holds the newest record, so that no later read returns an older one.
    private mutating func read(_ operation: inout DHT.Operation, _ outbox: inout Effects) {
        guard let record = operation.newest else {
            return finish(&operation, .missing(silent: operation.silentNodes), &outbox)
        }
        if record.value == nil, record.isLive(at: now) {
            // Only the replicas have the value. Other candidates may have joined them since the lookup began.
            if operation.peers.contains(where: { $0.state == .asked }) { return }
            return backOff(&operation, isMissingValue: true)
        }
        beginStoring(record, &operation, &outbox)
    }
}
