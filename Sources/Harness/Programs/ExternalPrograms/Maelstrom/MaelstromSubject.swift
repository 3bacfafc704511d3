import Foundation
import MeshCore
import Scenarios
import Simulator

/// The subject of `run maelstrom`, whose scenarios `mesh test` generates.
enum MaelstromSubject: Subject {
    typealias Machine = MaelstromMachine
    typealias PropertyChecker = MaelstromChecker

    static var name: StaticString { "maelstrom" }
    static var operand: StaticString? { "the workload and the command, such as \"--workload echo -- ./node\"," }

    static func makeMachine(_ plan: NodePlan<TestOptions>) -> MaelstromMachine { MaelstromMachine(plan) }

    /// The timeline counts from this fact, because programs take any time to start.
    static func facts(of machine: borrowing MaelstromMachine) -> [Fact] {
        [Fact("testing", machine.clients?.start == nil ? 0 : 1)]
    }

    static func validationError(of settings: TestOptions, nodeCount: Int) -> String? {
        nodeCount < 3 ? "maelstrom needs at least 3 nodes, because the last two have its services and clients" : nil
    }

    static func simulate(
        _ simulation: inout Simulation<MaelstromMachine>, until end: Instant,
        observing observers: inout RunObservers<MaelstromSubject>
    ) -> Bool {
        if observers.faultStart != nil { observers.propertyChecker.hadFault = true }
        while !observers.wantsStop, !observers.propertyChecker.isOver {
            if simulation.breakpoints.isPaused { return false }
            for (command, node) in observers.propertyChecker.takeCommands() {
                simulation.command(command, at: node, observing: &observers)
            }
            if let ending = observers.propertyChecker.ending(of: simulation) {
                return conclude(ending, &simulation, &observers)
            }
            guard simulation.now < end else { return true }
            let next = min(simulation.nextEventTime ?? end, end)
            if observers.propertyChecker.isInRealTime, next > simulation.now {
                let (time, nodes) = observers.propertyChecker.wait(until: next, in: simulation)
                simulation.run(until: time, observing: &observers)
                for node in nodes { simulation.command(.poll, at: node, observing: &observers) }
            } else if !simulation.runNext(
                before: min(next + .nanoseconds(1), end), mayPause: true, observing: &observers)
            {
                simulation.run(until: next, observing: &observers)
            }
        }
        return simulation.run(until: end, observing: &observers)
    }

    /// Ends the test, usually long before the scenario's duration.
    private static func conclude(
        _ ending: MaelstromChecker.Ending, _ simulation: inout Simulation<MaelstromMachine>,
        _ observers: inout RunObservers<MaelstromSubject>
    ) -> Bool {
        observers.hostReport.abortReason = observers.propertyChecker.conclude(ending, simulation)
        observers.noteViolations()
        guard !observers.wantsStop, observers.hostReport.abortReason == nil else { return false }
        for node in simulation.nodes { simulation.crash(node, .clean, observing: &observers) }
        return false
    }
}

extension MaelstromChecker {
    /// Waits for programs in real time, at most until the next event is due.
    ///
    /// - Returns: The virtual time that has been reached, and the nodes whose programs have something to do.
    fileprivate mutating func wait(
        until next: Instant, in simulation: borrowing Simulation<MaelstromMachine>
    ) -> (time: Instant, nodes: [NodeID]) {
        var (streams, owners) = ([pollfd](), [NodeID]())
        for node in simulation.nodes where simulation.status(of: node) == .running {
            streams += simulation[node].node?.process?.streams ?? []
            owners += repeatElement(node, count: streams.count - owners.count)
        }
        // Time in which this process did not run is skipped, so that no request expires before it could be answered.
        skipped = max(skipped, wallTime - next - .milliseconds(10))
        let remaining = min(next - (wallTime - skipped), Self.tickInterval).nanoseconds
        // Round up, so that the deadline has passed when `poll` times out.
        _ = unsafe poll(&streams, nfds_t(streams.count), Int32(max(remaining + 999_999, 0) / 1_000_000))
        let ready = zip(owners, streams).filter { $1.revents != 0 }.map { node, _ in node }
        return (max(min(wallTime - skipped, next), simulation.now), ready)
    }
}
