package import MeshCore

extension Room {
    /// How a peer's wall clock differs from this node's, if that is more than shared state tolerates.
    package enum ClockSkew: Sendable { case ahead, behind }
}

/// Comparing wall clocks by the times in pings.
///
/// While two clocks differ, both sides ping every second, so that each notices the correction.
extension Room.Network {
    /// The ticks for which a comparison holds, and for which none is made after a jump of this node's clock: 3 s.
    private static var comparisonTicks: Int64 { 12 }

    /// Returns `nil` if the clocks agree, or if the peer has no link.
    package func clockSkew(of peer: NodeID) -> Room.ClockSkew? {
        guard let skew = links[peer].flatMap({ connections[$0]?.skew }) else { return nil }
        return tick - skew.tick < Self.comparisonTicks ? skew.direction : nil
    }

    private func skew(of time: Instant) -> Room.ClockSkew? {
        let limit = HybridLogicalClock.defaultDriftLimit
        return time > now + limit ? .ahead : time < now - limit ? .behind : nil
    }

    /// Lets peers compare again if the clock has jumped, or this node has slept.
    mutating func noticeJumpOfClock() {
        defer { tickTime = now }
        guard tickTime.flatMap({ skew(of: $0) }) != nil else { return }
        jumpTick = tick
        for number in connections.keys { connections[number]?.needsPing = true }
    }

    mutating func compareClocks(pingedAt time: Instant, on number: UInt32) {
        // The ping may have waited while this node slept.
        let hasJumped =
            tickTime.flatMap { skew(of: $0) } != nil || jumpTick.map { tick - $0 < Self.comparisonTicks } == true
        let direction = skew(of: time)
        if direction != nil || connections[number]?.skew != nil { connections[number]?.needsPing = true }
        connections[number]?.skew = hasJumped ? nil : direction.map { [tick] in (direction: $0, tick: tick) }
    }
}
