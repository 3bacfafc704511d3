import HistoryCheckers
import MeshCore

/// A decimal number of any size, as JSON writes it.
struct Numeral {
    private let number: DecimalNumber

    /// Parses a number such as `-1.5e3`; fails for any other text.
    init?(_ text: Bytes) {
        guard let number = DecimalNumber(text) else { return nil }
        self.number = number
    }

    /// The number, rounded so that it compares with every 64-bit integer as the exact one does.
    var fixedPoint: FixedPoint {
        let (digits, point, isNegative) = (number.digits, number.point, number.isNegative)
        func digit(_ index: Int) -> Int64 { digits.indices.contains(index) ? Int64(digits[index] - 0x30) : 0 }
        var whole: Int64 = 0
        for index in 0..<max(point, 0) {
            guard whole <= (.max - digit(index)) / 10 else {
                return isNegative ? FixedPoint(whole: .min) : FixedPoint(whole: .max, thousandths: 999)
            }
            whole = whole * 10 + digit(index)
        }
        var thousandths = digit(point) * 100 + digit(point + 1) * 10 + digit(point + 2)
        if digits.count > point { thousandths = max(thousandths, 1) }
        guard isNegative else { return FixedPoint(whole: whole, thousandths: thousandths) }
        return thousandths == 0
            ? FixedPoint(whole: -whole) : FixedPoint(whole: -whole - 1, thousandths: 1_000 - thousandths)
    }
}
