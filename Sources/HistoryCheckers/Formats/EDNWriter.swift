import MeshCore

extension History {
    /// The history in Jepsen's EDN format, as UTF-8 with one event per line.
    public func edn() -> [UInt8] {
        let all = records + faults
        var order = [Int](repeating: -1, count: eventCount)
        for (index, record) in all.enumerated() {
            order[record.invoked] = index
            if let completion = record.completion { order[Int(completion.position)] = index }
        }
        var text: [UInt8] = []
        for (position, index) in order.enumerated() where index >= 0 {
            let record = all[index]
            var event = record.invocation
            var type = index < records.count ? "invoke" : "info"
            if let completion = record.completion, Int(completion.position) == position {
                event = completion
                type = record.outcome == .ok ? "ok" : record.outcome == .fail ? "fail" : "info"
            }
            text += "{:index \(position), \(event.time < 0 ? "" : ":time \(event.time), "):type :\(type)".utf8
            for (name, value) in [(", :process ", record.process), (", :f ", record.function)] where value != .null {
                text += name.utf8
                values.write(value, to: &text)
            }
            text += ", :value ".utf8
            values.write(event.value, to: &text)
            if let fields = values.entries(event.fields) {
                for (offset, word) in fields.enumerated() {
                    text += (offset % 2 == 0 ? ", " : " ").utf8
                    values.write(word, to: &text)
                }
            }
            text += "}\n".utf8
        }
        return text
    }
}

extension ValueStore {
    /// How many elements of a long list a report shows on each side of the one that matters.
    private static var margin: Int { 3 }

    /// A value in EDN for a report, shortened to about `limit` bytes and safe to print on a terminal.
    ///
    /// - Parameter focus: The index around which a long list is shown. By default that is its end, where two versions
    ///   of a growing list differ.
    func text(_ value: Value, limit: Int = 200, focus: Int = .max) -> String {
        var text: [UInt8] = []
        write(value, to: &text, limit: limit)
        if text.count > limit {
            text = []
            write(value, to: &text, limit: limit, focus: focus)
        }
        guard text.count > limit else { return Bytes(text).description }
        var end = limit
        while end > 0, text[end] & 0xc0 == 0x80 { end -= 1 }
        return Bytes(text, in: 0..<end).description + "..."
    }

    /// A value as `text` gives it, but a keyword without its colon.
    func label(_ value: Value) -> String {
        value.kind == .keyword ? Bytes(Array(spelling(value).prefix(200))).description : text(value)
    }

    /// Appends a value in EDN, and may stop once `text` is longer than `limit`.
    ///
    /// - Parameter focus: If given, long lists keep only their ends and the elements around this index.
    func write(_ value: Value, to text: inout [UInt8], limit: Int = .max, focus: Int? = nil) {
        switch value.kind {
        case .null: text += "nil".utf8
        case .bool: text += (value.index == 1 ? "true" : "false").utf8
        case .integer: text += String(value.bits >> 1).utf8
        case .number, .symbol: text += spelling(value)
        case .keyword:
            let name = spelling(value)
            guard !name.isEmpty, name.allSatisfy({ !ValueReader.endsWord($0) }) else { return quote(name, to: &text) }
            text.append(UInt8(ascii: ":"))
            text += name
        case .string:
            let bytes = spelling(value)
            guard focus != nil, bytes.count > limit else { return quote(bytes, to: &text) }
            quote(Array("...".utf8)[...] + bytes.suffix(limit / 2).drop { $0 & 0xc0 == 0x80 }, to: &text)
        case .list, .set, .map:
            text += (value.kind == .list ? "[" : value.kind == .set ? "#{" : "{").utf8
            let gaps = focus.map { self.gaps(in: value, around: $0) } ?? []
            for (offset, word) in contents(value).enumerated() {
                if text.count > limit { return }
                if let gap = gaps.first(where: { $0.contains(offset) }) {
                    if offset == gap.lowerBound { text += " ...".utf8 }
                    continue
                }
                if offset > 0 { text += (value.kind == .map && offset % 2 == 0 ? ", " : " ").utf8 }
                write(word, to: &text, limit: limit, focus: focus)
            }
            text.append(UInt8(ascii: value.kind == .list ? "]" : "}"))
        }
    }

    /// The elements that a shortened list leaves out; a list of lists, such as a transaction, keeps all.
    private func gaps(in value: Value, around focus: Int) -> [Range<Int>] {
        guard let list = elements(value), list.count > 4 * Self.margin, list[0].kind != .list else { return [] }
        let last = list.count - 1
        let middle = min(focus, last - Self.margin)
        return [1..<max(middle - Self.margin, 1), min(middle + Self.margin + 1, last)..<last]
    }

    private func quote(_ bytes: ArraySlice<UInt8>, to text: inout [UInt8]) {
        text.append(0x22)
        for byte in bytes {
            switch byte {
            case 0x22, 0x5c: text += [0x5c, byte]
            case 0x0a: text += "\\n".utf8
            case 0..<0x20: text += "\\u00\(byte >> 4)\(String(byte & 15, radix: 16))".utf8
            case _: text.append(byte)
            }
        }
        text.append(0x22)
    }
}
