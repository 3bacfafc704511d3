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
    /// A value in EDN for a report, shortened to about `limit` bytes and safe to print on a terminal.
    func text(_ value: Value, limit: Int = 200) -> String {
        var text: [UInt8] = []
        write(value, to: &text, limit: limit)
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
    func write(_ value: Value, to text: inout [UInt8], limit: Int = .max) {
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
        case .string: quote(spelling(value), to: &text)
        case .list, .set, .map:
            text += (value.kind == .list ? "[" : value.kind == .set ? "#{" : "{").utf8
            for (offset, word) in contents(value).enumerated() {
                if text.count > limit { return }
                if offset > 0 { text += (value.kind == .map && offset % 2 == 0 ? ", " : " ").utf8 }
                write(word, to: &text, limit: limit)
            }
            text.append(UInt8(ascii: value.kind == .list ? "]" : "}"))
        }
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
