import Foundation
import MeshCore
import Simulator

/// A type that is encoded by its contents, because its stored fields refer to a buffer or depend on its past.
///
/// One whose first field is an empty array is encoded as the number 0 without a call, so its encoding must begin with a
/// count.
protocol CanonicalContainer: SendableMetatype {
    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField)
}

extension CanonicalContainer {
    static func encode(at field: UnsafeRawPointer, into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        try unsafe field.assumingMemoryBound(to: Self.self).pointee.encodeContents(into: &encoder)
    }
}

/// Elements whose order has no meaning.
struct Unordered<Element: Sendable>: CanonicalContainer, Sendable {
    var elements: [Element]

    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        try encoder.encode(elements: elements, isOrdered: false)
    }
}

extension ArraySlice: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        encoder.append(number: UInt64(startIndex))
        try encoder.encode(elements: Array(self))
    }
}

extension ContiguousArray: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        try encoder.encode(elements: Array(self))
    }
}

extension Set: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        try encoder.encode(elements: Array(self), isOrdered: false, isHashed: true)
    }
}

extension Dictionary: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        try encoder.encode(elements: Array(self), isOrdered: false, isHashed: true)
    }
}

extension SortedMap: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        guard encoder.renaming == nil else {
            return try encoder.encode(elements: Array(zip(keys, values)), isOrdered: false)
        }
        try encoder.encode(elements: keys)
        try encoder.encode(elements: values)
    }
}

extension SortedSet: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        try encoder.encode(elements: Array(self), isOrdered: encoder.renaming == nil)
    }
}

extension Ring: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        guard !isEmpty else { return encoder.append(number: 0) }
        try encoder.encode(elements: (0..<count).map { self[$0] })
    }
}

extension Bytes: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) { encoder.append(bytes: slice) }
}

extension Data: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) {
        encoder.append(number: UInt64(startIndex))
        encoder.append(bytes: self)
    }
}

extension String: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) { encoder.append(bytes: utf8) }
}

extension StaticString: CanonicalContainer {
    func encodeContents(into encoder: inout StateEncoder) { encoder.append(bytes: description.utf8) }
}

extension Evidence: CanonicalContainer {
    /// The text is left out when nodes are renamed, because it may name them.
    func encodeContents(into encoder: inout StateEncoder) throws(StateEncoder.OpaqueField) {
        try encoder.encode((event, time, node))
        if encoder.renaming == nil { encoder.append(bytes: text.utf8) }
    }
}
