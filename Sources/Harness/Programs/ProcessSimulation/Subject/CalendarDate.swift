import Foundation

/// A date in UTC, as `mesh run --date` and the line `date` of a scenario write it.
package struct CalendarDate {
    package static let syntaxHint: String =
        "write one from 1971 to 2039 in UTC, such as 2028-02-29 or 2028-02-29T23:59:58Z"
    private static let second: Int = 1_000_000_000

    /// Since 1970.
    package let nanoseconds: Int

    /// The variable `MESH_DATE`, or else the next full hour, which is after the making of every file and certificate.
    ///
    /// Runs within one hour thus start alike. The last hour of a day is divided further, up to its last minute.
    package static let todayText: String = {
        if let text = ProcessInfo.processInfo.environment["MESH_DATE"] { return text }
        let (now, minute, hour, day): (Int, Int, Int, Int) = (Int(Date().timeIntervalSince1970), 60, 3_600, 86_400)
        let step: Int = now % day < day - hour ? hour : 10 * minute
        let start: Int = min((now / step + 1) * step, (now / day + 1) * day - minute)
        return CalendarDate(nanoseconds: max(start, now + 1) * second).text
    }()

    package init(nanoseconds: Int) { self.nanoseconds = nanoseconds }

    package init?(_ text: String) {
        let match = text.wholeMatch(of: /(\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d:\d\d)(?:\.(\d{1,6}))?Z?)?/)
        let whole: String? = match.map { "\($0.1)T\($0.2 ?? "00:00:00")Z" }
        guard let date = whole.flatMap({ try? Date($0, strategy: .iso8601) }), date.formatted(.iso8601) == whole,
            (1971...2039).contains(Int(text.prefix(4)) ?? 0)
        else { return nil }
        let fraction: Int = Int(((match?.3 ?? "") + "000000000").prefix(9)) ?? 0
        nanoseconds = Int(date.timeIntervalSince1970) * Self.second + fraction
    }

    package var text: String {
        let whole: String = Date(timeIntervalSince1970: Double(nanoseconds / Self.second)).formatted(.iso8601)
        let fraction: Substring = String(nanoseconds % Self.second + Self.second).dropFirst().prefix(6)
        return nanoseconds % Self.second == 0 ? whole : "\(whole.dropLast()).\(fraction)Z"
    }
}
