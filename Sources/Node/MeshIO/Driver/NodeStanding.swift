package import MeshCore
import MeshServices
import Synchronization

/// What all loops of a node must know about it: the time, its key, whether it has lost data, and what it refuses.
package final class NodeStanding: Sendable {
    private struct State {
        var identity: Identity?
        var clocks: ClockComparison = ClockComparison()
        /// `false` for a transport that compares no clocks.
        var needsComparison: Bool = false
        var hasLostData: Bool = false
        var hasForgottenPeers: Bool = false
        var writeRefusal: String?
    }

    private let state: Mutex<State> = Mutex(State())

    /// `nil` for an in-process node, which trusts its peers and runs no services.
    package var identity: Identity? { state.withLock { $0.identity } }

    package func sign(as identity: Identity) { state.withLock { $0.identity = identity } }

    /// Why the node accepts no writes; `nil` if it does.
    var writeRefusal: String? {
        get { state.withLock { $0.writeRefusal } }
        set { state.withLock { $0.writeRefusal = newValue } }
    }

    /// Whether the log was emptied or rolled back, and the node has yet to get its copies back.
    var hasLostData: Bool {
        get { state.withLock { $0.hasLostData } }
        set { state.withLock { $0.hasLostData = newValue } }
    }

    /// Whether the log was emptied, and no peer has been reached since.
    var hasForgottenPeers: Bool {
        get { state.withLock { $0.hasForgottenPeers } }
        set { state.withLock { $0.hasForgottenPeers = newValue } }
    }

    /// - Parameter isAlone: Whether there is no other member, so that the node's own clock must do.
    func doubts(isAlone: Bool) -> HostDoubts {
        let now: ClockReading = SystemClock.now
        return state.withLock { state in
            HostDoubts(
                date: state.needsComparison
                    && !state.clocks.verdict(at: now).confirmsDate(isAlone: isAlone, at: now.elapsed),
                data: !isAlone && state.hasLostData)
        }
    }

    // MARK: - The time

    /// The node's clock, or the time of the majority that outvotes it.
    package var now: ClockReading { corrected(by: \.correction) }

    /// The latest time that a majority of the clocks has reached, by which data expires and edits are dated.
    package var cautiousNow: ClockReading { corrected(by: \.cautiousCorrection) }

    /// Whether another node's clock has been compared with this one.
    package var isDateConfirmed: Bool { !doubts(isAlone: false).date }

    private func corrected(by correction: (ClockComparison.Verdict) -> Interval) -> ClockReading {
        let now: ClockReading = SystemClock.now
        #if MUTANTS
        if RuntimeMutant.ownClockDecides.isEnabled { return now }
        #endif
        let verdict: ClockComparison.Verdict = state.withLock { $0.clocks.verdict(at: now) }
        return ClockReading(wall: now.wall + correction(verdict), elapsed: now.elapsed)
    }

    /// Why the node accepts no write that depends on the date; `nil` if it does.
    package var clockProblem: String? {
        let now: ClockReading = SystemClock.now
        guard let error: Interval = state.withLock({ $0.clocks.verdict(at: now).error }) else { return nil }
        // Whole minutes, so that the text stays the same.
        let minutes: Int64 = max(1, (abs(error.nanoseconds) / 30_000_000_000 + 1) / 2)
        return "this node's clock is about \(Interval.seconds(minutes * 60)) \(error > .zero ? "ahead of" : "behind") "
            + "those of its peers, so it refuses writes to the gossip state, the DHT and the vault; correct the "
            + "wrong clock"
    }

    func beginComparingClocks() { state.withLock { ($0.clocks, $0.needsComparison) = (ClockComparison(), true) } }

    /// - Parameter wall: `nil` from a build that compares no clocks.
    func noteClock(_ wall: Instant?, of peer: NodeID, since start: Instant) {
        guard let wall else { return }
        let now: ClockReading = SystemClock.now
        state.withLock { $0.clocks.note(wall, of: peer, since: start, at: now) }
    }

    func noteClosedLink(with peer: NodeID) {
        let now: ClockReading = SystemClock.now
        state.withLock { $0.clocks.noteClosedLink(with: peer, at: now) }
    }

    func forgetClock(of peer: NodeID) { state.withLock { $0.clocks.forget(peer) } }
}

extension Mesh.Problem.Kind {
    /// The node's clock is more than 30 s from those of most of its peers.
    public static let clockWrong: Self = Self("clock-wrong")
}
