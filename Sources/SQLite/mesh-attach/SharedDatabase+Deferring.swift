import MeshTables

extension SharedDatabase {
    /// Opens a database that takes the write lock from the application only briefly, and not for local changes.
    static func deferring(_ path: String) throws -> SharedDatabase {
        let database = try SharedDatabase(recovered: path)
        (database.pace.defersBookkeeping, database.pace.worksInSlices) = (true, true)
        return database
    }

    /// Opens a database for a report; an empty one stands for a file that was never attached, which must stay as it is.
    static func inspecting(_ path: String) throws -> SharedDatabase {
        try hasBookkeeping(path) ? deferring(path) : SharedDatabase(copyOf: ":memory:")
    }

    /// Logs every five seconds how far work in slices has got.
    func logProgress() {
        let pause = pace.pause
        var (count, sliceTime, logTime): (Int, Double, Double) = (0, -.infinity, 0)
        pace.pause = { rowCount, duration throws(TablesError) in
            if Clocks.now - sliceTime > 5 { (count, logTime) = (0, Clocks.now) }
            (count, sliceTime) = (count + rowCount, Clocks.now)
            if sliceTime - logTime >= 5 {
                Console.print("working through many rows; about \(count) so far")
                logTime = sliceTime
            }
            return try pause(rowCount, duration)
        }
    }
}
