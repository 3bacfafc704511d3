// The names and signatures of released commits that have been replaced; see `docs/upgrading.md`.

public import MeshCore

@available(*, deprecated, renamed: "SyncProgress")
public typealias Progress = SyncProgress

extension SharedDatabase {
    @available(*, deprecated, renamed: "snapshot()")
    public func state() throws(TablesError) -> Bytes {
        try self.snapshot()
    }
    @available(*, deprecated, renamed: "resync(with:)")
    public func begin(with state: Bytes) throws(TablesError) {
        try self.resync(with: state)
    }
    @available(*, deprecated, renamed: "blockedReasons")
    public var heldBack: [String] { get throws(TablesError) { try blockedReasons } }
    @available(*, deprecated, renamed: "compact(heldBy:)")
    public func forget(heldBy others: [Progress]) throws(TablesError) {
        try self.compact(heldBy: others)
    }
    @available(*, deprecated, renamed: "validationErrors(for:in:)")
    public static func objections(to tables: [SharedTable], in path: String) throws(TablesError) -> [TablesError] {
        try self.validationErrors(for: tables, in: path)
    }
    @available(*, deprecated, renamed: "apply(_:)")
    public func take(_ batches: [Batch]) throws(TablesError) {
        try self.apply(batches)
    }
}

extension SyncProgress {
    @available(*, deprecated, renamed: "intersection(with:)")
    public func shared(with other: Progress) -> Progress {
        self.intersection(with: other)
    }
}
