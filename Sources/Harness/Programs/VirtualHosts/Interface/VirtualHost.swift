import CTracer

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
        guard let copy = SharedHost(repeating: shared, before: position, settings) else {
            return HostResponse(events: [.failed("its programs did not repeat their past, so they cannot be copied")])
        }
        shared = copy
        return shared.response(to: request, at: position, settings) ?? HostResponse()
    }

    /// Makes the steps of the calling thread cheaper; it must start no other process until it has turned this off.
    package static func matchProcessorMode(_ isOn: Bool) { mesh_set_traps(isOn ? 1 : 0) }

    package var processes: [(id: Int, command: String)] { shared.processes }

    /// What each bit rot and each power failure has done so far.
    package var damage: [DiskDamage] { shared.steps(before: position).flatMap(\.response.damage) }

    /// The preemptions so far, each with its thread.
    package var preemptions: [(preemption: Preemption, thread: ThreadReport)] {
        shared.steps(before: position).flatMap(\.response.events).compactMap {
            if case .threads(.preempted(let preemption, let thread)) = $0 { (preemption, thread) } else { nil }
        }
    }

    /// What a run that does not repeat may be caused by on this machine; `nil` if nothing is known.
    package static let randomnessHint: String? = {
        guard Path("/proc/cpuinfo").content.firstRange(of: Array("cpuid_fault".utf8)) == nil else { return nil }
        return "this processor cannot hide the instructions rdrand and rdseed, which a program may use"
    }()

    /// Why this machine cannot run virtual hosts; `nil` if it can.
    package static let unavailableReason: String? = {
        var host = VirtualHost(
            HostSettings(address: HostAddress.node(1), seed: 0, hosts: [], hasDisk: false, folder: "/", environment: [])
        )
        for case .failed(let reason) in host.step(HostRequest(time: 0, actions: [])).events { return reason }
        return nil
    }()
}
