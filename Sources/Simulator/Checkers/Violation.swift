public import MeshCore

/// A named safety or liveness property of a protocol, which a checker checks.
public struct Property: Hashable, Sendable, CustomStringConvertible {
    /// The name in scenarios, such as `raft-election-safety`.
    public let name: StaticString
    public let sentence: StaticString

    public init(_ name: StaticString, _ sentence: StaticString) {
        self.name = name
        self.sentence = sentence
    }

    public var description: String { name.description }

    public var key: Bytes { Bytes(stringLiteral: name) }

    /// The name identifies a property.
    public static func == (left: Property, right: Property) -> Bool { left.name.equals(right.name) }

    /// Hashes the name.
    public func hash(into hasher: inout Hasher) { hasher.combine(key) }
}

/// An event cited as evidence of a violation.
public struct Evidence: Equatable, Sendable {
    /// The number of the event; 0 for something outside the machines, such as a crash.
    public var event: UInt64
    public var time: Instant
    public var node: NodeID
    public var text: String

    public init(event: UInt64, time: Instant, node: NodeID, _ text: String) {
        self.event = event
        self.time = time
        self.node = node
        self.text = text
    }
}

/// A violation of a property, with the events that caused it.
public struct Violation: Equatable, Sendable {
    public var property: Property
    /// The violation in one sentence.
    public var text: String
    /// The events that led to the violation, earliest first; the last is where it was detected.
    public var evidence: [Evidence]
    package var site: Site

    /// The check that found a violation, which shrinking preserves along with the property.
    package struct Site: Equatable, Sendable {
        var file: Bytes
        var line: UInt
        /// Distinguishes the checks that one line of source reports, such as the assertions of a machine.
        package var label: Bytes = ""
        /// The kind of anomaly in a history, such as `G1a`; unlike those of a label, its digits count.
        package var anomaly: Bytes = ""
    }

    /// Creates a violation.
    ///
    /// The shrinker treats the violations of a property that come from the same `file` and `line` as one failure. A
    /// function that reports for several checks should pass on the location of its caller.
    public init(
        _ property: Property, _ text: String, evidence: [Evidence], file: StaticString = #fileID, line: UInt = #line
    ) {
        self.property = property
        self.text = text.withPaddingCounted
        self.evidence = evidence.map {
            Evidence(event: $0.event, time: $0.time, node: $0.node, $0.text.withPaddingCounted)
        }
        self.site = Site(file: Bytes(stringLiteral: file), line: line)
    }

    /// Returns the violation with a label for its site.
    package func labeled(_ label: Bytes) -> Violation {
        var violation = self
        violation.site.label = label
        return violation
    }

    /// Compares the property, the text and the evidence.
    public static func == (left: Violation, right: Violation) -> Bool {
        left.property == right.property && left.text == right.text && left.evidence == right.evidence
    }
}

extension String {
    /// Replaces the dots that pad a long value by their number, so that values of different lengths look different.
    fileprivate var withPaddingCounted: String {
        var bytes: [UInt8] = []
        var dots: Int = 0
        func endDots() {
            bytes += dots < 32 ? [UInt8](repeating: UInt8(ascii: "."), count: dots) : Array("<\(dots) dots>".utf8)
            dots = 0
        }
        for byte in utf8 {
            if byte == UInt8(ascii: ".") {
                dots += 1
            } else {
                if dots > 0 { endDots() }
                bytes.append(byte)
            }
        }
        endDots()
        return String(decoding: bytes, as: UTF8.self)
    }
}

extension [Violation] {
    /// Adds a violation unless the property already has one, because later ones are usually consequences.
    package mutating func addFirst(
        _ property: Property, _ text: String, _ evidence: [Evidence], file: StaticString = #fileID, line: UInt = #line
    ) {
        guard !contains(where: { $0.property == property }) else { return }
        append(Violation(property, text, evidence: evidence, file: file, line: line))
    }
}

/// The result of checking a property in one run.
public enum CheckResult: Equatable, Sendable {
    case holds
    case broken(Violation)
    /// The run cannot decide the property, for this reason; this never counts as a pass.
    case unknown(String)
}

/// The event, time and node at which a checker observes something.
public struct EventContext: Sendable {
    /// The number of the event.
    public var event: UInt64
    public var time: Instant
    public var node: NodeID

    @inlinable
    public init(event: UInt64, time: Instant, node: NodeID) {
        self.event = event
        self.time = time
        self.node = node
    }

    /// Returns evidence with this event, time and node.
    public func evidence(_ text: String) -> Evidence {
        Evidence(event: event, time: time, node: node, text)
    }
}
