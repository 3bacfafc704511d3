/// Writes a time as HTTP does (RFC 9110, 5.6.7), without an allocation or the lock of the C library's time zone.
package enum HTTPDate {
    private static let weekdays: [UInt8] = Array("ThuFriSatSunMonTueWed".utf8)
    private static let months: [UInt8] = Array("MarAprMayJunJulAugSepOctNovDecJanFeb".utf8)

    /// Appends a time such as `Sun, 06 Nov 1994 08:49:37 GMT`, given in seconds since 1970.
    package static func append(seconds: Int64, to output: inout [UInt8]) {
        func digits(_ number: Int, then separator: Unicode.Scalar?) {
            output.append(UInt8(48 + number / 10 % 10))
            output.append(UInt8(48 + number % 10))
            if let separator { output.append(UInt8(ascii: separator)) }
        }
        let (days, time) = Int(max(0, seconds)).quotientAndRemainder(dividingBy: 86_400)
        // Source: Howard Hinnant's civil_from_days, whose years begin in March.
        let (era, dayOfEra) = (days + 719_468).quotientAndRemainder(dividingBy: 146_097)
        let leapDays: Int = dayOfEra / 1_460 - dayOfEra / 36_524 + dayOfEra / 146_096
        let yearOfEra: Int = (dayOfEra - leapDays) / 365
        let firstDay: Int = 365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100
        let month: Int = (5 * (dayOfEra - firstDay) + 2) / 153
        let year: Int = era * 400 + yearOfEra + (month >= 10 ? 1 : 0)
        output += weekdays[(days % 7 * 3)...].prefix(3)
        output += ", ".utf8
        digits(dayOfEra - firstDay - (153 * month + 2) / 5 + 1, then: " ")
        output += months[(month * 3)...].prefix(3)
        output += " ".utf8
        digits(year / 100, then: nil)
        digits(year, then: " ")
        digits(time / 3_600, then: ":")
        digits(time / 60 % 60, then: ":")
        digits(time % 60, then: " ")
        output += "GMT".utf8
    }
}
