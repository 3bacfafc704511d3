import Synchronization

/// A Linux host whose programs run under virtual time, as a value.
///
/// Processes cannot be copied, so copies share them and the log of their steps. A copy that repeats a step gets the
/// logged response. One that takes another step starts processes of its own, and repeats its past with them.
package struct VirtualHost: Sendable {
    package let settings: HostSettings
    private var shared: SharedHost
    /// The number of steps so far.
    private var position: Int = 0

    /// Creates a host, which starts with its first step.
    package init(_ settings: HostSettings) {
        self.settings = settings
        shared = SharedHost()
    }

    package mutating func step(_ request: HostRequest) -> HostResponse {
        defer { position += 1 }
        if let response = shared.response(to: request, at: position, settings) { return response }
        let past = shared.steps(before: position)
        shared = SharedHost()
        for (index, step) in past.enumerated()
        where shared.response(to: step.request, at: index, settings)?.digest != step.response.digest {
            return HostResponse(events: [.failed("its programs did not repeat their past, so they cannot be copied")])
        }
        return shared.response(to: request, at: position, settings) ?? HostResponse()
    }

    package var processes: [(id: Int, command: String)] { shared.processes }

    /// What each bit rot and each power failure has done so far.
    package var damage: [DiskDamage] { shared.steps(before: position).flatMap(\.response.damage) }

    /// The preemptions so far, each with its thread.
    package var preemptions: [(preemption: Preemption, thread: ThreadReport)] {
        shared.steps(before: position).flatMap(\.response.events).compactMap {
            if case .threads(.preempted(let preemption, let thread)) = $0 { (preemption, thread) } else { nil }
        }
    }

    /// Why this machine cannot run virtual hosts; `nil` if it can.
    package static let unavailableReason: String? = {
        var host = VirtualHost(
            HostSettings(address: HostAddress.node(1), seed: 0, hosts: [], hasDisk: false, folder: "/", environment: [])
        )
        for case .failed(let reason) in host.step(HostRequest(time: 0, actions: [])).events { return reason }
        return nil
    }()
}

/// The tracer of a host, and the steps that it has taken.
private final class SharedHost: Sendable {
    typealias Step = (request: HostRequest, response: HostResponse)

    private struct State {
        var connection: HostConnection?
        var steps: [Step] = []
    }

    private let state: Mutex<State> = Mutex(State())

    /// Returns `nil` if another step was taken at this position.
    func response(to request: HostRequest, at position: Int, _ settings: HostSettings) -> HostResponse? {
        state.withLock { state in
            guard position == state.steps.count else {
                return position < state.steps.count && state.steps[position].request == request
                    ? state.steps[position].response : nil
            }
            if state.connection == nil { state.connection = HostConnection(settings) }
            let response = state.connection?.exchange(request) ?? HostResponse()
            state.steps.append((request, response))
            return response
        }
    }

    func steps(before position: Int) -> [Step] { state.withLock { Array($0.steps.prefix(position)) } }

    var processes: [(id: Int, command: String)] { state.withLock { $0.connection?.processes ?? [] } }
}
