public import MeshCore

extension Scenario {
    /// The point just before or just after an upcoming disk sync takes effect.
    public struct SyncPoint: Equatable, Sendable {
        /// The one-based number of the sync, counted from when the statement runs and across restarts.
        public var count: Setting<Int64>

        /// Whether the sync has not taken effect yet, so that its writes are not durable.
        ///
        /// Otherwise the writes are durable, but the node has not been notified and has not sent any message that was
        /// waiting for the sync.
        public var isBefore: Bool

        public init(_ count: Setting<Int64>, isBefore: Bool) {
            self.count = count
            self.isBefore = isBefore
        }
    }

    /// How a network is split.
    public enum Partition: Equatable, Sendable {
        /// Into these groups; nodes in none of them form one more group.
        case groups([Target])

        /// Into two random groups whose sizes differ by at most one: `partition halves`.
        case halves

        /// Each node reaches only its two neighbours in node order: `partition ring`.
        case ring

        /// Into two random halves that both reach this node: `partition bridge n3`.
        case bridge(Target)
    }

    /// The state of a disk after a crash.
    public enum CrashMode: UInt8, Equatable, Sendable, CaseIterable {
        /// Everything written survives, synced or not: the process dies but the host keeps running.
        case cleanly

        /// Only synced data survives: the power fails.
        case losingUnsynced

        /// Nothing survives: the disk is replaced.
        case wiped
    }

    /// A change of a node's clock.
    public enum ClockChange: Equatable, Sendable {
        /// Keeps the clock this far ahead of real time from then on: `skew +200ms`.
        case skew(Setting<Interval>)

        /// Makes the clock run this much faster than real time from then on: `drift +500ppm`.
        case drift(Setting<Drift>)

        /// Jumps once by this much: `jump -2s`.
        case jump(Setting<Interval>)

        /// Jumps back and forth, never further than this from the right time: `jitter 200ms`.
        case jitter(Setting<Interval>)
    }
}

extension Scenario.Partition {
    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Partition {
        switch self {
        case .halves: return try c.words("partition halves", self)
        case .ring: return try c.words("partition ring", self)
        case .bridge(let target): return try .bridge(c.target(target, after: "partition bridge"))
        case .groups(let groups):
            try c.words("partition")
            return try .groups(c.groups(groups))
        }
    }
}

extension Scenario.ClockChange {
    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.ClockChange {
        let forms: [(word: Bytes, value: Scenario.ClockChange)] = [
            ("skew", .skew(.fixed(.zero))), ("drift", .drift(.fixed(.init(partsPerBillion: 0)))),
            ("jump", .jump(.fixed(.zero))), ("jitter", .jitter(.fixed(.zero))),
        ]
        switch try c.form(self, among: forms, "a change of the clock: skew, drift, jump or jitter") {
        case .skew(let difference):
            try c.words("skew")
            return try .skew(c.difference(difference))
        case .drift(let drift): return try .drift(c.setting(drift, .drift, after: "drift"))
        case .jump(let difference):
            try c.words("jump")
            return try .jump(c.difference(difference))
        case .jitter(let bound): return try .jitter(c.setting(bound, .duration, after: "jitter"))
        }
    }
}

extension StatementCoder {
    mutating func mode(_ mode: Scenario.CrashMode) throws(Failure) -> Scenario.CrashMode {
        try choice(mode, among: Keywords.crashModes, nil)
    }

    /// Codes a crash, which is immediate or at a sync depending on the words after the target.
    mutating func crash(
        _ target: Scenario.Target, at moment: Scenario.SyncPoint?, _ mode: Scenario.CrashMode
    ) throws(Failure) -> Scenario.Action {
        let target = try self.target(target, after: "crash")
        try aim()
        let isBefore = try option("before", moment?.isBefore == true)
        let isAtSync = isBefore ? true : try option("after", moment?.isBefore == false)
        guard isAtSync else { return try .crash(target, self.mode(mode)) }
        let count = try setting(moment?.count ?? .fixed(1), .count, after: "sync")
        return try .crashAtSync(target, Scenario.SyncPoint(count, isBefore: isBefore), self.mode(mode))
    }

    /// Codes a member's metadata, in which only capabilities may repeat.
    mutating func metadata(_ present: Swim.Metadata) throws(Failure) -> Swim.Metadata {
        var metadata = Swim.Metadata()
        if try option("region", !present.region.isEmpty) { metadata.region = try text(present.region, "a region") }
        if try option("address", !present.address.isEmpty) {
            metadata.address = try text(present.address, "an address")
        }
        var left = present.capabilities
        while try option("capability", !left.isEmpty) {
            metadata.capabilities.append(try text(left.isEmpty ? Bytes() : left.removeFirst(), "a capability"))
        }
        if metadata.byteCount > Swim.Metadata.byteLimit {
            let limit = Swim.Metadata.byteLimit
            try reject("the metadata of a member has at most \(limit) bytes, not \(metadata.byteCount)")
        }
        return metadata
    }
}
