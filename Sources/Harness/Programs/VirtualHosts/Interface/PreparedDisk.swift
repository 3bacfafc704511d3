import MeshCore
import Synchronization

/// The disk that a setup has left on a host of its own, from which the hosts of all seeds start.
///
/// That host has a fixed seed, so a run is the same whether it makes the disk or finds it.
package final class PreparedDisk: Equatable, @unchecked Sendable {
    /// The number of the setup among the commands of its host.
    package static let command: Int = 1

    /// What the setup has printed and reported, with its end as ``HostResponse/wakeTime``.
    let result: HostResponse
    /// Keeps the files in memory after that host has ended.
    let folder: Descriptor

    init(_ result: HostResponse, folder: Descriptor) { (self.result, self.folder) = (result, folder) }

    /// The nanoseconds that the setup has taken.
    package var duration: Int { result.wakeTime ?? 0 }

    package static func == (left: PreparedDisk, right: PreparedDisk) -> Bool { left === right }

    // MARK: The cache

    private final class Entry: Sendable {
        let settings: HostSettings
        let request: HostRequest
        let state: Mutex<(disk: PreparedDisk?, useCount: Int)> = Mutex((nil, 0))

        init(_ settings: HostSettings, _ request: HostRequest) { (self.settings, self.request) = (settings, request) }
    }

    /// Enough for the nodes of a few scenarios; the disk of an empty PostgreSQL takes 40 MB.
    private static let entryLimit: Int = 32
    /// A setup that takes longer probably waits for another host.
    private static let longestSetup: Int = 60 * Time.second
    private static let entries: Mutex<[Entry]> = Mutex([])

    /// Returns `nil` if a copy of the disk cannot stand for the setup: if that fails, talks to other hosts, or leaves
    /// anything else behind.
    ///
    /// - Parameter date: That at the start of the host.
    package static func after(_ setup: [String], on host: HostSettings, date: Int) -> PreparedDisk? {
        // A copy would not take the space that the setup has reserved.
        guard host.capacity == 0 else { return nil }
        var (settings, request) = (host, HostRequest(time: 0, actions: [.launch(command, arguments: setup)]))
        (settings.seed, request.conditions.epoch) = (UInt64(host.address), date)
        request.conditions.reportsInputs = true
        let entry: Entry = entries.withLock { [settings, request] entries in
            let entry = entries.first { $0.settings == settings && $0.request == request } ?? Entry(settings, request)
            entries = entries.filter { $0 !== entry }.suffix(entryLimit - 1) + [entry]
            return entry
        }
        return entry.state.withLock { state in
            state.useCount += 1
            if state.useCount == 1 { state.disk = make(entry.settings, entry.request) }
            // The runs that a campaign repeats would share one disk, so the setup is repeated here.
            if state.useCount == 2, let disk = state.disk,
                make(entry.settings, entry.request)?.result.digest != disk.result.digest
            {
                let name: String = HostAddress.name(of: host.address)
                HostWarnings.printOnce("warning: the setup of \(name) is not deterministic, so a replay may differ")
            }
            return state.disk
        }
    }

    private static func make(_ settings: HostSettings, _ first: HostRequest) -> PreparedDisk? {
        var (request, result) = (first, HostResponse())
        let host: RecordedHost = RecordedHost(settings)
        defer { withExtendedLifetime(host) {} }
        while result.wakeTime == nil {
            let response: HostResponse = host.step(request)
            request.actions = []
            for event in response.events {
                switch event {
                case .sync(let number): request.actions.append(.completeSync(number))
                case .output, .leak, .reads: result.events.append(event)
                case .exited(_, status: 0) where response.processCount == 0:
                    (result.wakeTime, result.digest) = (request.time, response.digest)
                    result.events.append(event)
                // Real time decides whether a long computation is reported.
                case .threads(.computes), .threads(.needsCounter): break
                case _: return nil
                }
            }
            guard result.wakeTime == nil, request.actions.isEmpty else { continue }
            guard let time = response.wakeTime, time < longestSetup else { return nil }
            request.time = time
        }
        request.actions = [.endSetup]
        guard host.step(request).events.isEmpty else { return nil }
        return Descriptor(opening: "\(host.connection.root)\(HostSettings.diskFolder)").map {
            PreparedDisk(result, folder: $0)
        }
    }
}
