package import MeshCore

/// A unit of measurement and its conversion factor to the smallest unit.
package struct Unit: Sendable {
    /// How the unit is written, such as `ms`.
    package let text: Bytes

    /// The unit's size in the smallest unit.
    package let size: UInt64

    /// The divisor of `size`, for fractional factors: `/min` is 1,000 millihertz divided by 60.
    package let divisor: UInt64

    /// Whether diagnostics may suggest the unit; other units are only accepted.
    let isSuggested: Bool

    init(_ text: Bytes, _ size: UInt64, dividedBy divisor: UInt64 = 1, isSuggested: Bool = true) {
        self.text = text
        self.size = size
        self.divisor = divisor
        self.isSuggested = isSuggested
    }

    /// Returns a unit followed by its aliases, which are given as a comma-separated list.
    private static func unit(
        _ text: Bytes, _ size: UInt64, dividedBy divisor: UInt64 = 1, also names: Bytes
    ) -> [Unit] {
        [Unit(text, size, dividedBy: divisor)] + aliases(names, size, dividedBy: divisor)
    }

    /// Returns units that are accepted but never suggested.
    private static func aliases(_ names: Bytes, _ size: UInt64, dividedBy divisor: UInt64 = 1) -> [Unit] {
        names.storage.split(separator: 0x2c).map {
            Unit(Bytes(Array($0)), size, dividedBy: divisor, isSuggested: false)
        }
    }
}

extension Dimension {
    /// The unit with this name.
    func unit(_ name: ArraySlice<UInt8>) -> Unit? { units.first { $0.text.storage.elementsEqual(name) } }
}

// MARK: - Unit tables

extension Unit {
    static let times: [Unit] =
        unit("ns", 1, also: "nsec,nanosecond,nanoseconds")
        + unit("us", 1_000, also: "\u{b5}s,\u{3bc}s,usec,microsecond,microseconds")
        + unit("ms", 1_000_000, also: "msec,msecs,millis,millisecond,milliseconds")
        + unit("s", 1_000_000_000, also: "sec,secs,second,seconds")
        + unit("min", 60_000_000_000, also: "m,mins,minute,minutes")
        + unit("h", 3_600_000_000_000, also: "hr,hrs,hour,hours") + aliases("d,day,days", 86_400_000_000_000)

    static let shares: [Unit] = unit("%", 10_000, also: "percent,pct")

    static let sizes: [Unit] =
        unit("B", 1, also: "byte,bytes") + unit("KiB", 1 << 10, also: "kib") + unit("MiB", 1 << 20, also: "mib")
        + unit("GiB", 1 << 30, also: "gib") + aliases("kB,KB", 1_000) + aliases("MB", 1_000_000)
        + aliases("GB", 1_000_000_000)

    static let bandwidths: [Unit] =
        unit("B/s", 1, also: "bytes/s,byte/s") + unit("KiB/s", 1 << 10, also: "KiBps")
        + unit("MiB/s", 1 << 20, also: "MiBps") + unit("GiB/s", 1 << 30, also: "GiBps")
        + aliases("kB/s,KB/s,kBps,KBps", 1_000) + aliases("MB/s,MBps,MB/sec", 1_000_000)
        + aliases("GB/s,GBps,GB/sec", 1_000_000_000) + aliases("bit/s,bps", 1, dividedBy: 8)
        + aliases("kbit/s,Kbit/s,kbps,Kbps,kb/s", 125) + aliases("Mbit/s,mbit/s,Mbps,mbps,Mb/s,Mbit", 125_000)
        + aliases("Gbit/s,gbit/s,Gbps,gbps,Gb/s,Gbit", 125_000_000)

    static let rates: [Unit] =
        unit("/s", 1_000, also: "/sec,/second,ops/s,ops/sec,req/s,requests/s,writes/s,messages/s,rps,qps,tps,Hz,hz")
        + aliases("per second,ops per second,requests per second,writes per second,messages per second", 1_000)
        + unit("/min", 1_000, dividedBy: 60, also: "/m,/minute,per minute,ops per minute,requests per minute")
        + unit("/h", 1_000, dividedBy: 3_600, also: "/hour,per hour")

    static let factors: [Unit] = unit("x", 1_000, also: "X,times")

    static let drifts: [Unit] = unit("ppm", 1_000, also: "") + aliases("ppb", 1) + aliases("%", 10_000_000)
}
