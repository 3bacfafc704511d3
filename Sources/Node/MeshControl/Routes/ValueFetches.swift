import MeshCore
import Synchronization
import MeshRuntime

/// Limits the concurrent requests that may return the same long value of the store.
///
/// The store reassembles a long value for every read and every failed swap of a batch before it replies to any, so the
/// server's own limit would apply too late.
enum ValueFetches {
    /// The memory for the copies of one value.
    private static let byteLimit: Int = 128 << 20
    /// The number of requests in progress, by a hash of their key.
    private static let counts: Mutex<[Int]> = Mutex([Int](repeating: 0, count: 1_024))

    /// Starts an operation on a key, or fails it with ``MeshError/busy``.
    static func run<Value>(
        _ key: Bytes, on mesh: Mesh, reply: @escaping Reply<Value>,
        _ start: @escaping @Sendable (@escaping Reply<Value>) -> Void
    ) {
        let slot = key.hashValue & 1_023
        let count = counts.withLock { counts in
            counts[slot] += 1
            return counts[slot]
        }
        let finish: Reply<Value> = { result in
            counts.withLock { $0[slot] -= 1 }
            reply(result)
        }
        // Most requests need not ask for the size.
        guard count > byteLimit / KeyValueStore.longValueByteLimit else { return start(finish) }
        mesh.inspectStore { store in
            let size = store?.manifest(of: key)?.valueByteCount ?? 0
            if count * size > byteLimit { finish(.failure(.busy)) } else { start(finish) }
        }
    }
}
