public import MeshCore

extension Interval {
    /// Converts a duration to whole nanoseconds, saturating at about 292 years.
    public init(_ duration: Duration) { self.init(nanoseconds: Int64(clamping: duration.attoseconds / 1_000_000_000)) }
}

extension Instant {
    // Disfavoured, so that `now + .seconds(1)` is not ambiguous.
    /// Returns the instant that is later by a duration.
    @_disfavoredOverload
    public static func + (instant: Instant, duration: Duration) -> Instant { instant + Interval(duration) }

    /// Returns the instant that is earlier by a duration.
    @_disfavoredOverload
    public static func - (instant: Instant, duration: Duration) -> Instant { instant - Interval(duration) }
}

extension Duration: Traceable, FieldListable, WireCodable {
    /// Converts an interval exactly.
    public init(_ interval: Interval) { self = .nanoseconds(interval.nanoseconds) }

    public func list<Sink: FieldSink>(into sink: inout Sink) {
        sink.signed(Int64(attoseconds >> 64))
        sink.number(UInt64(truncatingIfNeeded: attoseconds))
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let high = try reader.signed()
        self.init(attoseconds: Int128(high) << 64 | Int128(try reader.number()))
    }
}

extension Duration: SettingValue {
    /// A setting of this type is written as a time, such as `300ms`.
    public static var unit: NamedSetting.Unit { .time }
    /// The length in nanoseconds.
    public var smallestUnits: Int64 { Interval(self).nanoseconds }
    public init(smallestUnits: Int64) { self = .nanoseconds(smallestUnits) }
}

extension Duration: TextLeaf {
    var leafText: String { Interval(self).description }
}
