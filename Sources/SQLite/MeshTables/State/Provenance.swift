import MeshCore

/// Which writes to its row a migration had seen when it computed the first value of a new column.
struct Provenance: Equatable {
    /// The timestamp that stands for no particular write.
    static var unknown: HybridLogicalClock.Stamp { HybridLogicalClock.Stamp(1) }

    /// The latest write to any column; zero unless the value is the first of a new column or replaces a computed one.
    var seen: HybridLogicalClock.Stamp = .zero
    /// The latest write to the columns that the migration dropped; zero if nothing suggests that it computed the value.
    ///
    /// A later write of the cell keeps both timestamps.
    var source: HybridLogicalClock.Stamp = .zero

    /// Whether another migration has converted a write that this one cannot have seen.
    func isOutdated(by source: HybridLogicalClock.Stamp) -> Bool { seen > .zero && seen < source }
}

extension Provenance: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.number(source.rawValue)
        // Both are usually equal.
        writer.number(seen.rawValue ^ source.rawValue)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let source = try reader.number()
        self.init(
            seen: HybridLogicalClock.Stamp(try reader.number() ^ source), source: HybridLogicalClock.Stamp(source))
        guard seen == .zero || seen >= self.source else { throw .invalid("the provenance of a value") }
    }
}
