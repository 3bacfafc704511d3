extension [UInt8] {
    /// Whether all the bytes match a pattern in which `nil` stands for any number of bytes.
    func matches(pattern: [UInt8?]) -> Bool {
        // Whether the pattern so far matches the prefix of each length.
        var matched = [true] + [Bool](repeating: false, count: count)
        for element in pattern {
            guard let shortest = matched.firstIndex(of: true) else { return false }
            matched = matched.indices.map { length in
                element == nil ? length >= shortest : length > 0 && matched[length - 1] && self[length - 1] == element
            }
        }
        return matched[count]
    }
}
