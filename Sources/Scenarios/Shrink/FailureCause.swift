package import MeshCore
package import ScenarioLanguage

/// The settings and kinds of faults that a shrunk scenario needs in order to fail.
///
/// A run that fails without one of them may have another bug, even if its violation reads the same.
package struct FailureCause: Sendable {
    package enum Ingredient: Equatable, Sendable, CustomStringConvertible {
        case setting(index: Int, name: Bytes)
        case faults(FaultClass)
        case generated(FaultKind)

        package var description: String {
            switch self {
            case .setting(_, let name): "\"\(name)\""
            case .faults(let kind): kind.rawValue
            case .generated(let kind): kind.rawValue
            }
        }

        /// Removes this ingredient from a scenario.
        package func remove(from scenario: inout Scenario) {
            switch self {
            case .setting(let index, _): scenario.cluster.settings[index] = nil
            case .faults(let kind): scenario.timeline.removeAll { $0.faultClass == kind }
            case .generated(let kind): scenario = scenario.without([kind])
            }
        }
    }

    package enum FaultClass: String, CaseIterable, Sendable {
        case crashes
        case network = "network faults"
        case disks = "disk faults"
        case timing = "pauses and clock faults"
        case byzantine = "Byzantine faults"
        case injected = "fault injection points"
    }

    package let ingredients: [Ingredient]

    /// Creates the cause for a file with generated faults, whose runs differ only in their kinds of fault.
    package init(faultsOf shrunk: Scenario) {
        let kinds: [FaultKind] = FaultKind.allCases.filter {
            $0 != .crashes && shrunk.without([$0]).timeline != shrunk.timeline
        }
        // What a kill reveals, any other crash would reveal again.
        ingredients = kinds.map { .generated($0 == .kills ? .crashes : $0) }
    }

    /// - Parameter pinned: The indices of the settings that every run has.
    package init(_ shrunk: Scenario, pinned: [Int]) {
        let settings = shrunk.cluster.settings.entries.filter { !pinned.contains($0.settingIndex) }
        let faults = FaultClass.allCases.filter { kind in shrunk.timeline.contains { $0.faultClass == kind } }
        ingredients =
            settings.map { .setting(index: $0.settingIndex, name: $0.descriptor.name) } + faults.map { .faults($0) }
    }
}

extension Scenario.TimelineStatement {
    /// Whether the line injects faults that end by themselves, so that no other line depends on it.
    package var isTemporaryFault: Bool {
        guard case .event(let event) = self else { return true }
        return event.lasting != nil && faultClass != nil
    }

    fileprivate var faultClass: FailureCause.FaultClass? {
        switch self {
        case .chaos(let chaos):
            switch chaos.kind {
            case .partitions, .clogs, .cuts, .flaps: chaos.restartsReceivers ? .crashes : .network
            case .crashes: .crashes
            case .pauses, .slowdowns: .timing
            case .stalls, .diskFaults, .bitRot, .tornWrites, .fullDisks: .disks
            }
        case .event(let event):
            switch event.action {
            case .partition, .isolate, .cut, .degrade, .clog: .network
            case .crash, .crashAtSync, .restart: .crashes
            case .pause, .slow, .clock: .timing
            case .stallDisk, .slowDisk, .diskFault: .disks
            case .lie: .byzantine
            case .trip: .injected
            case _: nil
            }
        }
    }
}
