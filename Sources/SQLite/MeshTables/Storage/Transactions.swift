import CSQLite
import MeshCore

/// The transactions in which all requests run.
///
/// Their closures see the file with all local changes captured, and with no work in slices left unfinished.
final class Transactions: DatabasePart, UsesCatalog, UsesRunner, UsesLongMerge {
    /// Runs a closure that only reads, after all local changes are collected.
    ///
    /// This takes the write lock only if there is something to write.
    ///
    /// - Parameter peer: The batches that a peer has, which may show that this file was restored.
    func withCurrentState<Result>(
        peer: SyncProgress = SyncProgress(), _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result {
        if let result = try runner.withReadTransaction(peer: peer, body) { return result }
        try withTransaction(peer: peer, whilePaused: true) {}
        // Read without the write lock if possible, so that applications need not wait for a long read.
        if let result = try runner.withReadTransaction(peer: peer, body) { return result }
        return try withTransaction(peer: peer, whilePaused: true, body)
    }

    /// Runs a closure with the write lock, and then writes the rows that it changed to their tables.
    ///
    /// It first finishes the work that any process has begun in slices.
    ///
    /// - Parameter whilePaused: Whether the closure also runs while syncing is paused; it must then change no row.
    func withTransaction<Result>(
        peer: SyncProgress = SyncProgress(), whilePaused: Bool = false, _ body: () throws(TablesError) -> Result
    ) throws(TablesError) -> Result {
        while true {
            let result = try runner.withSlice(peer: peer, whilePaused: whilePaused) {
                () throws(TablesError) -> Result? in
                let hasWork: Bool = try file.hasUnfinishedMerge || catalog.hasUnsentFills || catalog.hasUnshownRows
                return hasWork && catalog.pause == nil ? .none : .some(try body())
            }
            if let result { return result }
            try runner.sendFills()
            if try file.hasUnfinishedMerge { try longMerge.finishMerge() }
            try runner.showUnshownRows()
        }
    }

    /// Runs the statements of an application, whose changes the triggers note like those of any other connection.
    func withApplicationWrite<Result>(_ body: () throws -> Result) throws -> Result {
        guard !file.hooks.isInWrite else { return try body() }
        try file.sidecar.checkDatabase()
        // A migration may have removed the triggers.
        if try connection.integer("PRAGMA schema_version") != catalog.loadedSchema?.version { try withCurrentState {} }
        connection.enableTriggers(true)
        try connection.run("BEGIN IMMEDIATE")
        file.hooks.isInWrite = true
        defer { file.hooks.isInWrite = false }
        do {
            let result = try body()
            file.hooks.isInWrite = false
            guard !connection.isIdle else { throw TablesError.ownTransaction }
            try connection.run("COMMIT")
            return result
        } catch {
            connection.rollBack()
            switch error as? TablesError {
            case .sqlite(mesh_refused_by_hook, _, _)?: throw TablesError.ownTransaction
            case .sqlite(mesh_refused_by_trigger, let message, _)? where message.hasPrefix(CaptureTriggers.refusal):
                throw TablesError.appendOnly(table: String(message.dropFirst(CaptureTriggers.refusal.count)))
            case _: throw error
            }
        }
    }

    /// Writes deferred bookkeeping to the file, which takes the write lock.
    func flushBookkeeping() throws(TablesError) {
        // The journal is created under the write lock, which the application's next commit should not have to wait for.
        let hasWork = try withCurrentState {
            file.overlay != nil || file.pace.defersBookkeeping && file.journal == nil && !file.sidecar.database.isEmpty
        }
        if hasWork { try withTransaction(whilePaused: true) {} }
    }

}
