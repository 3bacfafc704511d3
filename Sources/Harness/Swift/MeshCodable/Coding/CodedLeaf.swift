import MeshCore

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

/// A value of a ``CodedTree`` that has no parts.
enum CodedScalar {
    case flag(Bool)
    case signed(Int64)
    case unsigned(UInt64)
    case real(Double)
    case bytes(Bytes)
}

/// A type that the coders convert directly, without its `Codable` conformance; ``codedLeafType(_:)`` lists each.
protocol CodedLeaf {
    var leaf: CodedScalar { get }
    /// Returns `nil` if the scalar has another type, or its value does not fit.
    init?(leaf: CodedScalar)

    /// Converts the value of this type at an address, which spares generic code a dynamic cast.
    static func leaf(at address: UnsafeRawPointer) -> CodedScalar
    /// Initialises memory for a value of this type; returns `false`, and does not, if the scalar does not fit.
    static func initialize(_ address: UnsafeMutableRawPointer, to leaf: CodedScalar) -> Bool
}

extension CodedLeaf {
    static func leaf(at address: UnsafeRawPointer) -> CodedScalar {
        unsafe address.assumingMemoryBound(to: Self.self).pointee.leaf
    }

    static func initialize(_ address: UnsafeMutableRawPointer, to leaf: CodedScalar) -> Bool {
        guard let value = Self(leaf: leaf) else { return false }
        unsafe address.assumingMemoryBound(to: Self.self).initialize(to: value)
        return true
    }
}

/// Returns the type if it is a leaf, by comparisons that cost a fraction of a cast to the protocol.
func codedLeafType(_ type: Any.Type) -> (any CodedLeaf.Type)? {
    if type == Int.self { return Int.self }
    if type == UInt64.self { return UInt64.self }
    if type == NodeID.self { return NodeID.self }
    if type == Bool.self { return Bool.self }
    if type == Bytes.self { return Bytes.self }
    if type == String.self { return String.self }
    if type == Int64.self { return Int64.self }
    if type == Instant.self { return Instant.self }
    if type == Interval.self { return Interval.self }
    if type == UInt8.self { return UInt8.self }
    if type == UInt16.self { return UInt16.self }
    if type == UInt32.self { return UInt32.self }
    if type == UInt.self { return UInt.self }
    if type == Int8.self { return Int8.self }
    if type == Int16.self { return Int16.self }
    if type == Int32.self { return Int32.self }
    if type == Double.self { return Double.self }
    if type == Float.self { return Float.self }
    if type == Data.self { return Data.self }
    return nil
}

extension CodedLeaf where Self: FixedWidthInteger {
    var leaf: CodedScalar { Self.isSigned ? .signed(Int64(self)) : .unsigned(UInt64(self)) }

    init?(leaf: CodedScalar) {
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
    var leaf: CodedScalar { .real(isNaN ? .nan : Double(self)) }

    init?(leaf: CodedScalar) {
        guard case .real(let number) = leaf else { return nil }
        self.init(number)
    }
}

extension Double: CodedLeaf {}
extension Float: CodedLeaf {}

extension Bool: CodedLeaf {
    var leaf: CodedScalar { .flag(self) }

    init?(leaf: CodedScalar) {
        guard case .flag(let flag) = leaf else { return nil }
        self = flag
    }
}

extension Bytes: CodedLeaf {
    var leaf: CodedScalar { .bytes(self) }

    init?(leaf: CodedScalar) {
        guard case .bytes(let bytes) = leaf else { return nil }
        // A part of the encoding would keep all of it alive.
        self.init(Array(bytes.slice))
    }
}

extension String: CodedLeaf {
    var leaf: CodedScalar { .bytes(Bytes(self)) }

    init?(leaf: CodedScalar) {
        guard case .bytes(let bytes) = leaf else { return nil }
        self.init(validating: bytes.slice, as: UTF8.self)
    }
}

extension Data: CodedLeaf {
    var leaf: CodedScalar { .bytes(Bytes(self)) }

    init?(leaf: CodedScalar) {
        guard case .bytes(let bytes) = leaf else { return nil }
        self.init(bytes)
    }
}

extension NodeID: CodedLeaf {
    var leaf: CodedScalar { rawValue.leaf }

    init?(leaf: CodedScalar) {
        guard let number = UInt64(leaf: leaf) else { return nil }
        self.init(number)
    }
}

extension Instant: CodedLeaf {
    var leaf: CodedScalar { nanoseconds.leaf }

    init?(leaf: CodedScalar) {
        guard let number = Int64(leaf: leaf) else { return nil }
        self.init(nanoseconds: number)
    }
}

extension Interval: CodedLeaf {
    var leaf: CodedScalar { nanoseconds.leaf }

    init?(leaf: CodedScalar) {
        guard let number = Int64(leaf: leaf) else { return nil }
        self.init(nanoseconds: number)
    }
}
