package import MeshCore

/// A node's answer to the question which of some holdings it has.
package struct Confirmation: Equatable, Sendable {
    /// A number that changes whenever the node starts, which is when it may have lost its disk.
    package var run: UInt64
    /// The number of problems in this run, any of which may have damaged what the node confirmed before.
    package var problemCount: UInt64
    /// Whether its copies are about to vanish, because it is leaving or has no disk.
    package var isTransient: Bool
    /// Whether it is still fetching what it lacks.
    package var isRefilling: Bool
    /// One for each holding of the question.
    package var flags: [Bool]

    package init(
        run: UInt64, problemCount: UInt64 = 0, isTransient: Bool = false, isRefilling: Bool = false, flags: [Bool]
    ) {
        (self.run, self.problemCount) = (run, problemCount)
        (self.isTransient, self.isRefilling, self.flags) = (isTransient, isRefilling, flags)
    }

    /// Joins the answers to the parts of a question; `nil` unless they are valid and of one run.
    init?(items: [Bytes]?) {
        guard let items, let first = items.first.flatMap({ try? Confirmation($0) }) else { return nil }
        self = first
        for item in items.dropFirst() {
            guard let next = try? Confirmation(item), next.run == run else { return nil }
            (isTransient, isRefilling) = (next.isTransient, next.isRefilling)
            flags += next.flags
        }
    }

    private init(_ item: Bytes) throws(WireError) {
        var reader = WireReader(item)
        run = try reader.number()
        isTransient = try reader.flag()
        isRefilling = try reader.flag()
        flags = []
        for _ in 0..<(try reader.count(limit: reader.remaining)) { flags.append(try reader.flag()) }
        problemCount = reader.remaining > 0 ? try reader.number() : 0
    }

    package var item: Bytes {
        var writer = WireWriter()
        writer.number(run)
        writer.flag(isTransient)
        writer.flag(isRefilling)
        writer.number(flags.count)
        for flag in flags { writer.flag(flag) }
        writer.number(problemCount)
        return Bytes(writer.take())
    }
}
