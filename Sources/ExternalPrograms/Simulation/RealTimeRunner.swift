import Foundation
import MeshCore
import Scenarios
import Simulator

/// An observer that plays the nodes' environment: clients and Maelstrom services.
protocol ProgramObserver: Observer where Machine == ProgramNode {
    var environment: ProgramChecker { get set }
}

extension RunObservers<ProgramSubject>: ProgramObserver {
    var environment: ProgramChecker {
        get { propertyChecker }
        set { propertyChecker = newValue }
    }
}

/// Observes the period after the end of a run, in which clients make their final reads.
struct FinalReadObserver: ProgramObserver {
    var environment: ProgramChecker

    mutating func didStep(
        _ effects: borrowing Outbox<Effect<ProgramNode>>, at node: NodeID,
        in simulation: borrowing Simulation<ProgramNode>
    ) { environment.didStep(effects, at: node, in: simulation) }

    mutating func willRelease(
        _ effect: borrowing Effect<ProgramNode>, at node: NodeID, in simulation: borrowing Simulation<ProgramNode>
    ) {
        environment.willRelease(effect, at: node, in: simulation)
        if case .output(let output) = copy effect { environment.didOutput(output, simulation.eventContext(at: node)) }
    }
}

extension ProgramSubject {
    static func simulate(
        _ simulation: inout Simulation<ProgramNode>, until end: Instant,
        observing observers: inout RunObservers<ProgramSubject>
    ) -> Bool {
        // This is called for every event, and looking for real-time programs would cost more than a step.
        guard !observers.propertyChecker.isStepped else { return simulation.run(until: end, observing: &observers) }
        return RealTimeRunner.run(&simulation, until: end, observing: &observers)
    }
}

/// Runs a simulation with real-time programs, in which virtual time never gets ahead of wall time.
enum RealTimeRunner {
    static func run<Environment: ProgramObserver>(
        _ simulation: inout Simulation<ProgramNode>, until end: Instant, observing observer: inout Environment
    ) -> Bool {
        let origin = (real: ContinuousClock.now, virtual: simulation.now)
        while !observer.wantsStop {
            let nodes = running(simulation)
            guard !nodes.isEmpty else { return simulation.run(until: end, observing: &observer) }
            var next = min(simulation.nextEventTime ?? end, end)
            if let answer = observer.environment.serviceReplies.first {
                next = min(next, max(answer.due, simulation.now))
            }
            if let (node, time, event) = nextEvent(
                of: nodes, after: observer.environment.eventCounts, in: simulation, since: origin, before: next)
            {
                observer.environment.eventCounts[node, default: 0] += 1
                guard simulation.run(until: time, observing: &observer) else { return false }
                simulation.command(.event(event), at: node, observing: &observer)
            } else if let answer = observer.environment.serviceReplies.first, answer.due <= next {
                guard simulation.run(until: next, observing: &observer) else { return false }
                observer.environment.serviceReplies.removeFirst()
                simulation.command(.reply(answer.line), at: answer.node, observing: &observer)
            } else if next >= end {
                return simulation.run(until: end, observing: &observer)
            } else {
                // Events at an instant run only when the simulation advances past it.
                _ = simulation.run(until: next + .nanoseconds(1), observing: &observer)
            }
        }
        return false
    }

    /// Stops the programs of paused nodes, and returns the nodes whose programs are running.
    private static func running(_ simulation: borrowing Simulation<ProgramNode>) -> [NodeID] {
        var running: [NodeID] = []
        for node in simulation.nodes {
            guard let program = simulation[node].program else { continue }
            let status = simulation.status(of: node)
            program.pause(status == .paused)
            if status == .running { running.append(node) }
        }
        return running
    }

    /// Waits for a program's next event, at most until the next simulation event is due.
    private static func nextEvent(
        of nodes: [NodeID], after eventCounts: SortedMap<NodeID, Int>, in simulation: borrowing Simulation<ProgramNode>,
        since origin: (real: ContinuousClock.Instant, virtual: Instant), before next: Instant
    ) -> (node: NodeID, time: Instant, event: RealTimeProgram.Event)? {
        let now = simulation.now
        while true {
            var streams: [pollfd] = []
            var found: (node: NodeID, time: Instant, event: RealTimeProgram.Event)?
            var isRepeated = false
            let present = origin.virtual + Interval(origin.real.duration(to: .now))
            for node in nodes {
                guard let program = simulation[node].program else { continue }
                let count = eventCounts[node] ?? 0
                guard let (time, event) = program.event(after: count) else {
                    streams += program.streams
                    continue
                }
                // The event was observed at a later time, before a debugger stepped back.
                if let time, time > next {
                    isRepeated = true
                    continue
                }
                let moment = max(time ?? min(present, next), now)
                if found.map({ moment < $0.time }) ?? true { found = (node, moment, event) }
            }
            if let found {
                simulation[found.node].program?.record(found.time, after: eventCounts[found.node] ?? 0)
                return found
            }
            guard present < next, !isRepeated else { return nil }
            // Round up, so that the deadline has passed when `poll` times out.
            let milliseconds = Int32(clamping: ((next - present).nanoseconds + 999_999) / 1_000_000)
            _ = unsafe poll(&streams, nfds_t(streams.count), milliseconds)
        }
    }
}

extension Interval {
    fileprivate init(_ duration: Duration) {
        let (seconds, attoseconds) = duration.components
        self.init(nanoseconds: seconds * 1_000_000_000 + attoseconds / 1_000_000_000)
    }
}
