import MeshCore

/// A kind of quantity: its name, units and bounds.
struct Dimension: Sendable {
    /// The name in messages, with an article: `a duration`.
    let name: String

    /// An example for messages, such as `50ms`.
    let example: String

    /// The units that a diagnostic suggests when the unit is missing.
    var suggestedUnits: [String] = []

    var units: [Unit] = []

    /// The minimum, in the smallest unit.
    let minimum: Int64

    /// The maximum, in the smallest unit.
    let maximum: Int64

    /// The minimum and maximum as strings.
    let bounds: (least: String, most: String)

    /// The suffix printed after the amount.
    var suffix = ""

    private static var thousandHours: Int64 { 3_600_000_000_000_000 }

    /// A duration that may be 0: `at 0s`.
    static let time = Dimension(
        name: "a time", example: "50ms", suggestedUnits: ["s", "ms"], units: Unit.times, minimum: 0,
        maximum: thousandHours,
        bounds: ("0s", "1000h"))

    /// A positive duration: `heartbeat 50ms`.
    static let duration = Dimension(
        name: "a duration", example: "50ms", suggestedUnits: ["s", "ms"], units: Unit.times, minimum: 1,
        maximum: thousandHours,
        bounds: ("1ns", "1000h"))

    /// A clock offset, which may be negative: `skew -2s`.
    static let difference = Dimension(
        name: "a difference", example: "+200ms", suggestedUnits: ["s", "ms"], units: Unit.times,
        minimum: -thousandHours,
        maximum: thousandHours, bounds: ("-1000h", "1000h"))

    /// A percentage: `loss 5%`.
    static let share = Dimension(
        name: "a share", example: "5%", suggestedUnits: ["%"], units: Unit.shares, minimum: 0, maximum: 1_000_000,
        bounds: ("0%", "100%"))

    /// An amount of data: `queue 64KiB`.
    static let size = Dimension(
        name: "a size", example: "64KiB", suggestedUnits: ["KiB"], units: Unit.sizes, minimum: 1, maximum: 1 << 40,
        bounds: ("1B", "1024GiB"))

    /// An amount of data per second: `bandwidth 10MiB/s`.
    static let bandwidth = Dimension(
        name: "a bandwidth", example: "10MiB/s", suggestedUnits: ["MiB/s"], units: Unit.bandwidths, minimum: 1,
        maximum: 1 << 40,
        bounds: ("1B/s", "1024GiB/s"), suffix: "/s")

    /// A frequency: `rate 100/s`.
    static let rate = Dimension(
        name: "a rate", example: "100/s", suggestedUnits: ["/s"], units: Unit.rates, minimum: 1, maximum: 1_000_000_000,
        bounds: ("0.001/s", "1000000/s"))

    /// A factor: `slow n3 by 10x`.
    static let factor = Dimension(
        name: "a factor", example: "10x", suggestedUnits: ["x"], units: Unit.factors, minimum: 1_000,
        maximum: 1_000_000_000, bounds: ("1x", "1000000x"))

    /// The rate at which a clock gains on real time: `drift +500ppm`.
    static let drift = Dimension(
        name: "a drift", example: "+500ppm", suggestedUnits: ["ppm"], units: Unit.drifts, minimum: -999_999_000,
        maximum: 1_000_000_000, bounds: ("-999999ppm", "1000000ppm"))

    /// A plain number that may be 0: `elections <= 0`.
    static let number = Dimension(
        name: "a number", example: "12", minimum: 0, maximum: 1_000_000_000_000, bounds: ("0", "1000000000000"))

    /// The priority of a node in elections: `priority n1 10`.
    static let priority = Dimension(name: "a priority", example: "10", minimum: 0, maximum: 255, bounds: ("0", "255"))

    /// An amount of data that may be 0: `gossip value-limit 0B`.
    static let amount = Dimension(
        name: "a size", example: "64KiB", suggestedUnits: ["KiB"], units: size.units, minimum: 0, maximum: size.maximum,
        bounds: ("0B", "1024GiB"))

    /// The size of an atomic disk write: `sector 4KiB`.
    static let sector = Dimension(
        name: "a sector", example: "4KiB", suggestedUnits: ["B"], units: size.units, minimum: 512, maximum: 1 << 16,
        bounds: ("512B", "64KiB"))

    /// The size of a log segment: `segment 16KiB`.
    static let segment = Dimension(
        name: "a segment", example: "16KiB", suggestedUnits: ["KiB"], units: size.units, minimum: 1 << 10,
        maximum: 1 << 30,
        bounds: ("1KiB", "1GiB"))

    /// A number of steps of work: `events 5000000`.
    static let work = Dimension(
        name: "a number", example: "1000000", minimum: 1, maximum: 1_000_000_000_000, bounds: ("1", "1000000000000"))

    /// A number of nodes: `nodes 5`.
    static let nodes = Dimension(
        name: "a number of nodes", example: "5", minimum: 1, maximum: 10_000, bounds: ("1", "10000"))

    /// A number of clients: `clients 4`.
    static let clients = Dimension(
        name: "a number of clients", example: "4", minimum: 1, maximum: 10_000, bounds: ("1", "10000"))

    /// A positive integer: `fanout 3`.
    static let count = Dimension(
        name: "a number", example: "3", minimum: 1, maximum: 1_000_000, bounds: ("1", "1000000"))
}

extension Parser {
    /// Parses a quantity and returns it in its smallest unit.
    package mutating func quantity(_ dimension: Dimension) throws(Scenario.ParseError) -> Int64 {
        guard let token = current, token.kind == .number else {
            throw expected("\(dimension.name) such as \(dimension.example)")
        }
        return try number(token, dimension)
    }

    /// Parses a quantity, or a range that is sampled once per seed.
    package mutating func setting<Value: Scenario.Countable>(
        _ dimension: Dimension
    ) throws(Scenario.ParseError) -> Scenario.Setting<Value> {
        let first = current
        let low = try quantity(dimension)
        guard accept("..") else { return .fixed(Value(smallestUnits: low)) }
        let high = try quantity(dimension)
        try checkOrder(low, high, from: first)
        return .drawn(from: Value(smallestUnits: low), to: Value(smallestUnits: high))
    }

    /// Parses a duration, or a range that is sampled on every use.
    mutating func intervalRange(_ dimension: Dimension) throws(Scenario.ParseError) -> Scenario.IntervalRange {
        let lengths: Scenario.Setting<Interval> = try setting(dimension)
        return Scenario.IntervalRange(lengths.value, lengths.highest)
    }

    /// Parses an unsigned 64-bit integer, such as a seed.
    mutating func wholeNumber(_ what: String) throws(Scenario.ParseError) -> UInt64 {
        guard let token = current, token.kind == .number else { throw expected(what) }
        let written = bytes(of: token)
        let digits = try Decimal(written[...], in: self, at: token)
        guard digits.end == written.count, !digits.isFraction else {
            throw error("expected \(what), found \(displayText(token))")
        }
        advance()
        return digits.mantissa
    }

    /// Rejects a range whose bounds are reversed.
    package func checkOrder(_ low: Int64, _ high: Int64, from first: Token?) throws(Scenario.ParseError) {
        guard low > high, let first else { return }
        let last = tokens[position - 1]
        let text = "the range is reversed: write \(plain(last))..\(plain(first))"
        let length = last.column + self.length(of: last) - first.column
        throw Scenario.ParseError(at: location(of: first), length: length, text)
    }

    /// A token without quotes, for suggestions.
    private func plain(_ token: Token) -> String { Bytes(bytes(of: token)).description }

    /// Parses a number with its unit exactly, with overflow checks and without floating point.
    private mutating func number(_ token: Token, _ dimension: Dimension) throws(Scenario.ParseError) -> Int64 {
        let written = bytes(of: token)
        let isNegative = written[0] == 0x2d
        if isNegative, dimension.minimum >= 0 {
            throw error("\(dimension.name) cannot be negative: \(plain(token))", at: token)
        }
        var magnitude: Int64 = 0
        var start = written[0] == 0x2d || written[0] == 0x2b ? 1 : 0
        var count = 1
        repeat {
            let digits = try Decimal(written[start...], in: self, at: token)
            // A compound duration such as "1m30s" is a sum.
            let end =
                dimension.units.first?.text == "ns" ? written[digits.end...].firstIndex(where: Lexer.isDigit) : nil
            let unit: Unit
            (unit, count) = try self.unit(written[digits.end..<(end ?? written.count)], of: digits, token, dimension)
            magnitude = try sum(magnitude, digits.scaled(by: unit), unit, token, dimension)
            start = end ?? written.count
        } while start < written.count
        let value = isNegative ? -magnitude : magnitude
        if value < dimension.minimum {
            throw error("\(dimension.name) is at least \(dimension.bounds.least)", at: token)
        }
        if value > dimension.maximum { throw error("\(dimension.name) is at most \(dimension.bounds.most)", at: token) }
        for _ in 0..<count { advance() }
        return value
    }

    /// Adds one component of a compound quantity to the running total.
    private func sum(
        _ magnitude: Int64, _ part: Decimal.Scaled, _ unit: Unit, _ token: Token, _ dimension: Dimension
    ) throws(Scenario.ParseError) -> Int64 {
        switch part {
        case .exact(let value) where value <= Int64.max - magnitude: return magnitude + value
        case .exact, .tooLarge:
            throw error(
                "\(plain(token)) is too large: \(dimension.name) is at most \(dimension.bounds.most)", at: token)
        case .inexact:
            if unit.divisor > 1 { throw error("\(plain(token)) is not exact: write it per second", at: token) }
            throw error("\(plain(token)) is too precise for \(dimension.name)", at: token)
        }
    }

    /// Resolves the unit that follows the digits of a number.
    ///
    /// - Returns: The unit, and the number of tokens that the number and unit span.
    private func unit(
        _ written: ArraySlice<UInt8>, of digits: Decimal, _ token: Token, _ dimension: Dimension
    ) throws(Scenario.ParseError) -> (Unit, Int) {
        if dimension.units.isEmpty {
            if written.isEmpty { return (Unit("", 1), 1) }
            throw error("expected a plain number such as \(dimension.example), found \(displayText(token))", at: token)
        }
        if written.isEmpty {
            if let unit = unitAhead(1, dimension) { return unit }
            // In "1..5ms" the unit applies to both bounds.
            if isAhead("..", by: 1), position + 2 < tokens.count, tokens[position + 2].kind == .number {
                let high = bytes(of: tokens[position + 2])
                let unit = high[(high.firstIndex { !Lexer.isDigit($0) && $0 != 0x2e } ?? high.count)...]
                if let unit = dimension.unit(unit) { return (unit, 1) }
                if unit.isEmpty, let unit = unitAhead(3, dimension) { return (unit.0, 1) }
            }
            if digits.mantissa == 0 { return (dimension.units[0], 1) }
            // A bare fraction such as "0.3" means 30%.
            if dimension.units[0].text == "%", digits.isFraction { return (Unit("", 1_000_000), 1) }
            let number = plain(token)
            var suggestions = ""
            for unit in dimension.suggestedUnits { suggestions += (suggestions.isEmpty ? "" : " or ") + number + unit }
            throw error("\(dimension.name) needs a unit: \(suggestions)", at: token)
        }
        if let unit = dimension.unit(written) { return (unit, 1) }
        let text = "expected \(dimension.name) such as \(dimension.example), found \(displayText(token))"
        let near = nearest(to: Array(written), among: dimension.units.filter { $0.isSuggested }.map { $0.text })
        throw error(
            text, at: token, suggestion: near.map { Bytes(Array(bytes(of: token)[..<written.startIndex]) + $0.storage) }
        )
    }

    /// Looks ahead by `distance` tokens for a unit written as separate words, as in `2 min` or `100 per second`.
    private func unitAhead(_ distance: Int, _ dimension: Dimension) -> (Unit, Int)? {
        var words: [UInt8] = []
        var found: (Unit, Int)?
        for count in 1...3 where position + distance + count <= tokens.count {
            let token = tokens[position + distance + count - 1]
            guard token.kind == .word else { break }
            if !words.isEmpty { words.append(0x20) }
            words += bytes(of: token)
            if let unit = dimension.unit(words[...]) { found = (unit, distance + count) }
        }
        return found
    }
}

/// An unsigned decimal literal: its digits and where they end.
private struct Decimal {
    /// The digits without the dot.
    var mantissa: UInt64 = 0

    /// The number of digits after the dot.
    var decimals = 0

    /// Whether it has a dot.
    var isFraction = false

    /// The offset of the first byte that is not part of the number.
    var end: Int

    /// Parses the number at the start of a slice of a token.
    init(_ bytes: ArraySlice<UInt8>, in parser: Parser, at token: Token) throws(Scenario.ParseError) {
        end = bytes.startIndex
        while end < bytes.endIndex {
            let byte = bytes[end]
            if byte == 0x2e, !isFraction {
                isFraction = true
            } else if Lexer.isDigit(byte) {
                let (tenfold, isTooLarge) = mantissa.multipliedReportingOverflow(by: 10)
                let (next, isStillTooLarge) = tenfold.addingReportingOverflow(UInt64(byte - 0x30))
                guard !isTooLarge, !isStillTooLarge else {
                    throw parser.error("the number is too large", at: token)
                }
                mantissa = next
                if isFraction { decimals += 1 }
            } else {
                break
            }
            end += 1
        }
    }

    /// The result of converting a number to the smallest unit.
    enum Scaled {
        case exact(Int64)

        /// The number is not a whole multiple of the smallest unit.
        case inexact

        /// More than `Int64.max`.
        case tooLarge
    }

    /// Converts the magnitude to the smallest unit.
    func scaled(by unit: Unit) -> Scaled {
        var value = mantissa
        var size = unit.size
        var decimalPlaces = decimals
        while decimalPlaces > 0, size % 10 == 0 {
            size /= 10
            decimalPlaces -= 1
        }
        while decimalPlaces > 0, value % 10 == 0 {
            value /= 10
            decimalPlaces -= 1
        }
        var divisor = unit.divisor
        for _ in 0..<decimalPlaces {
            let (next, isTooLarge) = divisor.multipliedReportingOverflow(by: 10)
            guard !isTooLarge else { return .inexact }
            divisor = next
        }
        let (product, isTooLarge) = value.multipliedReportingOverflow(by: size)
        guard !isTooLarge, product / divisor <= UInt64(Int64.max) else { return .tooLarge }
        return product % divisor == 0 ? .exact(Int64(product / divisor)) : .inexact
    }
}
