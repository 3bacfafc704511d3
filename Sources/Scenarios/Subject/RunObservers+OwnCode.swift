import HistoryCheckers
import MeshCore
public import Simulator

/// Calls the parts of the user's code that a run would otherwise not reach; Embedded Swift runs no such code.
extension RunObservers {
    /// Whether the durable state has snapshot code of the user's.
    private static var hasOwnSnapshots: Bool {
        #if hasFeature(Embedded)
        false
        #else
        !Machine.Stable.keepsNothing && !Reflection.isLibraryType(Machine.Stable.self)
        #endif
    }

    /// The row of the user's snapshot code, which only a state with records can test.
    var snapshotEvidence: EvidenceAccount {
        var account = EvidenceAccount()
        guard nextSnapshotCheck != .max, nextSnapshotCheck > 0 else { return account }
        let gap = EvidenceAccount.Gap("no node wrote a record", "call \"outbox.persist\" in code that the runs reach")
        account.add(.property, "the snapshot of the durable state", activity.contains(.persist) ? nil : gap)
        return account
    }

    /// Checks that the snapshot of each node rebuilds its durable state, since few runs write enough to take one.
    @usableFromInline
    mutating func checkSnapshots(_ simulation: borrowing Simulation<Tested.Machine>.View) {
        // Doubling intervals keep the cost proportional to that of the writes.
        nextSnapshotCheck = Self.hasOwnSnapshots ? 2 * simulation.eventCount : .max
        #if !hasFeature(Embedded)
        guard Self.hasOwnSnapshots, !recorder.isViolated else { return }
        for node in simulation.nodes {
            let stable = simulation.stable(of: node)
            let records = stable.records
            var rebuilt = Machine.Stable()
            for record in records { rebuilt.apply(record) }
            guard let path = Reflection.difference(stable, rebuilt) else { continue }
            let property = Property("snapshot-round-trip", "the records of a snapshot rebuild an equal durable state")
            let text =
                "a snapshot of \(node) would change \(Machine.Stable.self)\(path): correct \"records\", or make the "
                + "state Equatable so that it ignores what may differ"
            let context = EventContext(event: simulation.eventCount, time: simulation.now, node: node)
            let evidence = context.evidence("its snapshot has \(records.count) records")
            return fail(Violation(property, text, evidence: [evidence]))
        }
        #endif
    }

    /// Asks the checker's method for the end of a run about the safety properties too, which it may evaluate there.
    mutating func checkSafetyAtEnd(_ simulation: borrowing Simulation<Tested.Machine>) {
        #if !hasFeature(Embedded)
        let checker = Tested.PropertyChecker.self
        guard checker.checksAtEnd, !checker.isGeneric, !Reflection.isLibraryType(checker), !recorder.isViolated else {
            return
        }
        for property in checker.safetyProperties where !checker.eventualProperties.contains(property) {
            guard recorder.requiredProperties.contains(property),
                let violation = propertyChecker.violation(of: property, atEndOf: simulation),
                violation.property == property
            else { continue }
            // A method that ignores its argument has answered for an eventual property.
            let other = Property("no-such-property", "no checker knows this property")
            if propertyChecker.violation(of: other, atEndOf: simulation) == nil { return fail(violation) }
        }
        #endif
    }
}
