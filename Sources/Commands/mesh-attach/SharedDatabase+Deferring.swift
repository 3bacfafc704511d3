import MeshTables

extension SharedDatabase {
    /// Opens a database that collects local changes without taking the write lock from the application.
    static func deferring(_ path: String) throws -> SharedDatabase {
        let database = try SharedDatabase(path)
        database.defersBookkeeping = true
        return database
    }
}
