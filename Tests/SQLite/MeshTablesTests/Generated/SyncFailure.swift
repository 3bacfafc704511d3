/// A property that a run of a ``SyncScenario`` has violated.
struct SyncFailure: Error, Equatable, CustomStringConvertible {
    enum Property: String {
        /// Plain SQLite rejects the scenario's own schema or migrations, so the run says nothing about the library.
        case invalidScenario = "the scenario is valid"
        case application = "the application's statements behave as without sharing"
        case libraryError = "the library throws no error"
        case termination = "the exchange ends, and no change keeps waiting"
        case reference = "with one writer, replicas equal a plain SQLite database"
        case convergence = "replicas are equal"
        case integrity = "replicas pass integrity_check"
        case lostWrite = "a write is kept, knowingly overwritten, or listed"
        case staleValue = "an overwritten value does not return"
        case misplacedValue = "a value stays in its column"
        case rowIdentity = "rows with different keys stay distinct, and keep their children"
        case counter = "each increment counts once"
        case orphans = "orphans are listed"
        case foreignKeyAction = "a deletion's actions reach the children that were written concurrently"
        case parking = "replicas with the same schema park no row"
        case falseConflict = "with one writer, no conflict is listed"
        case lostValues = "plain SQL finds the listed conflicts"
        case triggerCount = "triggers fire no more often than at the author"
        case repairedDivergence = "verification makes replicas equal that have lost batches"
        case repair = "verification finds nothing unless capture was bypassed"
    }

    let property: Property
    let detail: String

    init(_ property: Property, _ detail: String) {
        self.property = property
        self.detail = detail
    }

    var description: String { "violated: \(property.rawValue): \(detail)" }
}
