extension FieldListable {
    /// The tag at the start of the list; 0 without one.
    @inlinable
    var tag: UInt8 {
        var first = TagSink()
        list(into: &first)
        return first.value ?? 0
    }
}

extension NetworkMessage where Self: FieldListable {
    /// The leading tag of the field list if ``NetworkMessage/kinds`` names it; otherwise the first kind.
    @inlinable
    public var kind: MessageKind { MessageKind(Int(tag) < Self.kinds.count ? tag : 0) }

    /// The name of the kind and the fields, such as `vote n2 1`, up to 100 bytes of them.
    public var description: String { FieldFormatter.description(of: self) }
}

extension Traceable where Self: FieldListable {
    // Disfavoured: integers conform to both protocols too, and already have a description from the standard library.
    /// The name of the case, if ``Traceable/kinds`` has one, and the fields, up to 100 bytes of them.
    @_disfavoredOverload
    public var description: String { FieldFormatter.description(of: self) }
}

extension Traceable where Self: FieldListable & RawRepresentable, RawValue == String {
    /// The raw value.
    public var description: String { rawValue }
}

/// A sink that captures the leading tag of a field list.
@usableFromInline
struct TagSink: FieldSink {
    @usableFromInline var value: UInt8?

    @usableFromInline init() {}

    @inlinable mutating func byte(_ value: UInt8) { if self.value == nil { self.value = value } }
    // A list that begins with anything else has no tag.
    @inlinable mutating func number(_ value: UInt64) { byte(0) }

    @inlinable mutating func signed(_ value: Int64) { byte(0) }

    @inlinable mutating func bytes(_ value: Bytes) { byte(0) }

    @inlinable mutating func field<Value: FieldListable>(_ value: Value) {
        if self.value == nil { value.list(into: &self) }
    }
    @inlinable mutating func implied<Value: FieldListable>(_ value: Value) {}
}

/// A sink that formats a field list as human-readable text.
struct FieldFormatter: FieldSink {
    /// The maximum length of the formatted fields, in bytes.
    static var limit: Int { 100 }

    private var text = ""
    /// Whether the first byte is a tag, which has a name.
    private var skipsByte: Bool
    /// Whether the list has a tag if it starts with the byte 0.
    private var mayBeTagged: Bool = false
    private var isFull = false

    private init(isTagged: Bool) { skipsByte = isTagged }

    /// Formats a value that is a field of another value.
    static func text<Value: FieldListable>(of value: Value) -> String {
        if let text = value.fieldText { return text }
        var fields = FieldFormatter(isTagged: false)
        value.list(into: &fields)
        return fields.text
    }

    /// Formats the name of the case, followed by the fields.
    static func description<Value: Traceable & FieldListable>(of value: Value) -> String {
        let kinds = Value.kinds
        var fields = FieldFormatter(isTagged: kinds.count > 1)
        // A single name belongs to an enumeration or to a structure, unless it is the default name of messages.
        fields.mayBeTagged = kinds.count == 1 && kinds[0].description != "message"
        value.list(into: &fields)
        guard !kinds.isEmpty else { return fields.text }
        let tag = Int(value.tag)
        return "\(kinds[tag < kinds.count ? tag : 0])\(fields.text.isEmpty ? "" : " ")\(fields.text)"
    }

    private mutating func add(_ field: String) {
        mayBeTagged = false
        guard !isFull else { return }
        let space = text.isEmpty ? "" : " "
        var room = max(Self.limit - text.utf8.count - space.utf8.count, 0)
        isFull = field.utf8.count > room
        guard isFull else { return text += space + field }
        let bytes = Array(field.utf8)
        // Do not split a UTF-8 sequence.
        while room > 0, bytes[room] & 0xc0 == 0x80 { room -= 1 }
        text += room > 0 ? space + String(decoding: bytes[..<room], as: UTF8.self) + "..." : " ..."
    }

    mutating func byte(_ value: UInt8) {
        guard skipsByte || (mayBeTagged && value == 0) else { return number(UInt64(value)) }
        (skipsByte, mayBeTagged) = (false, false)
    }
    mutating func number(_ value: UInt64) { add("\(value)") }

    mutating func signed(_ value: Int64) { add("\(value)") }

    mutating func bytes(_ value: Bytes) { add(value.count > Self.limit ? "(\(value.count) bytes)" : value.description) }

    mutating func field<Value: FieldListable>(_ value: Value) {
        mayBeTagged = false
        if let text = value.fieldText { add(text) } else { value.list(into: &self) }
    }
}
