import HistoryCheckers
import MeshCore
import Simulator

/// Finds the kinds of own operations whose success after the faults no reply can show.
extension BasicRun {
    /// The kinds of own operations that clients made, each with the reason why nothing shows its success, if so.
    ///
    /// It is empty unless the run was to check its recovery. Another run may have the reply that this one lacks.
    var ownReplies: EvidenceAccount {
        var account = EvidenceAccount()
        for state in workloads where asksForRecovery && didComplete {
            let silent = state.own.silentKinds
            for kind in state.own.madeKinds {
                account.add(.operation, kind, silent.contains(kind) ? missingReply(to: kind) : nil)
            }
        }
        return account
    }

    /// Whether only replies can show a recovery that the scenario expects.
    var needsOwnReplies: Bool {
        Tested.PropertyChecker.eventualProperties.isEmpty
            && scenario.expectations.contains { $0.claim == .always(RecoveryProperties.recovers.key) }
    }

    /// The remark on a recovery that held, although some operations had no reply.
    var silentOperationsNote: String? {
        let names = ownReplies.rows.filter { $0.gap != nil }.map { "\"\($0.name)\"" }
        guard !names.isEmpty, !needsOwnReplies else { return nil }
        return "no reply shows that \(names.joined(separator: " or ")) succeeds"
    }

    private func missingReply(to kind: Bytes) -> EvidenceAccount.Gap {
        EvidenceAccount.Gap(
            "no reply shows that \"\(kind)\" succeeds",
            Tested.openKinds == nil ? "return one from Subject.answer(in:)" : "let the program answer its calls")
    }
}
