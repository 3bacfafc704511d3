/// An enumeration with a case for each component: messages, timers, commands or outputs.
///
/// Its bytes, its digest and its text follow from the components' own.
protocol ComponentValue {
    /// Performs work on the value of the case, if it belongs to this component.
    ///
    /// - Returns: Whether it does.
    func open<Part: Component, Work: ComponentWork>(
        as part: Part.Type, _ work: Work.Type, on subject: inout Work.Subject
    ) -> Bool
}

extension ComponentValue {
    /// The name of the component and the value as a short line.
    var text: String {
        var text = ""
        open(TextWork.self, on: &text)
        return text
    }
}

/// A value that can be decoded.
protocol ReadableComponentValue: ComponentValue {
    static func read<Part: Component>(_ part: Part.Type, from reader: inout WireReader) throws(WireError) -> Self
}

extension ReadableComponentValue {
    /// Reads the value of the component with a number.
    static func read(_ number: UInt8, from reader: inout WireReader) throws(WireError) -> Self {
        // A visitor copies the value, and most of what real nodes get is Raft's.
        if number == Raft.Node.number { return try read(Raft.Node.self, from: &reader) }
        var reading = ComponentReading<Self>(number: number, reader: reader)
        try MeshNode.visitComponents(&reading)
        reader = reading.reader
        guard let value = reading.value else { throw .unknownTag(UInt64(number)) }
        return value
    }
}

private struct ComponentReading<Value: ReadableComponentValue>: ComponentVisitor {
    let number: UInt8
    var reader: WireReader
    var value: Value?

    mutating func visit<Part: Component>(_ part: Part.Type) throws(WireError) {
        if Part.number == number { value = try Value.read(part, from: &reader) }
    }
}
