package import MeshCore

/// Formats numbers with their units.
package enum Units {
    /// A number with its noun, such as `1 file` or `12 files`.
    package static func counted(_ count: Int, _ singular: String, _ plural: String) -> String {
        "\(grouped(UInt64(max(count, 0)))) \(count == 1 ? singular : plural)"
    }

    /// Formats a duration with about three significant digits.
    package static func rounded(_ interval: Interval) -> String {
        let magnitude = interval.nanoseconds.magnitude
        let step: Int64 = magnitude >= 1_000_000_000 ? 1_000_000 : (magnitude >= 1_000_000 ? 10_000 : 1)
        return Interval(nanoseconds: interval.nanoseconds / step * step).description
    }

    /// Formats wall time in seconds with two decimals.
    package static func wall(_ duration: Duration) -> String {
        let (seconds, attoseconds) = duration.components
        let hundredths = attoseconds / 10_000_000_000_000_000
        return "\(seconds).\(hundredths < 10 ? "0" : "")\(hundredths)s"
    }

    /// Formats a number of bytes in the largest binary unit that divides it, such as `32KiB`.
    package static func size(_ bytes: Int) -> String {
        let unit = [(30, "GiB"), (20, "MiB"), (10, "KiB")].first { bytes > 0 && bytes % (1 << $0.0) == 0 } ?? (0, "B")
        return "\(bytes >> unit.0)\(unit.1)"
    }

    /// Formats a count with thousands separators.
    package static func grouped(_ count: UInt64) -> String {
        var digits = Array(String(count))
        var index = digits.count - 3
        while index > 0 {
            digits.insert(",", at: index)
            index -= 3
        }
        return String(digits)
    }

    /// Formats a rate per second.
    package static func perSecond(_ count: UInt64, _ wall: Duration) -> String {
        let hundredths = count * 100_000 / UInt64(max(wall / .milliseconds(1), 1))
        // A run of an external program can take seconds.
        guard count > 0, hundredths < 1_000 else { return grouped(hundredths / 100) }
        return "\(hundredths / 100).\(hundredths / 10 % 10)\(hundredths % 10)"
    }

    /// The ratio of virtual time to wall time.
    package static func ratio(_ simulated: Interval, _ wall: Duration) -> String {
        let microseconds = Int64(wall / .microseconds(1))
        guard microseconds > 0 else { return "-" }
        return "\(grouped(UInt64(max(simulated.nanoseconds / 1_000 / microseconds, 0))))x"
    }
}
