import MeshCore
import Simulator

extension BasicRun {
    /// Starts a disk fault, which affects all operations if it has a duration and otherwise only the next one.
    mutating func perform(
        _ stated: Scenario.DiskFault, _ nodes: [NodeID], _ lasting: Interval?, _ statement: Int
    ) {
        // The others are recorded for as long as they last.
        let kind = SimulatorSettings.diskFault(stated)
        if kind == nil || kind == .tornWrite || (lasting == nil && kind != .full) {
            for node in nodes { recordFault(.disk, at: node, "\(stated.words) on \(node)") }
        }
        guard let fault = kind else {
            for node in nodes { simulation.corruptNewestBatch(of: node) }
            return
        }
        if fault != .tornWrite {
            begin(nodes) { .disk($0, fault, lasts: lasting != nil || fault == .full) }
        } else {
            for node in nodes where simulation.status(of: node) == .running || simulation.status(of: node) == .paused {
                simulation.tearWrite(of: node, downTime: lasting, observing: &observers)
                if !simulation.waitsForOperation(fault, of: node) { changeCount += 1 }
            }
        }
        for node in nodes where simulation.waitsForOperation(fault, of: node) {
            lines.note(statement, injects: .disk(fault, node))
        }
    }

    /// The number of disk faults so far, including those that the budget withheld.
    var diskFaultCount: UInt64 { simulation.diskFaultCounts.total + simulation.diskFaultCounts.withheld }
}
