public import MeshCore
import Synchronization

/// A node's disk: a list of records that survives crashes.
///
/// ```swift
/// node.disk.append(.granted(lease))
/// try await node.disk.sync()          // now it is durable
/// ```
///
/// Writing starts immediately. A crash before ``sync()`` returns may lose the most recent records.
public final class ProgramDisk<Running: NodeProgram>: Sendable {
    private let stored: Mutex<[Running.Record]>
    private let backend: any ProgramBackend<Running>

    init(_ records: [Running.Record], _ backend: any ProgramBackend<Running>) {
        stored = Mutex(records)
        self.backend = backend
    }

    /// The records recovered at startup, followed by those appended since.
    public var records: [Running.Record] { stored.withLock { $0 } }

    /// Appends a record and starts writing it.
    public func append(_ record: Running.Record) {
        stored.withLock { $0.append(record) }
        backend.persist(.append(record))
    }

    /// Atomically replaces all records.
    public func replace(with records: [Running.Record]) {
        stored.withLock { $0 = records }
        backend.persist(.replace(records))
    }

    /// Returns when everything appended so far is durable.
    public func sync() async throws { try await backend.sync() }
}

/// The durable state of a program: a list of records.
public struct Records<Element: Traceable & WireCodable>: StableState {
    public private(set) var elements: [Element] = []

    public init() {}

    /// An atomic write to the disk.
    public enum Change: Traceable, WireCodable {
        case append(Element)
        case replace([Element])

        public var description: String {
            switch self {
            case .append(let element): "\(element)"
            case .replace(let elements): "\(elements.count) records"
            }
        }

        public func digest(into digest: inout Digest) {
            switch self {
            case .append(let element): element.digest(into: &digest)
            case .replace(let elements):
                digest.mix(UInt64(elements.count))
                for element in elements { element.digest(into: &digest) }
            }
        }

        public func encode(into writer: inout WireWriter) {
            switch self {
            case .append(let element):
                writer.byte(0)
                element.encode(into: &writer)
            case .replace(let elements):
                writer.byte(1)
                writer.number(UInt64(elements.count))
                for element in elements { element.encode(into: &writer) }
            }
        }

        public init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .append(try Element(from: &reader))
            case 1: self = .replace(try reader.list(limit: 1 << 20))
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }

    public var records: [Change] { elements.map { .append($0) } }

    public mutating func apply(_ change: consuming Change) {
        switch change {
        case .append(let element): elements.append(element)
        case .replace(let elements): self.elements = elements
        }
    }
}
