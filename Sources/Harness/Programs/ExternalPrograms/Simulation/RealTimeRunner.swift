import Foundation
import MeshCore
import Scenarios
import Simulator

/// An observer that plays the nodes' environment: clients and Maelstrom services.
protocol ExternalObserver: Observer where Machine == ExternalNode {
    var environment: ExternalChecker { get set }
}

extension RunObservers<ExternalSubject>: ExternalObserver {
    var environment: ExternalChecker {
        get { propertyChecker }
        set { propertyChecker = newValue }
    }
}

/// Observes the period after the end of a run, in which clients make their final reads.
struct FinalReadObserver: ExternalObserver {
    var environment: ExternalChecker

    mutating func didStep(
        _ effects: borrowing Outbox<Effect<ExternalNode>>, at node: NodeID,
        in simulation: borrowing Simulation<ExternalNode>
    ) { environment.didStep(effects, at: node, in: simulation) }

    mutating func twinDidStep(
        _ effects: borrowing Outbox<Effect<ExternalNode>>, at node: NodeID,
        in simulation: borrowing Simulation<ExternalNode>
    ) { environment.twinDidStep(effects, at: node, in: simulation) }

    mutating func willRelease(
        _ effect: borrowing Effect<ExternalNode>, at node: NodeID, in simulation: borrowing Simulation<ExternalNode>
    ) {
        environment.willRelease(effect, at: node, in: simulation)
        if case .output(let output) = copy effect { environment.didOutput(output, simulation.eventContext(at: node)) }
    }
}

extension ExternalSubject {
    static func simulate(
        _ simulation: inout Simulation<ExternalNode>, until end: Instant,
        observing observers: inout RunObservers<ExternalSubject>
    ) -> Bool {
        // This is called for every event, and looking for real-time programs would cost more than a step.
        guard !observers.propertyChecker.isStepped else {
            return simulation.runToBreakpoint(until: end, observing: &observers)
        }
        return RealTimeRunner.run(&simulation, until: end, observing: &observers)
    }
}

/// Runs a simulation with Maelstrom programs and their services.
///
/// While any program runs in real time, virtual time never gets ahead of wall time.
enum RealTimeRunner {
    /// The running program of a node or of its twin.
    private struct Source {
        let node: NodeID
        /// The number of the twin; `nil` for the original.
        let twin: UInt64?
        let program: MaelstromProcess
        /// The number of its events that the node has received.
        let eventCount: Int
    }

    static func run<Environment: ExternalObserver>(
        _ simulation: inout Simulation<ExternalNode>, until end: Instant, observing observer: inout Environment
    ) -> Bool {
        let origin = (real: ContinuousClock.now, virtual: simulation.now)
        while !observer.wantsStop, !simulation.breakpoints.isPaused {
            let sources = running(simulation, observer.environment)
            guard !observer.environment.isStepped else {
                return simulation.runToBreakpoint(until: end, observing: &observer)
            }
            var next = min(simulation.nextEventTime ?? end, end)
            if let answer = observer.environment.serviceReplies.first {
                next = min(next, max(answer.due, simulation.now))
            }
            if let (source, time, event) = nextEvent(of: sources, at: simulation.now, since: origin, before: next) {
                if let twin = source.twin {
                    observer.environment.twinEventCounts[source.node] = (twin, source.eventCount + 1)
                } else {
                    observer.environment.eventCounts[source.node] = source.eventCount + 1
                }
                guard simulation.run(until: time, observing: &observer) else { return false }
                simulation.command(.event(event), at: source.node, toTwin: source.twin != nil, observing: &observer)
            } else if let answer = observer.environment.serviceReplies.first, answer.due <= next, next < end {
                guard simulation.run(until: next, observing: &observer) else { return false }
                observer.environment.serviceReplies.removeFirst()
                simulation.command(.reply(answer.line), at: answer.node, toTwin: false, observing: &observer)
            } else if next >= end {
                return simulation.run(until: end, observing: &observer)
            } else {
                // One event at a time, so that the replies which it causes do not depend on where the caller pauses.
                let after: Instant = next + .nanoseconds(1)
                if simulation.runNext(before: after, mayPause: true, observing: &observer) { continue }
                _ = simulation.run(until: after, observing: &observer)
            }
        }
        return false
    }

    /// Stops the programs of paused nodes, and returns those that are running.
    private static func running(
        _ simulation: borrowing Simulation<ExternalNode>, _ checker: ExternalChecker
    ) -> [Source] {
        var running: [Source] = []
        for node in simulation.nodes {
            if let program = simulation.twin(of: node)?.program {
                let (twin, known) = (simulation.twinCount(of: node), checker.twinEventCounts[node])
                let count = known?.twin == twin ? known?.count ?? 0 : 0
                running.append(Source(node: node, twin: twin, program: program, eventCount: count))
            }
            guard let program = simulation[node].program else { continue }
            let status = simulation.status(of: node)
            program.pause(status == .paused)
            guard status == .running else { continue }
            running.append(Source(node: node, twin: nil, program: program, eventCount: checker.eventCounts[node] ?? 0))
        }
        return running
    }

    /// Waits for a program's next event, at most until the next simulation event is due.
    private static func nextEvent(
        of sources: [Source], at now: Instant, since origin: (real: ContinuousClock.Instant, virtual: Instant),
        before next: Instant
    ) -> (source: Source, time: Instant, event: MaelstromProcess.Event)? {
        while !sources.isEmpty {
            var streams: [pollfd] = []
            var found: (source: Source, time: Instant, event: MaelstromProcess.Event)?
            var isRepeated = false
            let present = origin.virtual + Interval(origin.real.duration(to: .now))
            for source in sources {
                guard let (time, event) = source.program.event(after: source.eventCount) else {
                    streams += source.program.streams
                    continue
                }
                // The event was observed at a later time, before a debugger stepped back.
                if let time, time > next {
                    isRepeated = true
                    continue
                }
                let moment = max(time ?? min(present, next), now)
                if found.map({ moment < $0.time }) ?? true { found = (source, moment, event) }
            }
            if let found {
                found.source.program.record(found.time, after: found.source.eventCount)
                return found
            }
            guard present < next, !isRepeated else { return nil }
            // Round up, so that the deadline has passed when `poll` times out.
            let milliseconds = Int32(clamping: ((next - present).nanoseconds + 999_999) / 1_000_000)
            _ = unsafe poll(&streams, nfds_t(streams.count), milliseconds)
        }
        return nil
    }
}

extension Interval {
    init(_ duration: Duration) {
        let (seconds, attoseconds) = duration.components
        self.init(nanoseconds: seconds * 1_000_000_000 + attoseconds / 1_000_000_000)
    }
}
