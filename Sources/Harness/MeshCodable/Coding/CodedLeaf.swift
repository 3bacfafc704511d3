import MeshCore

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// A type that the coders convert directly, without its `Codable` conformance.
protocol CodedLeaf {
    var leaf: CodedTree { get }
    /// Returns `nil` if the tree has another type, or its value does not fit.
    init?(leaf: CodedTree)
}

extension CodedLeaf where Self: FixedWidthInteger {
    var leaf: CodedTree { Self.isSigned ? .signed(Int64(self)) : .unsigned(UInt64(self)) }

    init?(leaf: CodedTree) {
        switch leaf {
        case .signed(let number): self.init(exactly: number)
        case .unsigned(let number): self.init(exactly: number)
        case _: return nil
        }
    }
}

extension Int: CodedLeaf {}
extension Int8: CodedLeaf {}
extension Int16: CodedLeaf {}
extension Int32: CodedLeaf {}
extension Int64: CodedLeaf {}
extension UInt: CodedLeaf {}
extension UInt8: CodedLeaf {}
extension UInt16: CodedLeaf {}
extension UInt32: CodedLeaf {}
extension UInt64: CodedLeaf {}

extension CodedLeaf where Self: BinaryFloatingPoint {
    /// The number; every NaN is the same one, because processors differ in those that they produce.
    var leaf: CodedTree { .real(isNaN ? .nan : Double(self)) }

    init?(leaf: CodedTree) {
        guard case .real(let number) = leaf else { return nil }
        self.init(number)
    }
}

extension Double: CodedLeaf {}
extension Float: CodedLeaf {}

extension Bool: CodedLeaf {
    var leaf: CodedTree { .flag(self) }

    init?(leaf: CodedTree) {
        guard case .flag(let flag) = leaf else { return nil }
        self = flag
    }
}

extension Bytes: CodedLeaf {
    var leaf: CodedTree { .bytes(self) }

    init?(leaf: CodedTree) {
        guard case .bytes(let bytes) = leaf else { return nil }
        self = bytes
    }
}

extension String: CodedLeaf {
    var leaf: CodedTree { .bytes(Bytes(self)) }

    init?(leaf: CodedTree) {
        guard case .bytes(let bytes) = leaf else { return nil }
        self.init(validating: bytes.slice, as: UTF8.self)
    }
}

extension Data: CodedLeaf {
    var leaf: CodedTree { .bytes(Bytes(self)) }

    init?(leaf: CodedTree) {
        guard case .bytes(let bytes) = leaf else { return nil }
        self.init(bytes)
    }
}

/// A collection whose order differs between processes.
protocol UnorderedCollection {
    /// The number of values that it encodes for each element.
    static var entryWidth: Int { get }
}

extension Set: UnorderedCollection {
    static var entryWidth: Int { 1 }
}

extension Dictionary: UnorderedCollection {
    static var entryWidth: Int { 2 }
}
