package import MeshCore

extension Tab {
    /// The inputs of a session since its start, each with the checksum of its output.
    ///
    /// A session depends on nothing else, so it replays on any platform. The inputs include the link and all data.
    package struct Recording: Sendable {
        /// What a replay has found.
        package enum Outcome: Equatable, Sendable {
            /// All outputs were the same as in the tab.
            case identical(stepCount: Int)
            /// The output of this step, counted from 1, was another.
            case diverged(step: Int)
            /// The recording ends within this step.
            case truncated(step: Int)
            /// The bytes are not a tab's recording of this version.
            case foreign
        }

        /// The size at which a recording stops growing; it still replays up to there.
        package static var byteLimit: Int { 30 << 20 }
        private static var signature: Bytes { "mesh tab 1" }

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

        /// Runs a recording through a new session, and compares the outputs.
        ///
        /// - Parameter visit: Receives the input and the output of each step.
        package static func replay(_ bytes: Bytes, visit: (CBOR, CBOR) -> Void = { _, _ in }) -> Outcome {
            guard bytes.hasPrefix(signature), bytes.count > signature.count else { return .foreign }
            let steps = bytes.part(signature.count + 1..<bytes.count)
            return bytes[signature.count] == 1
                ? replay(steps, with: AllServices.self, visit) : replay(steps, with: NoServices.self, visit)
        }

        private static func replay<Services: TabServices>(
            _ steps: Bytes, with services: Services.Type, _ visit: (CBOR, CBOR) -> Void
        ) -> Outcome {
            var session = Session<Services>()
            var (reader, count) = (WireReader(steps), 0)
            while reader.remaining > 0 {
                count += 1
                guard let input = try? reader.bytes(limit: .max), let checksum = try? reader.fixed32(),
                    let batch = CBOR(decoding: input)
                else { return .truncated(step: count) }
                // A reply that holds the recording so far is not part of it.
                let items = batch[at: 2].elements.filter { !$0[at: 0].isWord("call") || !$0[at: 2].isWord("recording") }
                let output = session.step(CBOR.list([batch[at: 0], batch[at: 1], .list(items)]).encoding)
                visit(batch, CBOR(decoding: Bytes(output)) ?? .null)
                guard Checksum.crc32c(output) == checksum else { return .diverged(step: count) }
            }
            return .identical(stepCount: count)
        }
    }
}
