import Synchronization

/// A ``RecordedHost`` that the copies of a ``VirtualHost`` share.
final class SharedHost: Sendable {
    private struct State {
        var host: RecordedHost?
        /// As they were made, without the counters that the host has added.
        var requests: [HostRequest] = []
    }

    private let state: Mutex<State>

    init() { state = Mutex(State()) }

    /// Starts new processes; returns `nil` if they do not repeat the first steps of another host.
    init?(repeating other: SharedHost, before position: Int, _ settings: HostSettings) {
        let requests: [HostRequest] = other.state.withLock { Array($0.requests.prefix(position)) }
        guard let host = RecordedHost(repeating: other.steps(before: position), settings) else { return nil }
        state = Mutex(State(host: host, requests: requests))
    }

    /// Returns `nil` if another step was taken at this position.
    func response(to request: HostRequest, at position: Int, _ settings: HostSettings) -> HostResponse? {
        state.withLock { state in
            guard position == state.requests.count else {
                return state.requests.dropFirst(position).first == request ? state.host?.steps[position].response : nil
            }
            if state.host == nil { state.host = RecordedHost(settings) }
            state.requests.append(request)
            let response: HostResponse? = state.host?.step(request)
            if state.host?.isRepeatable == false {
                HostWarnings.printOnce("warning: a long computation was counted from its middle, so runs may differ")
            }
            return response
        }
    }

    func steps(before position: Int) -> [RecordedHost.Step] {
        state.withLock { Array($0.host?.steps.prefix(position) ?? []) }
    }

    var processes: [(id: Int, command: String)] { state.withLock { $0.host?.connection.processes ?? [] } }
}
