import MeshCore

/// A type that does a part of the work of a ``SharedDatabase``, within the transaction that is open on its file.
protocol DatabasePart {
    var file: DatabaseFile { get }
}

extension DatabasePart {
    var connection: Connection { file.connection }
    var transaction: Transaction { file.transaction }

    func notify(_ text: @autoclosure () -> String) { file.notify(text()) }
}

/// Creates the parts of a ``SharedDatabase``, and has no behaviour of its own.
///
/// A part takes the parts that it needs in its initializer. It may only take those that are listed before it, so the
/// dependencies have no cycle.
final class DatabaseParts {
    let file: DatabaseFile
    let clock: AuthorClock
    private(set) lazy var longValues: LongValueStore = LongValueStore(self)
    private(set) lazy var batchLog: BatchLog = BatchLog(self)
    private(set) lazy var catalog: Catalog = Catalog(self)
    private(set) lazy var idIndex: IDIndex = IDIndex(self)
    private(set) lazy var store: RowStore = RowStore(self)
    private(set) lazy var conflictLog: ConflictLog = ConflictLog(self)
    private(set) lazy var editor: RowEditor = RowEditor(self)
    private(set) lazy var tombstones: Tombstones = Tombstones(self)
    private(set) lazy var restores: InheritedChanges = InheritedChanges(self)
    private(set) lazy var idReuse: ReusedIDs = ReusedIDs(self)
    private(set) lazy var parking: ParkedRows = ParkedRows(self)
    private(set) lazy var orphanTracker: OrphanTracker = OrphanTracker(self)
    private(set) lazy var delayedActions: DelayedActions = DelayedActions(self)
    private(set) lazy var triggerRunner: TriggerRunner = TriggerRunner(self)
    private(set) lazy var keyActions: ForeignKeyActions = ForeignKeyActions(self)
    private(set) lazy var renumberer: Renumberer = Renumberer(self)
    private(set) lazy var installer: TriggerInstaller = TriggerInstaller(self)
    private(set) lazy var scanner: TableScanner = TableScanner(self)
    private(set) lazy var capture: Capture = Capture(self)
    private(set) lazy var unshownRows: UnshownRows = UnshownRows(self)
    private(set) lazy var projector: Projector = Projector(self)
    private(set) lazy var tableRecognizer: TableRecognizer = TableRecognizer(self)
    private(set) lazy var columnRecognizer: ColumnRecognizer = ColumnRecognizer(self)
    private(set) lazy var matcher: SchemaMatcher = SchemaMatcher(self)
    private(set) lazy var follower: MigrationFollower = MigrationFollower(self)
    private(set) lazy var merger: Merger = Merger(self)
    private(set) lazy var snapshots: Snapshots = Snapshots(self)
    private(set) lazy var setup: BookkeepingSetup = BookkeepingSetup(self)
    private(set) lazy var runner: TransactionRunner = TransactionRunner(self)
    private(set) lazy var longMerge: LongMerge = LongMerge(self)
    private(set) lazy var transactions: Transactions = Transactions(self)
    private(set) lazy var receiver: Receiver = Receiver(self)
    private(set) lazy var compactor: Compactor = Compactor(self)
    private(set) lazy var sharing: TableSharing = TableSharing(self)
    private(set) lazy var duplicates: DuplicateMerger = DuplicateMerger(self)
    private(set) lazy var resolver: ConflictResolver = ConflictResolver(self)
    private(set) lazy var reverter: BackupReverter = BackupReverter(self)

    /// These create the helpers that live for one step of a transaction.
    var makeCollector: () -> ChangeCollector { { [unowned self] in ChangeCollector(self) } }
    var makeWriter: (Table, TableLayout) -> TableWriter { { [unowned self] in TableWriter(self, $0, $1) } }
    var keyChange: (_ former: Table) throws(TablesError) -> KeyChange? {
        { [unowned self] former throws(TablesError) in try KeyChange(from: former, in: self) }
    }

    init(_ connection: Connection, wallClock: @escaping () -> Instant, randomNumber: @escaping () -> UInt64)
        throws(TablesError)
    {
        self.file = try DatabaseFile(connection)
        self.clock = AuthorClock(file, wallClock: wallClock, randomNumber: randomNumber)
        file.transactionDidChange = { [unowned self] in resetForTransaction() }
    }

    /// Discards what the parts keep for one transaction, so that nothing of an attempt outlives its rollback.
    private func resetForTransaction() {
        clock.resetForTransaction()
        batchLog.resetForTransaction()
        idIndex.resetForTransaction()
        store.resetForTransaction()
        conflictLog.resetForTransaction()
        tombstones.resetForTransaction()
        restores.resetForTransaction()
        idReuse.resetForTransaction()
        parking.resetForTransaction()
        orphanTracker.resetForTransaction()
        keyActions.resetForTransaction()
        capture.resetForTransaction()
        duplicates.resetForTransaction()
    }
}
