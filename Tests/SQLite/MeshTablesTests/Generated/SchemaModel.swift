/// The generator's view of one version of a schema.
///
/// Tables, columns and other objects have ids that survive renaming, so SQL text is a function of the current names.
struct SchemaModel {
    /// The names of tables and columns.
    struct Names {
        var plain: [Int: String] = [:]
        var quoted: [Int: String] = [:]

        subscript(id: Int) -> String { quoted[id] ?? "" }

        func list(_ ids: [Int]) -> String { ids.map { self[$0] }.joined(separator: ", ") }
    }

    /// A constraint or another optional part of a definition.
    struct Clause {
        let id: Int
        /// The tables and columns without which the clause is invalid.
        var uses: [Int] = []
        /// Whether the clause prevents `ALTER TABLE ... DROP COLUMN` of its column.
        var isIndexed: Bool = false
        let sql: (Names) -> String
    }

    /// Which values a column gets.
    enum Role: Equatable {
        /// An integer key from a small set of values.
        case integerKey
        /// An integer key that no other insertion uses.
        case givenKey
        /// A key that no other insertion uses.
        case uniqueKey
        /// A key from a small set of values, which replicas often insert concurrently.
        case smallKey
        /// Mostly values that identify their write.
        case tracked
        /// A few values, which often collide in constraints.
        case small
        /// Written only by triggers.
        case revision
        case generated, reference, marker, witness, counter, set, merged, tally
    }

    struct Column {
        let id: Int
        var type: String
        var role: Role
        var clauses: [Clause] = []
        /// The part of the definition that shrinking must keep, such as `PRIMARY KEY`.
        var required: Clause?
    }

    struct ForeignKey {
        var columns: [Int]
        var parent: Int
        var parentKey: [Int]
        /// The child's witness column and the parent's marker column; see ``SyncScenario/Link``.
        var witness: (column: Int, marker: Int)?
    }

    struct Table {
        let id: Int
        var columns: [Column] = []
        var key: [Int] = []
        /// The `PRIMARY KEY` constraint, unless it is part of a column's definition.
        var keyClause: Clause?
        /// A `UNIQUE` column besides the key, to which foreign keys can refer.
        var alternateKey: Int?
        var constraints: [Clause] = []
        var foreignKeys: [ForeignKey] = []
        var isStrict: Bool = false
        var isWithoutRowid: Bool = false
        /// The text between `CREATE TABLE` and the name.
        var prefix: String = ""

        func columns(_ roles: Role...) -> [Column] { columns.filter { roles.contains($0.role) } }

        var isTally: Bool { !columns(.tally).isEmpty }
    }

    /// An index or a trigger.
    struct Object {
        let kind: String
        let table: Int
        /// The text after `CREATE`.
        let definition: Clause

        var name: String { "\(kind.lowercased())_\(definition.id)" }
    }

    var names: Names = Names()
    var tables: [Table] = []
    var objects: [Object] = []
}
