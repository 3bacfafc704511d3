import MeshCore
import MeshTables

/// The row hashes of a table at one moment, and their coded symbols for set reconciliation.
struct RowSketch {
    let table: String
    let hashes: [UInt64]
    private(set) var sketch: Reconciliation.Sketch

    init(of table: String, in database: SharedDatabase, salt: UInt64) throws {
        self.table = table
        self.hashes = try database.rowHashes(of: table)
        self.sketch = Reconciliation.Sketch(salt: salt)
    }

    /// Computes at least `count` symbols, and more in advance, because each extension visits every hash.
    mutating func extend(to count: Int) {
        guard sketch.count < count else { return }
        sketch.extend(to: 4 * count) { [hashes] visit in
            for hash in hashes { visit(hash) }
        }
    }
}
