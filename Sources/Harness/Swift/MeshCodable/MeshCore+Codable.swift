public import MeshCore

// The types of MeshCore are Codable here, because Embedded Swift has no Codable.

extension NodeID: Codable {
    /// Decodes the number.
    public init(from decoder: any Decoder) throws { self.init(try UInt64(from: decoder)) }
    /// Encodes the number.
    public func encode(to encoder: any Encoder) throws { try rawValue.encode(to: encoder) }
}

extension Instant: Codable {
    /// Decodes nanoseconds.
    public init(from decoder: any Decoder) throws { self.init(nanoseconds: try Int64(from: decoder)) }
    /// Encodes nanoseconds.
    public func encode(to encoder: any Encoder) throws { try nanoseconds.encode(to: encoder) }
}

extension Interval: Codable {
    /// Decodes nanoseconds.
    public init(from decoder: any Decoder) throws { self.init(nanoseconds: try Int64(from: decoder)) }
    /// Encodes nanoseconds.
    public func encode(to encoder: any Encoder) throws { try nanoseconds.encode(to: encoder) }
}

extension Bytes: Codable {
    /// Decodes an array of bytes.
    public init(from decoder: any Decoder) throws {
        self = try (decoder as? ValueDecoder)?.decode(Bytes.self) ?? Bytes([UInt8](from: decoder))
    }

    /// Encodes an array of bytes.
    public func encode(to encoder: any Encoder) throws {
        guard encoder is ValueEncoder else { return try storage.encode(to: encoder) }
        var container = encoder.singleValueContainer()
        try container.encode(self)
    }
}

extension SortedMap: Codable where Key: Codable, Value: Codable {
    /// Decodes alternating keys and values.
    public init(from decoder: any Decoder) throws {
        var container = try decoder.unkeyedContainer()
        var entries: [(key: Key, value: Value)] = []
        while !container.isAtEnd { entries.append((try container.decode(Key.self), try container.decode(Value.self))) }
        self.init()
        // In any other order, the insertions would take quadratic time.
        for entry in entries.sorted(by: { $0.key < $1.key }) { self[entry.key] = .some(entry.value) }
    }

    /// Encodes alternating keys and values.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.unkeyedContainer()
        for (key, value) in zip(keys, values) {
            try container.encode(key)
            try container.encode(value)
        }
    }
}

extension SortedSet: Codable where Element: Codable {
    /// Decodes the elements, in any order.
    public init(from decoder: any Decoder) throws { self.init(try [Element](from: decoder)) }
    /// Encodes the elements in ascending order.
    public func encode(to encoder: any Encoder) throws { try Array(self).encode(to: encoder) }
}

extension KeyValueStore.Request: Codable {
    /// Decodes the bytes of the wire format.
    public init(from decoder: any Decoder) throws { self = try decodeWireFormat(from: decoder) }
    /// Encodes the bytes of the wire format.
    public func encode(to encoder: any Encoder) throws { try encodeWireFormat(of: self, to: encoder) }
}

extension KeyValueStore.Result: Codable {
    /// Decodes the bytes of the wire format.
    public init(from decoder: any Decoder) throws { self = try decodeWireFormat(from: decoder) }
    /// Encodes the bytes of the wire format.
    public func encode(to encoder: any Encoder) throws { try encodeWireFormat(of: self, to: encoder) }
}

extension KeyValueStore.Reply: Codable {
    /// Decodes the request's ID and the result.
    public init(from decoder: any Decoder) throws {
        var container = try decoder.unkeyedContainer()
        self.init(to: try container.decode(UInt64.self), try container.decode(KeyValueStore.Result?.self))
    }

    /// Encodes the request's ID and the result.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.unkeyedContainer()
        try container.encode(request)
        try container.encode(result)
    }
}

private func decodeWireFormat<Value: WireCodable>(from decoder: any Decoder) throws -> Value {
    var reader = WireReader(try Bytes(from: decoder))
    let value = try Value(from: &reader)
    try reader.finish()
    return value
}

private func encodeWireFormat(of value: some WireCodable, to encoder: any Encoder) throws {
    var writer = WireWriter()
    value.encode(into: &writer)
    try Bytes(writer.bytes).encode(to: encoder)
}
