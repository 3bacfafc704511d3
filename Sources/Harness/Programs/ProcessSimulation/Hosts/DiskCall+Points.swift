import Scenarios
import VirtualHosts

extension DiskCall {
    var pointKind: Scenario.Point.Kind {
        switch self {
        case .create: .create
        case .write: .write
        case .truncate: .truncate
        case .sync: .sync
        case .rename: .rename
        case .unlink: .unlink
        }
    }
}

extension HostConditions {
    /// Asks a node for the disk calls that the run surveys, or that a line waits for.
    mutating func watchDiskCalls(for observers: borrowing ProcessObservers) {
        // "Before" a sync means just before it takes effect, so other threads run on until then.
        reportsDiskCalls = observers.surveysPoints || observers.watches(.sync, isBefore: true)
        for call in DiskCall.allCases {
            if call != .sync, observers.watches(call.pointKind, isBefore: true) { stopsBefore.append(call) }
            if observers.watches(call.pointKind, isBefore: false) { stopsAfter.append(call) }
        }
    }
}
