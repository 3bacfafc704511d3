package import MeshCore

extension Random.Purpose {
    /// Selects the value of a setting within its range.
    package static var setting: Random.Purpose { Random.Purpose(0x20f0) }
}

/// Replaces ranges in settings with values sampled from a seed.
///
/// Each sample is keyed by the setting's name, or by the statement's text and its ordinal among identical statements.
/// Adding, removing or editing one statement therefore does not change the samples of the others.
struct SettingSampler {
    private let random: Random

    /// How many times each key has been used.
    private var occurrences = SortedMap<UInt64, UInt64>()

    /// The digest of the name or text that keys the current samples.
    private var key: UInt64 = 0

    /// The zero-based ordinal of the current key among identical keys.
    private var occurrence: UInt64 = 0

    /// The number of samples taken under the current key.
    private var sampleCount: UInt64 = 0

    init(seed: UInt64) {
        self.random = Random(seed: seed)
    }

    /// Starts sampling the settings of a statement, keyed by a keyword or by the statement's text.
    mutating func begin(_ name: Bytes) {
        var digest = Digest()
        digest.mix(name)
        key = digest.value
        occurrence = occurrences[key] ?? 0
        occurrences[key] = occurrence + 1
        sampleCount = 0
    }

    /// Samples a round value from a range, using at least 1,000 steps if the range is wide enough.
    ///
    /// A fixed setting also consumes a sample, so that later settings in the statement keep their values.
    mutating func sample<Value>(_ setting: Scenario.Setting<Value>) -> Scenario.Setting<Value> {
        sampleCount += 1
        guard case .drawn(let low, let high) = setting else { return setting }
        let width = UInt64(bitPattern: high.smallestUnits &- low.smallestUnits)
        let step = granularity(low.smallestUnits, width: width)
        let bits = random.bits(.setting, key, occurrence, sampleCount)
        let steps = Random.number(below: width / step + 1, from: bits)
        return .fixed(Value(smallestUnits: low.smallestUnits &+ Int64(bitPattern: steps &* step)))
    }

    /// Samples an optional setting; an absent one still consumes a sample.
    mutating func sample<Value>(_ setting: Scenario.Setting<Value>?) -> Scenario.Setting<Value>? {
        guard let setting else {
            sampleCount += 1
            return nil
        }
        return .some(sample(setting))
    }

    /// The largest power of ten (or of two, for multiples of 1 KiB) that divides the width into at least 1,000 steps.
    private func granularity(_ low: Int64, width: UInt64) -> UInt64 {
        let isBinary = low != 0 && low % 1_024 == 0 && width % 1_024 == 0
        let base: UInt64 = isBinary ? 2 : 10
        var step: UInt64 = 1
        while width / step / base >= 1_000 { step *= base }
        return step
    }
}
