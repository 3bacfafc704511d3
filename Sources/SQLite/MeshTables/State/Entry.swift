import MeshCore

/// One fact about a row, such as a value that an author wrote to a cell.
///
/// Each entry occupies a *slot*, and a ``RowState`` keeps only the latest entry of each slot.
struct Entry: Equatable {
    enum Kind: UInt8 {
        /// The author inserted the row. `tag` identifies the insertion.
        case insertion
        /// The row was deleted by a database that had seen the author's entries up to this version. `tag` is 1
        /// if the row may be from before the sharing.
        case deletion
        /// Only up to format 3: the author gave the row another id; see ``AutomaticIDs``.
        case number
        /// The author wrote `value` to the cell.
        case value
        /// The sum of the author's increments of a counter. `tag` identifies the insertion that they belong to.
        case count
        /// The author added an element to a set. `tag` identifies the insertion that it belongs to.
        case element
    }

    /// How deliberate a write was; a higher rank wins regardless of time.
    enum Rank: UInt8, Comparable {
        /// The column's declared default.
        case declaredDefault
        /// A value from before the sharing, or the value with which most rows of a new column were filled.
        case preexisting
        /// Any other value that a new column had when it was first seen, or that a migration has converted.
        case backfill
        case write

        static func < (left: Rank, right: Rank) -> Bool { left.rawValue < right.rawValue }
    }

    /// How an application has written a value; of two concurrent writes, the higher intent wins regardless of time.
    ///
    /// The cases are in ascending order, and their raw values are stored.
    enum Intent: UInt8, Comparable {
        /// The value came with the insertion of its row.
        case insertion = 0
        /// The value is a default, and its row was both inserted and updated since the last capture.
        case defaultOrUpdate = 3
        /// The value is no default, and its row was both inserted and updated since the last capture.
        case insertionOrUpdate = 1
        /// An update wrote the value. All entries of earlier formats, and all that are no values, count as such.
        case update = 2

        private var precedence: Int {
            switch self {
            case .insertion: 0
            case .defaultOrUpdate: 1
            case .insertionOrUpdate: 2
            case .update: 3
            }
        }

        static func < (left: Intent, right: Intent) -> Bool { left.precedence < right.precedence }
    }

    /// The column of the entries that concern the whole row.
    static let wholeRow: Int = -1

    var column: Int = Entry.wholeRow
    var kind: Kind
    var rank: Rank = .write
    /// False once a database that had seen the value or element has overwritten or removed it.
    var isLive: Bool = true
    var version: WriteVersion
    var tag: UInt64 = 0
    var value: SQLValue = .null
    var provenance: Provenance = Provenance()
    var intent: Intent = .update

    /// Whether the entry only counts while the insertion that `tag` identifies does.
    var belongsToInsertion: Bool { kind == .count || kind == .element }

    /// The entry that marks this one as overwritten.
    var overwritten: Entry {
        var entry = self
        entry.isLive = false
        if kind == .value {
            (entry.value, entry.tag, entry.provenance, entry.intent) = (.null, 0, Provenance(), .update)
        }
        return entry
    }

    /// Orders slots; neither entry precedes the other if they have the same slot.
    func slotPrecedes(_ other: Entry) -> Bool {
        if column != other.column { return column < other.column }
        if kind != other.kind { return kind.rawValue < other.kind.rawValue }
        if version.author != other.version.author { return version.author < other.version.author }
        guard belongsToInsertion else { return false }
        if tag != other.tag { return tag < other.tag }
        return kind == .element && value.precedes(other.value)
    }

    /// Whether this entry replaces another one in the same slot.
    ///
    /// The order is total, so replicas agree even if two files wrote under one author ID.
    func replaces(_ other: Entry) -> Bool {
        if version.stamp != other.version.stamp { return version.stamp > other.version.stamp }
        if isLive != other.isLive { return !isLive }
        if rank != other.rank { return rank > other.rank }
        if intent != other.intent { return intent > other.intent }
        if provenance != other.provenance {
            return (provenance.source, provenance.seen) > (other.provenance.source, other.provenance.seen)
        }
        return tag != other.tag ? tag > other.tag : other.value.precedes(value)
    }

    /// Whether this entry wins against a concurrent one of the same intent.
    ///
    /// The later of two writes wins. Of two values that nobody wrote deliberately the earlier wins, so that a database
    /// that joins or migrates late changes nothing for the others.
    func beats(_ other: Entry) -> Bool {
        if rank != other.rank { return rank > other.rank }
        if isAddedDefault != other.isAddedDefault { return isAddedDefault }
        return rank == .write ? version > other.version : version < other.version
    }

    /// Whether a migration gave this default to the row when it added the column.
    ///
    /// It beats the default with which a database completes a row that arrives without the column, because a later
    /// migration may have changed or removed that one.
    var isAddedDefault: Bool { rank == .declaredDefault && provenance.seen > .zero && value != .null }

    /// Whether this default value may be what a migration made of an edit that the winner of its cell has not seen.
    func mayBeEdit(unknownTo winner: Entry) -> Bool {
        guard winner.rank == .write else { return provenance.source > .zero }
        // The migration may also have read a column that it has kept.
        if provenance.source > .zero, winner.provenance.seen > .zero, provenance.seen != winner.provenance.seen {
            return true
        }
        return provenance.source > (winner.provenance.source > .zero ? winner.provenance.source : winner.version.stamp)
    }
}

extension [Entry] {
    /// The kind that stands for a value equal to that of the previous entry, as copies of one file produce.
    private static let repeatedValue: UInt8 = 7
    /// The kind that stands for a value that is followed by its provenance.
    private static let derivedValue: UInt8 = 6

    /// Whether the entries are an insertion and the values that came with it.
    var isOneInsertion: Bool {
        first?.kind == .insertion && indices.allSatisfy { self[$0].isLive && self[$0].version == self[0].version }
    }

    /// Column 0, which no value has, announces the intent of this value and the following ones.
    func encodeEntries(into writer: inout WireWriter) {
        writer.number(count)
        var intent = Entry.Intent.update
        for index in indices {
            let entry = self[index]
            let hasSameVersion = index > 0 && self[index - 1].version == entry.version
            let isDerived = entry.kind == .value && entry.provenance != Provenance()
            let isRepeated =
                entry.kind == .value && !isDerived && index > 0 && self[index - 1].column == entry.column
                && self[index - 1].value == entry.value
            let kind = isDerived ? Self.derivedValue : isRepeated ? Self.repeatedValue : entry.kind.rawValue
            var header = kind | entry.rank.rawValue << 3
            if entry.isLive { header |= 0x20 }
            if hasSameVersion { header |= 0x40 }
            if entry.tag != 0 { header |= 0x80 }
            writer.byte(header)
            if entry.kind == .value, entry.intent != intent {
                intent = entry.intent
                writer.number(0)
                writer.byte(intent.rawValue)
            }
            writer.number(entry.column + 1)
            if !hasSameVersion { entry.version.encode(into: &writer) }
            if entry.tag != 0 { writer.number(entry.tag) }
            if !isRepeated { entry.value.encode(into: &writer) }
            if isDerived { entry.provenance.encode(into: &writer) }
        }
    }

    /// Decodes and validates entries.
    init(entriesFrom reader: inout WireReader, columnCount: Int) throws(WireError) {
        self.init()
        let count = try reader.count(each: 2, limit: Int(Int32.max))
        reserveCapacity(count)
        var (version, intent) = (WriteVersion.none, Entry.Intent.update)
        for _ in 0..<count {
            let header = try reader.byte()
            let isRepeated = header & 7 == Self.repeatedValue
            let isDerived = header & 7 == Self.derivedValue
            var column = try reader.number()
            if column == 0, isRepeated || isDerived || header & 7 == Entry.Kind.value.rawValue {
                guard let next = Entry.Intent(rawValue: try reader.byte()) else {
                    throw .invalid("the intent of a value")
                }
                (intent, column) = (next, try reader.number())
            }
            guard let kind = isRepeated || isDerived ? .value : Entry.Kind(rawValue: header & 7),
                let rank = Entry.Rank(rawValue: header >> 3 & 3), column <= columnCount,
                (column == 0) == (kind.rawValue < Entry.Kind.value.rawValue)
            else { throw .invalid("the kind or column of an entry") }
            if header & 0x40 == 0 { version = try WriteVersion(from: &reader) }
            let tag = header & 0x80 == 0 ? 0 : try reader.number()
            let value = isRepeated ? last?.value ?? .null : try SQLValue(from: &reader)
            guard version != .none, kind != .count && kind != .number || value.integer != nil else {
                throw .invalid("the value of an entry")
            }
            append(
                Entry(
                    column: Int(column) - 1, kind: kind, rank: rank, isLive: header & 0x20 != 0, version: version,
                    tag: tag, value: value, provenance: isDerived ? try Provenance(from: &reader) : Provenance(),
                    intent: kind == .value ? intent : .update))
        }
    }
}
