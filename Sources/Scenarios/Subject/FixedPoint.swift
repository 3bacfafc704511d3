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
        rest /= count
        let thousandths = (rest % 1_000 + 1_000) % 1_000
        return FixedPoint(whole: whole + (rest - thousandths) / 1_000, thousandths: thousandths)
    }
}
