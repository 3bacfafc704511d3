import MeshCore
package import ScenarioLanguage

extension Scenario {
    static var longestGeneratedValue: Int { 8_192 }

    /// In some seeds, lets clients write long or empty values, or retry, where their workload leaves that open.
    package mutating func randomizeClients(within contract: ClientContract, seed: UInt64) {
        let chooser: SeededChooser = SeededChooser(seed: seed)
        // Lengths just beyond common buffers and one-byte prefixes, and most often the limit, which is beyond them all.
        let longest: Int = min(contract.longestValue, Self.longestGeneratedValue)
        let size: Int = chooser.one(of: [80, 300, 1_100].filter { $0 < longest } + [longest, longest], "long value")
        let writesLong: Bool = chooser.chance(20, "long values") && size > 0 && !limitsBytes
        let writesEmpty: Bool = chooser.chance(15, "empty values") && contract.allowsEmptyValues
        let retries: Bool = chooser.chance(50, "retries") && contract.retries != .never
        for (index, workload) in workloads.enumerated() where workload.kind == .kv || workload.kind == .own {
            if writesLong, workload.valueSize == nil { workloads[index].valueSize = .fixed(Size(bytes: Int64(size))) }
            guard workload.kind == .kv else { continue }
            if writesEmpty, workload.emptyValues == nil { workloads[index].emptyValues = .fixed(.percent(30)) }
            guard retries, workload.retry == nil, workload.sessions == nil else { continue }
            workloads[index].retry = .fixed(.milliseconds(chooser.magnitude(25, 800, "retry after")))
            if contract.retries == .inSessions { workloads[index].sessions = true }
        }
    }

    /// Whether long values could fill a link or a disk, from which no protocol recovers in time.
    var limitsBytes: Bool {
        var conditions: [LinkConditions] = [network.conditions] + network.rules.map { $0.conditions }
        for case .event(let event) in timeline {
            if case .degrade(let rule) = event.action { conditions.append(rule.conditions) }
        }
        return disk.capacity != nil || conditions.contains { $0.bandwidth != nil }
    }
}
