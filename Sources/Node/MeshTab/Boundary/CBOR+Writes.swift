package import MeshCore

/// The basis of a write and its conflicts, as a tab and its host exchange them.
extension CBOR {
    /// The names that lead to the register, the two halves of the conflict's id or `null`, and the value.
    package init(_ conflict: WriteConflict, at names: [Bytes]) {
        let id: CBOR? = conflict.id.map { .list([.integer(Int64($0 >> 32)), .integer(Int64($0 & 0xffff_ffff))]) }
        self = .list([.strings(names), id ?? .null, CBOR(optional: conflict.value)])
    }

    /// Reads `seen`, `initial` and `nonce`, or the id in `dismisses`; `nil` if this is no map.
    func basis(of value: Bytes?) throws(Tab.Failure) -> WriteBasis? {
        guard case .map = self else { return nil }
        if case .integer(let high) = self["dismisses"][at: 0] {
            return WriteBasis(dismissing: UInt64(bitPattern: high << 32 | (try self["dismisses"][at: 1].integer())))
        }
        var nonce: UInt64?
        if case .integer(let number) = self["nonce"] { nonce = UInt64(bitPattern: number) }
        return WriteBasis(
            of: value, seen: try self["seen"].optionalString(), isInitial: self["initial"].isTrue, nonce: nonce)
    }
}
