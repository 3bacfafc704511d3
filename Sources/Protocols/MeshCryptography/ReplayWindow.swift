/// A sliding anti-replay window, which accepts each sequence number once and rejects those that are too old.
///
/// Source: RFC 6479. The window covers 1,024 numbers, so a datagram may be overtaken by that many.
package struct ReplayWindow: Sendable {
    package static let size: UInt64 = 1_024
    /// The highest accepted number; the first datagram has number 1.
    package private(set) var highest: UInt64 = 0
    /// A ring of one bit for each number, with one spare word.
    private var words = [UInt64](repeating: 0, count: Self.wordCount)

    package init() {}

    private static let wordCount = Int(size / 64) + 1

    /// Whether a number is new and not older than the window.
    package func isFresh(_ number: UInt64) -> Bool {
        guard number > 0, number <= highest else { return number > 0 }
        return highest - number < Self.size && words[wordIndex(number)] & bit(number) == 0
    }

    package mutating func accept(_ number: UInt64) {
        if number > highest {
            // The words between the two contain outdated numbers.
            let steps = min(number / 64 - highest / 64, UInt64(Self.wordCount))
            for step in 0..<steps { words[wordIndex(number - step * 64)] = 0 }
            highest = number
        }
        words[wordIndex(number)] |= bit(number)
    }

    private func wordIndex(_ number: UInt64) -> Int { Int(number / 64 % UInt64(Self.wordCount)) }

    private func bit(_ number: UInt64) -> UInt64 { 1 << (number % 64) }
}
