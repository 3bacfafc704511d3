import MeshCore
import Simulator

/// Ends a run with a violation when the code under test traps.
///
/// A trap leaves the machines and the checkers half changed, so they are never touched again. The run takes them from
/// an earlier copy of itself, and keeps its own records, which reach up to the trap.
extension BasicRun {
    /// Starts the nodes, unless making their machines has trapped.
    mutating func start(_ builder: SimulationBuilder<Tested>) {
        recorder.trapGuard = builder.trapGuard
        if let trap = builder.trap { return end(at: trap, simulation.eventContext(at: NodeID(0))) }
        guarded { $0.prepare() }
    }

    /// Continues the run, and returns whether it is over.
    @specialized(where Tested == MeshSubject)
    mutating func advance(events: UInt64, pollInterval: UInt64?, shouldStop: () -> Bool) -> Bool {
        guard let trapGuard = recorder.trapGuard, !isFinished else {
            return advanceUnguarded(events: events, pollInterval: pollInterval, shouldStop: shouldStop)
        }
        let earlier = self
        let trap = trapGuard.trap {
            _ = advanceUnguarded(events: events, pollInterval: pollInterval) {
                trapGuard.noteProgress()
                return shouldStop()
            }
            // Measures read the facts of the machines.
            if isFinished, !scenario.measures.isEmpty { _ = report }
        }
        if let trap { recover(from: trap, using: earlier.replayed(upTo: recorder.eventCount, trapGuard)) }
        return isFinished
    }

    /// Makes a short change; after a trap the run is over, and its nodes are as they were before.
    @inline(__always)
    mutating func guarded(_ change: (inout Self) -> Void) {
        guard let trapGuard = recorder.trapGuard else { return change(&self) }
        let earlier = self
        if let trap = trapGuard.trap(in: { change(&self) }) { recover(from: trap, using: earlier) }
    }

    /// Returns what a function reads from the code under test, or `nil` if that traps.
    func unlessTrapping<Value>(_ read: () -> Value) -> Value? {
        guard let trapGuard = recorder.trapGuard else { return read() }
        var value: Value?
        return trapGuard.call { value = read() } ? value : nil
    }

    /// Returns a copy that has advanced to this event, or as near as it can get and still be inspected.
    private func replayed(upTo event: UInt64, _ trapGuard: TrapGuard) -> Self {
        var distance: UInt64 = 0
        while eventCount + distance < event {
            var run = self
            let isSound = trapGuard.call {
                run.advanceWithoutPauses(to: event - distance)
                for node in run.simulation.nodes { _ = Tested.Dialect.summary(of: node, in: run) }
            }
            if isSound { return run }
            run.takeCodeUnderTest(from: self)
            distance = max(1, 4 * distance)
        }
        return self
    }

    private mutating func advanceWithoutPauses(to event: UInt64) {
        recorder.stopsAtStates = false
        recorder.awaitedStep = nil
        recorder.hasNewState = false
        simulation.breakpoints.isEnabled = false
        pause = Breakpoint()
        while eventCount < event, !isFinished {
            _ = advanceUnguarded(events: event - eventCount, pollInterval: nil) { false }
        }
    }

    private mutating func takeCodeUnderTest(from sound: Self) {
        TrapGuard.overwrite(&simulation, with: sound.simulation)
        TrapGuard.overwrite(&observers.propertyChecker, with: sound.observers.propertyChecker)
        TrapGuard.overwrite(&observers.checkers, with: sound.observers.checkers)
    }

    private mutating func recover(from trap: Trap, using sound: Self) {
        let context = simulation.eventContext(at: simulation.activeNode)
        takeCodeUnderTest(from: sound)
        simulation.skip(to: context)
        end(at: trap, context)
    }

    /// Ends the run without the end-of-run checks, which would call the code under test.
    private mutating func end(at trap: Trap, _ context: EventContext) {
        isFinished = true
        observers.fail(trap.violation(context))
        recorder.trace?.abandonStep()
        recorder.trace?.note(trap.eventText, event: context.event, at: context.time, node: context.node)
        if simulation.hasNode(context.node) {
            recorder.diagram?.add(.host(context.node, .down, trap.eventText), at: context.time)
        }
        for index in expectations.indices where expectations[index].result == nil {
            expectations[index].result = .unknown("a violation ended the run at \(context.time)")
        }
    }
}

extension RunObservers {
    /// Performs the end-of-run checks, and returns their trap, if any.
    @inline(__always)
    mutating func checkAtEndGuarded(_ simulation: Simulation<Tested.Machine>) -> Violation? {
        guard let trapGuard = recorder.trapGuard else {
            checkAtEnd(simulation)
            return nil
        }
        let earlier = self
        guard let trap = trapGuard.trap(in: { checkAtEnd(simulation) }) else { return nil }
        TrapGuard.overwrite(&self, with: earlier)
        return trap.violation(simulation.eventContext(at: NodeID(0)))
    }
}
