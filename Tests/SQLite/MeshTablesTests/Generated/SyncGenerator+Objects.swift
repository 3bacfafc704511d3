/// Generating indexes and triggers.
extension SyncGenerator {
    typealias Object = SchemaModel.Object

    static let operations: [String] = ["INSERT", "UPDATE", "DELETE"]

    /// The statements that create those of the objects that are kept.
    func create(_ objects: [Object]) -> [String] {
        objects.filter { keeps($0.definition) }.map { "CREATE \($0.definition.sql(model.names))" }
    }

    func drop(_ objects: [Object]) -> [String] {
        objects.filter { keeps($0.definition) }.map { "DROP \($0.kind) IF EXISTS \($0.name)" }
    }

    /// An index on columns or on an expression, which may be unique and partial; none if no column is suitable.
    func index(on table: Table) -> [Object] {
        let candidates = table.columns(.small, .tracked, .reference).map { $0.id }
        guard let one = pickIfAny(table.columns(.small))?.id ?? pickIfAny(candidates) else { return [] }
        let other = pick(candidates)
        let (id, tableID, isUnique) = (part(.definition), table.id, chance(70) && isUnsafe)
        var terms = indexTerms(one == other || chance(60) ? [one] : [one, other])
        if chance(35) {
            // SQLite 3.40 corrupts an index on `lower` when a blob is bound in a UTF-16 database.
            let isUTF16 = scenario.schema.first?.hasPrefix("PRAGMA encoding") == true
            let function = pick([isUTF16 ? "hex" : "lower", "length", "typeof"])
            terms = { "\(function)(\($0[one]))" }
        }
        let condition = chance(35) ? pick(["IS NOT NULL", "> 1", "IS NOT 2"]) : nil
        let definition = Clause(id: id, uses: [tableID, one, other]) { [terms] names in
            let filter = condition.map { " WHERE \(names[other]) \($0)" } ?? ""
            return "\(isUnique ? "UNIQUE " : "")INDEX index_\(id) ON \(names[tableID]) (\(terms(names)))\(filter)"
        }
        return [Object(kind: "INDEX", table: tableID, definition: definition)]
    }

    /// A trigger that counts its runs in a table that is not shared.
    func auditTrigger(_ table: Table, _ operation: String) -> Object {
        let id = table.id
        return trigger(table, "AFTER \(operation)", uses: []) { _ in
            "BEGIN INSERT INTO local_audit VALUES (\(id), '\(operation)'); END"
        }
    }

    /// A trigger of a kind that applications use; none if the tables lack the columns for it.
    ///
    /// - Parameter isTemporary: Whether no review sees it, so that it may write any rows.
    func trigger(on table: Table, isTemporary: Bool = false) -> [Object] {
        if has(.raisingTriggers, 50), let column = pickIfAny(table.columns(.small))?.id {
            let operation = pick(Self.operations)
            let event = "\(pick(["BEFORE", "BEFORE", "AFTER"])) \(operation)"
            let action = pick(["ABORT, 'refused'", "ROLLBACK, 'refused'", "FAIL, 'refused'", "IGNORE"])
            let row = operation == "DELETE" ? "OLD" : "NEW"
            return [
                trigger(table, event, uses: [column]) {
                    "WHEN \(row).\($0[column]) = 2 BEGIN SELECT RAISE(\(action)); END"
                }
            ]
        }
        if !scenario.comparesTriggerCounts, chance(20) { return [auditTrigger(table, pick(Self.operations))] }
        let isFree = isUnsafe || isTemporary
        let target = chance(65) || !isFree ? table : pick(model.tables)
        if chance(25), isFree { return rowTrigger(on: table, writing: pick(model.tables)) }
        guard let revision = target.columns(.revision).first?.id else { return [] }
        let (targetID, key) = (target.id, target.key)
        let isOwnRow = targetID == table.id
        let operation = pick(isOwnRow ? ["UPDATE", "UPDATE", "INSERT"] : Self.operations)
        let watched = operation == "UPDATE" && chance(40) ? pickIfAny(table.columns(.tracked, .small))?.id : nil
        return [
            trigger(table, "AFTER \(operation)", of: watched, uses: [targetID, revision]) { names in
                let filter = " WHERE " + key.map { "\(names[$0]) = NEW.\(names[$0])" }.joined(separator: " AND ")
                let assignment = "\(names[revision]) = coalesce(\(names[revision]), 0) + 1"
                return "BEGIN UPDATE \(names[targetID]) SET \(assignment)\(isOwnRow ? filter : ""); END"
            }
        ]
    }

    /// A trigger that deletes rows of a shared table.
    private func rowTrigger(on table: Table, writing target: Table) -> [Object] {
        let (event, id) = ("AFTER \(pick(Self.operations))", target.id)
        guard let column = pickIfAny(target.columns(.small))?.id else { return [] }
        return [
            trigger(table, event, uses: [id, column]) { "BEGIN DELETE FROM \($0[id]) WHERE \($0[column]) = 1; END" }
        ]
    }

    private func trigger(
        _ table: Table, _ event: String, of column: Int? = nil, uses: [Int],
        body: @escaping (SchemaModel.Names) -> String
    ) -> Object {
        let (id, tableID) = (part(.definition), table.id)
        let definition = Clause(id: id, uses: uses + [tableID, column ?? tableID]) { names in
            let filter = column.map { " OF \(names[$0])" } ?? ""
            return "TRIGGER trigger_\(id) \(event)\(filter) ON \(names[tableID]) \(body(names))"
        }
        return Object(kind: "TRIGGER", table: tableID, definition: definition)
    }
}
