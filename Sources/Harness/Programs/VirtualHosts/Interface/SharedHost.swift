import Synchronization

/// The tracer of a host, and the steps that it has taken.
final class SharedHost: Sendable {
    struct Step {
        let request: HostRequest
        /// The time slices that its loops have turned out to need.
        var slices: [Preemption] = []
        var response: HostResponse = HostResponse()

        fileprivate func perform(with connection: HostConnection) -> HostResponse {
            var request: HostRequest = request
            request.actions += slices.map { .preempt($0) }
            return connection.exchange(request)
        }
    }

    private struct State {
        var connection: HostConnection?
        var steps: [Step] = []
    }

    private let state: Mutex<State>

    init() { state = Mutex(State()) }

    /// Starts new processes; returns `nil` if they do not repeat these steps.
    init?(repeating steps: [Step], _ settings: HostSettings) {
        guard let connection = Self.connect(repeating: steps, settings) else { return nil }
        state = Mutex(State(connection: connection, steps: steps))
    }

    private static func connect(repeating steps: [Step], _ settings: HostSettings) -> sending HostConnection? {
        let connection: HostConnection = HostConnection(settings)
        for step in steps where step.perform(with: connection).digest != step.response.digest { return nil }
        return connection
    }

    /// Returns `nil` if another step was taken at this position.
    func response(to request: HostRequest, at position: Int, _ settings: HostSettings) -> HostResponse? {
        state.withLock { state in
            guard position == state.steps.count else {
                return position < state.steps.count && state.steps[position].request == request
                    ? state.steps[position].response : nil
            }
            if state.connection == nil { state.connection = HostConnection(settings) }
            var step: Step = Step(request: request)
            step.response = state.connection.map(step.perform) ?? HostResponse()
            // Real time has decided how far such a loop came, so new processes take the whole step with slices.
            while let slices = step.response.loop, !step.slices.contains(slices),
                step.slices.count < Preemption.addressLimit,
                let connection = Self.connect(repeating: state.steps, settings)
            {
                step.slices.append(slices)
                (state.connection, step.response) = (connection, step.perform(with: connection))
            }
            step.response.events += step.slices.map { .threads(.loops($0)) }
            state.steps.append(step)
            return step.response
        }
    }

    func steps(before position: Int) -> [Step] { state.withLock { Array($0.steps.prefix(position)) } }

    var processes: [(id: Int, command: String)] { state.withLock { $0.connection?.processes ?? [] } }
}

extension HostResponse {
    fileprivate var loop: Preemption? {
        for case .threads(.loops(let slices)) in events { return slices }
        return nil
    }
}
