package import MeshCore

/// A point at which a thread loses the processor for a while.
package struct Preemption: Hashable, Sendable {
    /// The name of the executable, as ``programName(_:)`` writes it.
    package var program: String
    /// Which of the processes with that name, and which of its threads, from 1; without a thread, any will do.
    package var process: Int = 1
    package var thread: Int?
    /// How many calls the thread must have made.
    package var calls: Int = 0
    /// Which of its process's sends to a socket it must have made; unlike its calls, that number outlasts a schedule.
    package var sends: Int = 0
    /// The instruction that it must then reach, and how often; without one, it is late after that call.
    package var address: Int?
    package var hits: Int = 1
    /// How many more instructions it then executes.
    package var steps: Int = 0
    /// In nanoseconds.
    package var delay: Int

    package init(program: String, delay: Int) { (self.program, self.delay) = (program, delay) }

    /// The number of debug registers of x86-64.
    package static let addressLimit: Int = 4

    /// Replaces the characters of a name that a command line would have to quote.
    static func programName(_ name: String) -> String {
        String(name.map { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) ? $0 : "_" })
    }

    /// Such as `preempted for 2ms`.
    package var summary: String {
        "\(address == nil ? "late by" : "preempted for") \(Interval(nanoseconds: Int64(delay)))"
    }

    /// The value of `--preempt`.
    package var text: String {
        let fields: [String?] = [
            "program=\(program)", process == 1 ? nil : "process=\(process)", thread.map { "thread=\($0)" },
            calls == 0 ? nil : "calls=\(calls)", sends == 0 ? nil : "sends=\(sends)",
            address.map { "at=0x\(String($0, radix: 16))" },
            hits == 1 ? nil : "hits=\(hits)", steps == 0 ? nil : "steps=\(steps)",
            "for=\(delay / Time.microsecond)us",
        ]
        return fields.compactMap { $0 }.joined(separator: ",")
    }
}

extension Preemption {
    /// How to correct a ``text`` that cannot be read.
    package static let syntaxHint: String = "write one like program=NAME,thread=2,calls=3,for=5ms"

    /// Reads a ``text``.
    package init?(_ text: String) {
        var (fields, isValid): ([Substring: Substring], Bool) = ([:], true)
        for field in text.split(separator: ",") {
            guard case let parts = field.split(separator: "="), parts.count == 2,
                fields.updateValue(parts[1], forKey: parts[0]) == nil
            else { return nil }
        }
        func number(_ name: Substring, from least: Int) -> Int? {
            guard let value = fields.removeValue(forKey: name) else { return nil }
            let number: Int? = value.hasPrefix("0x") ? Int(value.dropFirst(2), radix: 16) : Int(value)
            if !(least..<1 << 47).contains(number ?? -1) { isValid = false }
            return number
        }
        guard let program = fields.removeValue(forKey: "program"), let length = fields.removeValue(forKey: "for")
        else { return nil }
        let units: [Substring: Int] = ["us": Time.microsecond, "ms": Time.millisecond, "s": Time.second]
        let unit: Int? = units[length.drop(while: \.isNumber)]
        guard let unit, let count = UInt32(length.prefix(while: \.isNumber)) else { return nil }
        self.init(program: String(program), delay: unit * Int(count))
        (process, thread) = (number("process", from: 1) ?? 1, number("thread", from: 1))
        (calls, address) = (number("calls", from: 0) ?? 0, number("at", from: 1))
        sends = number("sends", from: 1) ?? 0
        if address != nil { (hits, steps) = (number("hits", from: 1) ?? 1, number("steps", from: 0) ?? 0) }
        guard isValid, fields.isEmpty else { return nil }
    }
}

extension Preemption: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.text(program)
        for number in [delay, process, thread ?? -1, calls, address ?? -1, hits, steps, sends] {
            writer.integer(number)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(program: reader.text(), delay: reader.integer())
        (process, thread, calls) = try (reader.integer(), reader.optionalInteger(), reader.integer())
        (address, hits, steps) = try (reader.optionalInteger(), reader.integer(), reader.integer())
        sends = try reader.integer()
    }
}

extension WireReader {
    fileprivate mutating func optionalInteger() throws(WireError) -> Int? {
        let value: Int = try integer()
        return value < 0 ? nil : value
    }
}
