import MeshCore

extension ExternalMessage {
    /// The message with one value changed slightly; `nil` if it has none that can change.
    ///
    /// An integer changes by one, another number in its last digit, and a string in one letter or digit. A Boolean is
    /// negated. The names of members, and the message's `type`, stay the same.
    func mutated(by bits: UInt64) -> ExternalMessage? {
        guard let json = CanonicalForm.parse(text.storage) else { return nil }
        let variants = Self.variants(of: json, bits, isMessage: true)
        guard !variants.isEmpty else { return nil }
        var message = self
        let variant = variants[Random.index(in: variants.count, from: Random.further(bits, 0))]
        message.text = Bytes(json.replacing(at: variant.path[...], with: variant.value).encoded(.minimal))
        return message
    }

    /// Returns a replacement for each value that can change, with the indices that lead to the value.
    private static func variants(
        of json: JSON, _ bits: UInt64, isMessage: Bool = false
    ) -> [(path: [Int], value: JSON)] {
        func variants(of child: JSON, at index: Int) -> [(path: [Int], value: JSON)] {
            Self.variants(of: child, bits).map { ([index] + $0.path, $0.value) }
        }
        switch json {
        case .null: return []
        case .flag(let flag): return [([], .flag(!flag))]
        case .number(let number): return [([], .digits(changed(number: "\(number)", bits)))]
        case .digits(let literal): return [([], .digits(changed(number: literal, bits)))]
        case .text(let string): return changed(string: string, bits).map { [([], .text($0))] } ?? []
        case .list(let values): return values.indices.flatMap { variants(of: values[$0], at: $0) }
        case .object(let members):
            let indices = members.indices.filter { !isMessage || members[$0].0 != "type" }
            return indices.flatMap { variants(of: members[$0].1, at: $0) }
        }
    }

    private static func changed(number literal: String, _ bits: UInt64) -> String {
        if let number = Int64(literal), number.magnitude < Int64.max {
            return "\(bits & 1 == 0 || number == 0 ? number + 1 : number - 1)"
        }
        var bytes = Array(literal.utf8)
        let end = bytes.firstIndex { $0 | 32 == UInt8(ascii: "e") } ?? bytes.count
        // The only digit of 1e-7 must not become 0.
        if end < bytes.count, !bytes.contains(UInt8(ascii: ".")) {
            bytes.insert(contentsOf: ".1".utf8, at: end)
        } else {
            bytes[end - 1] ^= 1
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Exchanges a letter or digit with its neighbour, so that hexadecimal and Base64 strings keep their alphabet.
    private static func changed(string: String, _ bits: UInt64) -> String? {
        var bytes = Array(string.utf8)
        let indices = bytes.indices.filter { (48...57).contains(bytes[$0]) || (97...122).contains(bytes[$0] | 32) }
        guard !indices.isEmpty else { return nil }
        let index = indices[Random.index(in: indices.count, from: Random.further(bits, 1))]
        bytes[index] = bytes[index] <= 57 ? bytes[index] ^ 1 : ((bytes[index] - 1) ^ 1) + 1
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension JSON {
    fileprivate func replacing(at path: ArraySlice<Int>, with value: JSON) -> JSON {
        guard let index = path.first else { return value }
        switch self {
        case .list(var values):
            values[index] = values[index].replacing(at: path.dropFirst(), with: value)
            return .list(values)
        case .object(var members):
            members[index].1 = members[index].1.replacing(at: path.dropFirst(), with: value)
            return .object(members)
        case .null, .flag, .number, .digits, .text: return self
        }
    }
}
