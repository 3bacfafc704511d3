package import MeshCore

/// What a fault has done to the files of a host.
package struct DiskDamage: Sendable {
    package enum Cause: UInt8, Sendable, CaseIterable {
        case powerFailure, bitRot
    }

    package var cause: Cause
    /// The nanoseconds that had passed on the host's clock.
    package var time: Int
    /// A phrase for each file, such as `log is cut from 700 to 512 bytes`.
    package var files: [String]
}

extension DiskDamage: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.byte(cause.rawValue)
        writer.integer(time)
        writer.items(files) { $0.text($1) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(cause: reader.choice(), time: reader.integer(), files: reader.texts())
    }
}
