import MeshCore

/// Which migrations an application says that it has run, by `PRAGMA user_version` or the table of its framework.
enum ApplicationVersion {
    /// The folded names of those tables, each with the SQL for its state.
    static let tables: [(name: String, state: String)] =
        [("alembic_version", "max(version_num)"), ("schema_migrations", "count(*) || ' up to ' || max(version)")]
        + [
            "django_migrations", "flyway_schema_history", "goose_db_version", "knex_migrations", "sequelizemeta",
            "_prisma_migrations", "_sqlx_migrations", "__drizzle_migrations", "__efmigrationshistory",
        ].map { ($0, "count(*)") }

    /// Returns the query for the version, whose result is a text such as `user_version 0, django_migrations 18`.
    static func query(in connection: Connection) throws(TablesError) -> String {
        var query: String = "SELECT 'user_version ' || user_version"
        let names: [String] = try connection.tableNames.map { $0.folded }
        for (name, state) in tables where names.contains(name) {
            guard case let part = "SELECT \(state) FROM main.\(name)", try connection.compilationError(part) == nil
            else { continue }
            query += " || ', \(name) ' || coalesce((\(part)), 0)"
        }
        return query + " FROM pragma_user_version"
    }
}
