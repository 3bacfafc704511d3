import MeshCore
import Simulator

/// Sends timeline commands to nodes.
extension BasicRun {
    mutating func command(_ command: Tested.Machine.Command, at nodes: [NodeID]) {
        for node in nodes {
            observers.recorder.refusal = nil
            guard Tested.submit(command, to: node, in: &simulation, observing: &observers) else { continue }
            let isPermanentRefusal = recorder.refusal?.isPermanent ?? false
            // A refusal due to timing is a valid test; a command that could never be accepted tests nothing.
            if !isPermanentRefusal || !requiresRecovery || asks(for: "refused changes") { changeCount += 1 }
        }
    }

    /// Returns the id for a proposal that has no client.
    mutating func nextProposal() -> UInt64 {
        proposalCount += 1
        return proposalCount
    }
}
