import MeshCore

/// Creates and owns the parts of a ``SharedDatabase``, and has no behaviour of its own.
///
/// Only this file can name a part, so each type reaches just those whose protocols it declares. A part may only use
/// those that are listed before it, so the dependencies have no cycle; see `PartOrderTests`.
final class DatabaseParts {
    let file: DatabaseFile
    /// The parts that were needed so far.
    private var all: [DatabasePart] = []

    fileprivate lazy var clock: AuthorClock = add(AuthorClock(self))
    fileprivate lazy var longValues: LongValueStore = add(LongValueStore(self))
    fileprivate lazy var batchLog: BatchLog = add(BatchLog(self))
    fileprivate lazy var catalog: Catalog = add(Catalog(self))
    fileprivate lazy var store: RowStore = add(RowStore(self))
    fileprivate lazy var conflictLog: ConflictLog = add(ConflictLog(self))
    fileprivate lazy var editor: RowEditor = add(RowEditor(self))
    fileprivate lazy var tombstones: Tombstones = add(Tombstones(self))
    fileprivate lazy var restores: InheritedChanges = add(InheritedChanges(self))
    fileprivate lazy var parking: ParkedRows = add(ParkedRows(self))
    fileprivate lazy var lateChildren: LateChildren = add(LateChildren(self))
    fileprivate lazy var delayedActions: DelayedActions = add(DelayedActions(self))
    fileprivate lazy var triggerRunner: TriggerRunner = add(TriggerRunner(self))
    fileprivate lazy var keyActions: ForeignKeyActions = add(ForeignKeyActions(self))
    fileprivate lazy var installer: TriggerInstaller = add(TriggerInstaller(self))
    fileprivate lazy var capture: Capture = add(Capture(self))
    fileprivate lazy var unshownRows: UnshownRows = add(UnshownRows(self))
    fileprivate lazy var projector: Projector = add(Projector(self))
    fileprivate lazy var matcher: SchemaMatcher = add(SchemaMatcher(self))
    fileprivate lazy var agreement: SchemaAgreement = add(SchemaAgreement(self))
    fileprivate lazy var review: MigrationReview = add(MigrationReview(self))
    fileprivate lazy var follower: MigrationFollower = add(MigrationFollower(self))
    fileprivate lazy var merger: Merger = add(Merger(self))
    fileprivate lazy var snapshots: Snapshots = add(Snapshots(self))
    fileprivate lazy var setup: BookkeepingSetup = add(BookkeepingSetup(self))
    fileprivate lazy var runner: TransactionRunner = add(TransactionRunner(self))
    fileprivate lazy var longMerge: LongMerge = add(LongMerge(self))
    fileprivate lazy var transactions: Transactions = add(Transactions(self))

    init(_ connection: Connection) throws(TablesError) {
        self.file = try DatabaseFile(connection)
        // Nothing of an attempt at a transaction outlives its rollback.
        file.transactionDidChange = { [unowned self] in for part in all { part.resetForTransaction() } }
    }

    private func add<Part: DatabasePart>(_ part: Part) -> Part {
        all.append(part)
        return part
    }
}

protocol UsesClock: PartsUser {}
extension UsesClock { var clock: AuthorClock { parts.clock } }
protocol UsesLongValues: PartsUser {}
extension UsesLongValues { var longValues: LongValueStore { parts.longValues } }
protocol UsesBatchLog: PartsUser {}
extension UsesBatchLog { var batchLog: BatchLog { parts.batchLog } }
protocol UsesCatalog: PartsUser {}
extension UsesCatalog { var catalog: Catalog { parts.catalog } }
protocol UsesStore: PartsUser {}
extension UsesStore { var store: RowStore { parts.store } }
protocol UsesConflictLog: PartsUser {}
extension UsesConflictLog { var conflictLog: ConflictLog { parts.conflictLog } }
protocol UsesEditor: PartsUser {}
extension UsesEditor { var editor: RowEditor { parts.editor } }
protocol UsesTombstones: PartsUser {}
extension UsesTombstones { var tombstones: Tombstones { parts.tombstones } }
protocol UsesRestores: PartsUser {}
extension UsesRestores { var restores: InheritedChanges { parts.restores } }
protocol UsesParking: PartsUser {}
extension UsesParking { var parking: ParkedRows { parts.parking } }
protocol UsesLateChildren: PartsUser {}
extension UsesLateChildren { var lateChildren: LateChildren { parts.lateChildren } }
protocol UsesDelayedActions: PartsUser {}
extension UsesDelayedActions { var delayedActions: DelayedActions { parts.delayedActions } }
protocol UsesTriggerRunner: PartsUser {}
extension UsesTriggerRunner { var triggerRunner: TriggerRunner { parts.triggerRunner } }
protocol UsesKeyActions: PartsUser {}
extension UsesKeyActions { var keyActions: ForeignKeyActions { parts.keyActions } }
protocol UsesInstaller: PartsUser {}
extension UsesInstaller { var installer: TriggerInstaller { parts.installer } }
protocol UsesCapture: PartsUser {}
extension UsesCapture { var capture: Capture { parts.capture } }
protocol UsesUnshownRows: PartsUser {}
extension UsesUnshownRows { var unshownRows: UnshownRows { parts.unshownRows } }
protocol UsesProjector: PartsUser {}
extension UsesProjector { var projector: Projector { parts.projector } }
protocol UsesMatcher: PartsUser {}
extension UsesMatcher { var matcher: SchemaMatcher { parts.matcher } }
protocol UsesAgreement: PartsUser {}
extension UsesAgreement { var agreement: SchemaAgreement { parts.agreement } }
protocol UsesReview: PartsUser {}
extension UsesReview { var review: MigrationReview { parts.review } }
protocol UsesFollower: PartsUser {}
extension UsesFollower { var follower: MigrationFollower { parts.follower } }
protocol UsesMerger: PartsUser {}
extension UsesMerger { var merger: Merger { parts.merger } }
protocol UsesSnapshots: PartsUser {}
extension UsesSnapshots { var snapshots: Snapshots { parts.snapshots } }
protocol UsesSetup: PartsUser {}
extension UsesSetup { var setup: BookkeepingSetup { parts.setup } }
protocol UsesRunner: PartsUser {}
extension UsesRunner { var runner: TransactionRunner { parts.runner } }
protocol UsesLongMerge: PartsUser {}
extension UsesLongMerge { var longMerge: LongMerge { parts.longMerge } }
protocol UsesTransactions: PartsUser {}
extension UsesTransactions { var transactions: Transactions { parts.transactions } }
