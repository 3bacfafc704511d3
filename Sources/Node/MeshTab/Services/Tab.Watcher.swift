import MeshCore

extension Tab {
    /// Tells the application what a watch of a store has found, and leaves out what it knows.
    struct Watcher: Sendable {
        /// The call that has begun the watch.
        let id: Int64
        private var value: CBOR?
        /// The code of the reported failure, while that lasts.
        private var interruption: Bytes?

        init(_ call: Call) { id = call.id }

        func emit(_ item: CBOR, _ context: inout ServiceContext) {
            context.effects.append(.emitWhenDurable(.item("watched", [.integer(id), item])))
        }

        /// Reports a value if it is new, or is the first after an interruption.
        mutating func report(_ bytes: Bytes?, _ context: inout ServiceContext) {
            let new = CBOR(optional: bytes)
            if new != value || interruption != nil { emit(new, &context) }
            value = new
            resume()
        }

        mutating func interrupt(_ failure: Failure, _ context: inout ServiceContext) {
            guard exchange(&interruption, with: failure.code) != failure.code else { return }
            let fields: [CBOR] = [.integer(id), .text(failure.code), .text(failure.message)]
            context.effects.append(.emitWhenDurable(.item("interrupted", fields)))
        }

        mutating func resume() { interruption = nil }
    }
}
