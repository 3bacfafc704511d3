import Arguments
import CSQLite
import Foundation
import MeshTables

var arguments = Arguments(
    usage: """
        Measures the cost of capturing changes to a shared table.

          tables-bench [--rows N] [--rounds N]

        Inserts 200,000 rows in one transaction, alternating between a shared and an unshared table. Prints
        the lowest CPU time per row over 5 rounds, both for the inserts and for building the batches afterwards.
        """)
let (rows, rounds) = (arguments.number("--rows", or: 200_000), arguments.number("--rounds", or: 5))
arguments.finish()
let insert = "INSERT INTO notes VALUES (?1, 'a note with the number ' || ?1, ?1 * 0.5)"

/// Measures the CPU time per row in microseconds.
@MainActor func measure(_ body: () throws -> Void) rethrows -> Double {
    let start = clock()
    try body()
    return Double(clock() - start) / Double(CLOCKS_PER_SEC) * 1e6 / Double(rows)
}

/// Inserts rows through a plain SQLite connection, like an application that is unaware of sharing.
@MainActor func insertPlainly(into path: String) {
    var file: OpaquePointer?
    var statement: OpaquePointer?
    var isDone =
        unsafe sqlite3_open(path, &file) == SQLITE_OK && sqlite3_exec(file, "BEGIN", nil, nil, nil) == SQLITE_OK
        && sqlite3_prepare_v2(file, insert, -1, &statement, nil) == SQLITE_OK
    for row in 0..<rows where isDone {
        unsafe sqlite3_bind_int64(statement, 1, Int64(row))
        isDone = unsafe sqlite3_step(statement) == SQLITE_DONE && sqlite3_reset(statement) == SQLITE_OK
    }
    unsafe sqlite3_finalize(statement)
    guard isDone, unsafe sqlite3_exec(file, "COMMIT", nil, nil, nil) == SQLITE_OK else { fatalError("SQLite failed") }
    unsafe sqlite3_close(file)
}

@MainActor func round(isShared: Bool, usesSharedDatabase: Bool) throws -> (writing: Double, collecting: Double) {
    let folder = FileManager.default.temporaryDirectory.appending(path: "tables-bench-\(getpid())")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let path = folder.appending(path: "notes.db").path
    let database = try SharedDatabase(path)
    try database.run("CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, title TEXT, score REAL) WITHOUT ROWID")
    if isShared { try database.share(["notes"]) }
    let writing = try measure {
        guard usesSharedDatabase else { return insertPlainly(into: path) }
        try database.write { for row in 0..<rows { try $0.run(insert, .integer(Int64(row))) } }
    }
    let collecting = try measure {
        guard try database.batches(after: MeshTables.SyncProgress()).isEmpty != isShared else { fatalError("no batch") }
    }
    return (writing, collecting)
}

print("writer    plain us  shared us  ratio  batch us")
for usesSharedDatabase in [true, false] {
    var (plain, shared, batch) = (Double.infinity, Double.infinity, Double.infinity)
    for _ in 0..<rounds {
        plain = min(plain, try round(isShared: false, usesSharedDatabase: usesSharedDatabase).writing)
        let (writing, collecting) = try round(isShared: true, usesSharedDatabase: usesSharedDatabase)
        (shared, batch) = (min(shared, writing), min(batch, collecting))
    }
    let figures = String(format: "%11.2f %10.2f %6.2f %9.2f", plain, shared, shared / plain, batch)
    print(usesSharedDatabase ? "library" : "another", figures)
}
