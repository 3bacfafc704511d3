import MeshCore
import MeshTables

/// Finds the rows of a table that differ from a peer's, and has both databases send their versions again.
///
/// The rows may change meanwhile, since sending a row again never does harm.
struct TableRepair {
    /// The rows that one database has sent again.
    struct Resent {
        private static let keyLimit: Int = 5

        var count: Int = 0
        /// The first few keys, for display.
        var keys: [String] = []

        mutating func add(count: Int, keys: [String]) {
            self.count += count
            self.keys += keys.prefix(Self.keyLimit - self.keys.count)
        }

        /// Sends the rows with these hashes again; `nil` stands for all rows.
        mutating func resend(_ hashes: [UInt64]?, of table: String, in database: SharedDatabase) throws {
            let keys = try database.resend(Set(try hashes ?? database.rowHashes(of: table)), of: table)
            let shown = keys.prefix(Self.keyLimit).map { $0.map { "\($0)" }.joined(separator: "/") }
            add(count: keys.count, keys: shown.map { String($0.prefix(80)) })
        }

        /// The number of rows and their first keys, such as `7 rows (1, 2, 3, 4, 5, ...)`.
        var summary: String {
            let list = (keys + (count > keys.count ? ["..."] : [])).joined(separator: ", ")
            return Console.count(count, "row") + (count > 0 ? " (\(list))" : "")
        }
    }

    private var rows: RowSketch
    private var decoder: Reconciliation.Decoder
    /// The number of symbols beyond which most rows differ, so that sending all of them is as cheap.
    private let symbolLimit: Int
    /// The hashes that only the peer has, and that it has not been asked for yet.
    private var unrequested: ArraySlice<UInt64> = []
    private(set) var local: Resent = Resent()
    private(set) var remote: Resent = Resent()

    var table: String { rows.table }

    init(of table: String, in database: SharedDatabase, salt: UInt64) throws {
        self.rows = try RowSketch(of: table, in: database, salt: salt)
        self.decoder = Reconciliation.Decoder(salt: salt)
        self.symbolLimit = min(rows.hashes.count + 4_096, Reconciliation.Sketch.limit / 2)
    }

    /// The request for the next symbols; the first ones decode up to about 40 differences.
    var symbolRequest: ComparisonMessage.Body {
        .encode(table: table, first: decoder.count, count: decoder.count == 0 ? 64 : ComparisonMessage.itemLimit)
    }

    /// Adds the peer's symbols, and returns the next request, or `nil` if the repair is complete.
    mutating func add(_ symbols: [Reconciliation.Symbol], _ database: SharedDatabase) throws -> ComparisonMessage.Body?
    {
        rows.extend(to: decoder.count + symbols.count)
        decoder.add(symbols, minus: rows.sketch)
        if decoder.isDecoded {
            if !decoder.local.isEmpty { try local.resend(decoder.local, of: table, in: database) }
            unrequested = decoder.remote[...]
            return nextResendRequest()
        }
        guard decoder.isBroken || symbols.isEmpty || decoder.count > symbolLimit else { return symbolRequest }
        try local.resend(nil, of: table, in: database)
        return .resend(table: table, hashes: nil)
    }

    /// Records the rows that the peer has sent, and returns the next request, or `nil` if the repair is complete.
    mutating func addResent(count: Int, keys: [String]) -> ComparisonMessage.Body? {
        remote.add(count: count, keys: keys)
        return nextResendRequest()
    }

    private mutating func nextResendRequest() -> ComparisonMessage.Body? {
        guard !unrequested.isEmpty else { return nil }
        defer { unrequested = unrequested.dropFirst(ComparisonMessage.itemLimit) }
        return .resend(table: table, hashes: Array(unrequested.prefix(ComparisonMessage.itemLimit)))
    }
}
