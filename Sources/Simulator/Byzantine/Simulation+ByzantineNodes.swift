public import MeshCore

extension Simulation {
    /// Starts or ends a Byzantine behaviour of a node.
    ///
    /// - Parameter sign: Signs a mutated message again, given the machine of its sender.
    public mutating func switchBehavior(
        _ behavior: ByzantineBehavior, of node: NodeID, isOn: Bool,
        signing sign: (@Sendable (Machine.Message, Machine) -> Machine.Message)? = nil
    ) {
        let host = position(node)
        let index = byzantineIndex(host) ?? byzantineNodes.count
        if isOn, index == byzantineNodes.count { byzantineNodes.append(ByzantineNode(host: host)) }
        guard behaviors(of: host).contains(behavior) != isOn else { return }
        digestInput(DigestTag.byzantine, host, UInt64(behavior.rawValue) << 1, isOn ? 1 : 0)
        byzantineNodes[index].behaviors.removeAll { $0 == behavior }
        if isOn { byzantineNodes[index].behaviors.append(behavior) }
        if behavior == .mutates { byzantineNodes[index].sign = sign }
        if behavior == .twins { if isOn { startTwin(index) } else { stopTwin(index) } }
    }

    /// Whether a node has a Byzantine behaviour.
    @inlinable
    public func isByzantine(_ node: NodeID) -> Bool {
        let host = position(node)
        return !byzantineNodes.isEmpty && !behaviors(of: host).isEmpty
    }

    /// Whether a node has or has had a Byzantine behaviour; its state may be wrong long after the behaviour has ended.
    public func wasEverByzantine(_ node: NodeID) -> Bool { byzantineIndex(position(node)) != nil }

    /// The nodes that have or have had a Byzantine behaviour.
    package var everByzantineNodes: [NodeID] { byzantineNodes.map { id($0.host) } }

    @usableFromInline
    func behaviors(of host: Int) -> [ByzantineBehavior] {
        byzantineIndex(host).map { byzantineNodes[$0].behaviors } ?? []
    }

    /// The number of messages that a behaviour of a node has added, changed or withheld so far.
    package func messageCount(of behavior: ByzantineBehavior, at node: NodeID) -> UInt64 {
        byzantineIndex(position(node)).map { byzantineNodes[$0].messageCounts[Int(behavior.rawValue)] } ?? 0
    }

    func byzantineIndex(_ host: Int) -> Int? {
        byzantineNodes.isEmpty ? nil : byzantineNodes.firstIndex { $0.host == host }
    }

    /// Puts a message on the network of a simulation that has Byzantine nodes.
    @usableFromInline
    mutating func transmitWithByzantineFaults<Watcher: Observer>(
        _ message: Machine.Message, _ fingerprint: UInt64, from host: Int, to peer: NodeID, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        guard hasNode(peer) else { return }
        let to = position(peer)
        guard to != host, let index = byzantineIndex(host) else {
            return transmitToAllCopies(message, fingerprint, from: host, to: to, &observer)
        }
        let behaviors = byzantineNodes[index].behaviors
        let link = id(host).rawValue << 32 | peer.rawValue
        let time = UInt64(bitPattern: now.nanoseconds)
        var mutation: Machine.Message?
        let isWithheld = behaviors.contains(.withholds) && withholds(fingerprint, on: link)
        if !isWithheld, behaviors.contains(.mutates) { mutation = mutate(message, fingerprint, on: link, index) }
        if isWithheld || mutation != nil {
            sendingEvent = eventCount
            observer.didLose(.network, from: id(host), to: peer, in: self)
        } else {
            transmitToAllCopies(message, fingerprint, from: host, to: to, &observer)
        }
        if isWithheld { byzantineNodes[index].messageCounts[Int(ByzantineBehavior.withholds.rawValue)] += 1 }
        if let mutation { inject(mutation, .mutates, by: index, to: to, &observer) }
        guard behaviors.contains(.replays) else { return }
        let bits = random.bits(.replay, link, time, fingerprint)
        if let earlier = exchangeSample(message, bits, index) {
            inject(earlier, .replays, by: index, to: to, &observer)
        }
    }

    private mutating func transmitToAllCopies<Watcher: Observer>(
        _ message: Machine.Message, _ fingerprint: UInt64, from host: Int, to: Int, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        if to != host { sendToTwin(message, fingerprint, from: host, isFromTwin: false, to: to) }
        transmit(message, fingerprint, from: host, to: id(to), &observer)
    }

    /// Sends a message that the node's machine did not send.
    private mutating func inject<Watcher: Observer>(
        _ message: Machine.Message, _ behavior: ByzantineBehavior, by index: Int, to: Int, _ observer: inout Watcher
    ) where Watcher.Machine == Machine {
        let host = byzantineNodes[index].host
        byzantineNodes[index].messageCounts[Int(behavior.rawValue)] += 1
        observer.willInject(message, by: behavior, from: id(host), to: id(to), in: self)
        transmitToAllCopies(message, Self.fingerprint(of: message), from: host, to: to, &observer)
    }

    static func fingerprint(of message: Machine.Message) -> UInt64 {
        var digest = Digest()
        message.digest(into: &digest)
        return digest.value
    }

    private func withholds(_ fingerprint: UInt64, on link: UInt64) -> Bool {
        let period = UInt64(bitPattern: now.nanoseconds / Interval.milliseconds(250).nanoseconds)
        return random.bits(.withholding, link, period) & 1 == 0
            || random.bits(.withholding, link, UInt64(bitPattern: now.nanoseconds), fingerprint) & 7 == 0
    }

    /// Returns the message that replaces this one, if any.
    private func mutate(
        _ message: Machine.Message, _ fingerprint: UInt64, on link: UInt64, _ index: Int
    ) -> Machine.Message? {
        // Half of the decisions are the same for all peers, so that a mutated message can reach a quorum.
        var bits = random.bits(.mutation, link >> 32, UInt64(bitPattern: now.nanoseconds), fingerprint)
        if bits & 1 == 0 { bits = Random.further(bits, link) }
        guard bits & 6 == 0, let mutation = message.mutated(by: Random.further(bits, 0)) else { return nil }
        return byzantineNodes[index].sign?(mutation, hosts[byzantineNodes[index].host].machine) ?? mutation
    }

    /// Offers a message to the node's sample, and returns an earlier one in half of the calls.
    private mutating func exchangeSample(_ message: Machine.Message, _ bits: UInt64, _ index: Int) -> Machine.Message? {
        let count = byzantineNodes[index].sentMessages.count
        let slot = Random.index(in: max(count, 1), from: Random.further(bits, 0))
        let earlier = count > 0 && bits & 1 == 0 ? byzantineNodes[index].sentMessages[slot] : nil
        if count < 32 {
            byzantineNodes[index].sentMessages.append(message)
        } else if bits & 14 == 0 {
            byzantineNodes[index].sentMessages[slot] = message
        }
        return earlier
    }
}
