/// A number with three decimal places.
struct FixedPoint: Comparable {
    /// The number, rounded down.
    var whole: Int64
    var thousandths: Int64 = 0

    static func < (left: FixedPoint, right: FixedPoint) -> Bool {
        (left.whole, left.thousandths) < (right.whole, right.thousandths)
    }

    /// Returns the mean of at least one number, without overflow.
    static func mean(of values: [FixedPoint]) -> FixedPoint {
        let count = Int64(values.count)
        var whole: Int64 = 0
        var rest: Int64 = 0
        for value in values {
            whole += value.whole / count
            rest += value.whole % count * 1_000 + value.thousandths
        }
        let fraction = FixedPoint(rest, dividedBy: count * 1_000)
        return FixedPoint(whole: whole + fraction.whole, thousandths: fraction.thousandths)
    }
}

extension FixedPoint {
    /// Divides by a positive number; the quotient has a fraction unless the division is exact.
    init(_ dividend: Int64, dividedBy divisor: Int64) {
        let (quotient, remainder) = dividend.quotientAndRemainder(dividingBy: divisor)
        let rest = remainder < 0 ? remainder + divisor : remainder
        self.init(
            whole: remainder < 0 ? quotient - 1 : quotient, thousandths: rest == 0 ? 0 : max(rest * 1_000 / divisor, 1))
    }
}
