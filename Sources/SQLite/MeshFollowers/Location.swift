package import MeshCore

/// Where a member is, for the operator; both parts are empty if that is unknown.
package struct Location: Equatable, Sendable {
    private static var byteLimit: Int { 1_024 }

    /// The name of its machine, and the path of its file.
    package private(set) var name: Bytes = Bytes()
    /// The address of its node.
    package private(set) var address: Bytes = Bytes()

    package init() {}

    package init(name: Bytes, address: Bytes) {
        self.name = name.part(0..<min(name.count, Self.byteLimit))
        self.address = address.part(0..<min(address.count, Self.byteLimit))
    }

    func encode(into output: inout WireWriter) { for part in [name, address] { output.bytes(part) } }

    init(from reader: inout WireReader) throws(WireError) {
        (name, address) = (try reader.bytes(limit: Self.byteLimit), try reader.bytes(limit: Self.byteLimit))
    }
}
