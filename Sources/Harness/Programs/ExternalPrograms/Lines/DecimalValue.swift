/// The exact value of a JSON number, by which differently written numbers can be compared.
struct DecimalValue: Equatable {
    private let isNegative: Bool
    /// The significant digits, without leading or trailing zeros.
    private let digits: [UInt8]
    private let exponent: Int

    /// Returns `nil` if the exponent is out of range.
    init?(_ literal: String) {
        let parts = literal.split { $0 == "e" || $0 == "E" }
        guard let mantissa = parts.first?.utf8, let written = parts.count > 1 ? Int32(parts[1]) : 0 else { return nil }
        let fraction = mantissa.drop { $0 != UInt8(ascii: ".") }.dropFirst().count
        let all = mantissa.filter { $0 >= UInt8(ascii: "0") }.drop { $0 == UInt8(ascii: "0") }
        let zeros = all.reversed().prefix { $0 == UInt8(ascii: "0") }.count
        digits = Array(all.dropLast(zeros))
        isNegative = !digits.isEmpty && mantissa.first == UInt8(ascii: "-")
        exponent = digits.isEmpty ? 0 : Int(written) - fraction + zeros
    }
}
