package import MeshCore

extension Tab {
    /// The inputs of a session since its start, each with the checksum of its output.
    ///
    /// A session depends on nothing else, so it replays on any platform. The inputs include the link and all data.
    package struct Recording: Sendable {
        /// The size at which a recording stops growing; it still replays up to there.
        package static var byteLimit: Int { 30 << 20 }
        /// The first bytes; a flag for the whole build follows, and then each input with the CRC-32C of its output.
        package static var signature: Bytes { "mesh tab 4" }

        private var writer: WireWriter
        private var isFull: Bool = false

        init(hasServices: Bool) {
            writer = WireWriter(appendingTo: Self.signature.storage)
            writer.flag(hasServices)
        }

        var bytes: Bytes { Bytes(writer.bytes) }

        mutating func add(_ input: [UInt8], output: [UInt8]) {
            if writer.bytes.count + input.count > Self.byteLimit { isFull = true }
            guard !isFull else { return }
            writer.bytes(Bytes(input))
            writer.fixed32(Checksum.crc32c(output))
        }
    }
}
