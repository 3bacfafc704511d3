package import MeshCore

extension Room {
    /// Asks a Raft voter to perform one operation on the replicated store; it is never sent twice.
    package struct StoreRequest: Sendable {
        package let id: UInt64
        package let operation: KeyValueStore.Operation

        package init(id: UInt64, operation: KeyValueStore.Operation) {
            self.id = id
            self.operation = operation
        }

        /// Returns `nil` unless the frame asks to put, get, delete or compare and swap.
        package init?(_ frame: Frame) {
            guard frame.kind == .storeRequest, let request = decode(KeyValueStore.Request.self, from: frame.body)
            else { return nil }
            switch request.operation {
            case .put, .get, .delete, .compareAndSwap: self.init(id: request.id, operation: request.operation)
            case .openSession, .closeSession: return nil
            }
        }

        package var frame: Frame { Frame(.storeRequest, KeyValueStore.Request(id: id, operation).command) }
    }

    /// The outcome of a ``StoreRequest``.
    package struct StoreReply: FieldListable, WireCodable {
        package let id: UInt64
        package let result: Result<KeyValueStore.Result, Failure>

        package init(id: UInt64, result: Result<KeyValueStore.Result, Failure>) {
            self.id = id
            self.result = result
        }

        package var frame: Frame { Frame(.storeReply, Room.encode(self)) }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch result {
            case .success(let value): sink.tag(0, id, value)
            case .failure(let failure): sink.tag(1, id, failure)
            }
        }

        package init(from reader: inout WireReader) throws(WireError) {
            let hasFailed = try reader.flag()
            id = try reader.number()
            result =
                hasFailed ? .failure(try Failure(from: &reader)) : .success(try KeyValueStore.Result(from: &reader))
        }
    }
}
