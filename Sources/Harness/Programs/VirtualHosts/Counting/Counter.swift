package import MeshCore

/// An instruction whose executions are counted, so that the loop around it takes virtual time.
package struct Counter: Hashable, Sendable {
    /// The name of the executable, as in a ``Preemption``; each of its processes gets the counter.
    package var program: String
    var address: Int
    /// The instructions that the jump to the counter replaces.
    var code: [UInt8]
    /// How many times as long as usual the instructions around it take, as when they wait for memory.
    var weight: Int = 1
    /// The time of the host's first step with the counter, in nanoseconds.
    package var start: Int = 0
    /// Whether the code comes from a file, and so is at the same place with other seeds.
    package var isInFile: Bool = false

    static let weightLimit: Int = 1_024

    /// The value of `--count`.
    package var text: String {
        let digits: String = code.map { String(Int($0) + 256, radix: 16).dropFirst() }.joined()
        return "\(program):\(String(address, radix: 16)):\(digits):\(weight):\(start)"
    }

    package func hasPlace(of other: Counter) -> Bool { program == other.program && address == other.address }
}

extension Counter {
    /// Reads a ``text``.
    package init?(_ text: String) {
        let fields: [Substring] = text.split(separator: ":")
        guard fields.count == 5, let address = Int(fields[1], radix: 16), (Page.size..<1 << 47).contains(address),
            let weight = Int(fields[3]), (1...Self.weightLimit).contains(weight), let start = Int(fields[4]), start >= 0
        else { return nil }
        let code: [UInt8] = stride(from: 0, to: fields[2].count, by: 2).compactMap {
            UInt8(fields[2].dropFirst($0).prefix(2), radix: 16)
        }
        guard 2 * code.count == fields[2].count, CounterStub(code, at: address)?.code == code else { return nil }
        self.init(program: String(fields[0]), address: address, code: code, weight: weight, start: start)
    }
}

extension Counter: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.text(program)
        writer.integer(address)
        writer.bytes(Bytes(code))
        for number in [weight, start] { writer.integer(number) }
        writer.flag(isInFile)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(
            program: reader.text(), address: reader.integer(), code: reader.data(), weight: reader.integer(),
            start: reader.integer(), isInFile: reader.flag())
    }
}
