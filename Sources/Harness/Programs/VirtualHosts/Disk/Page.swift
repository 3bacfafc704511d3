import CTracer

/// The unit in which Linux caches files, and in which ext4 allocates blocks.
enum Page {
    static let size: Int = 4_096
    static let zeros: [UInt8] = [UInt8](zeros: size)

    /// The pages that a range of bytes touches.
    static func numbers(of range: Range<Int>) -> Range<Int> {
        range.isEmpty ? 0..<0 : range.lowerBound / size..<(range.upperBound - 1) / size + 1
    }

    /// The same as `==`, which compares one byte at a time.
    static func areEqual(_ first: [UInt8], _ second: [UInt8]) -> Bool {
        guard first.count == second.count else { return false }
        return first.withWord { left in second.withWord { mesh_compare_memory(left, $0, first.count) } } == 0
    }
}
