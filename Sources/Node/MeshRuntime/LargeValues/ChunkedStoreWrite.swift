package import MeshCore

extension Mesh {
    /// Performs an operation on the replicated store, writing a large value in chunks first.
    package func propose(_ operation: KeyValueStore.Operation, _ reply: @escaping Reply<KeyValueStore.Result>) {
        let limit = KeyValueStore.valueByteLimit
        switch operation {
        case .compareAndSwap(let key, let expected?, let value) where expected.count > limit:
            swap(key, expected, value, reply)
        case .put(_, let value) where value.count > limit, .compareAndSwap(_, _, let value) where value.count > limit:
            ChunkedStoreWrite(self, operation, value, reply).begin()
        case .put, .get, .compareAndSwap, .delete, .openSession, .closeSession: post(.propose(operation, reply))
        }
    }

    /// Performs a compare-and-swap against a chunked value, which the store compares by its manifest.
    private func swap(
        _ key: Bytes, _ expected: Bytes, _ value: Bytes, _ reply: @escaping Reply<KeyValueStore.Result>
    ) {
        post(
            .read(key) { [self] read in
                if case .failure(let error) = read { return reply(.failure(error)) }
                inspectStore { [self] store in
                    guard let store else { return reply(.failure(.notRunning)) }
                    let current = store.value(of: key)
                    guard current == expected, let manifest = store.manifest(of: key) else {
                        return reply(.success(.mismatch(current)))
                    }
                    propose(.compareAndSwap(key: key, expected: manifest.bytes, value: value), reply)
                }
            })
    }
}

/// A write of a large value to the replicated store, proposed one chunk at a time.
///
/// The operation itself follows the last chunk, so an earlier failure changes nothing. Chunks of at most 1 MiB do not
/// hold up other writers.
private struct ChunkedStoreWrite: Sendable {
    /// The age at which unreferenced chunks are garbage, far longer than a write may take.
    private static let garbageAge = Interval.seconds(600)

    private let mesh: Mesh
    private let operation: KeyValueStore.Operation
    private let value: Bytes
    private let manifest: KeyValueStore.Manifest
    private let deadline: Instant
    private let reply: Reply<KeyValueStore.Result>

    init(
        _ mesh: Mesh, _ operation: KeyValueStore.Operation, _ value: Bytes,
        _ reply: @escaping Reply<KeyValueStore.Result>
    ) {
        let now = SystemClock.now
        self.mesh = mesh
        self.value = value
        self.reply = reply
        deadline = now.elapsed + mesh.configuration.operationTimeout
        manifest = KeyValueStore.Manifest(
            milliseconds: UInt64(max(0, now.wall.nanoseconds / 1_000_000)), number: .random(in: 0 ... .max),
            valueByteCount: value.count)
        self.operation =
            switch operation {
            case .put(let key, _): .put(key: key, value: manifest.bytes)
            case .compareAndSwap(let key, let expected, _):
                .compareAndSwap(key: key, expected: expected, value: manifest.bytes)
            case .get, .delete, .openSession, .closeSession: operation
            }
    }

    func begin() {
        guard value.count <= KeyValueStore.longValueByteLimit else { return reply(.failure(.tooLarge)) }
        let oldest =
            manifest.milliseconds
            - min(
                manifest.milliseconds, UInt64(Self.garbageAge.nanoseconds / 1_000_000))
        mesh.inspectStore { [mesh] store in
            // Collect the chunks of writers that crashed halfway.
            let families = store?.abandonedKeyPrefixes(before: oldest) ?? []
            for family in families { mesh.post(.propose(.delete(key: family)) { _ in }) }
        }
        send(0)
    }

    private func send(_ chunk: Int) {
        guard chunk < manifest.pieceCount else { return finish() }
        guard SystemClock.now.elapsed < deadline else { return abort(.failure(.unavailable(.busy))) }
        mesh.post(
            .propose(.put(key: manifest.key(of: chunk), value: manifest.piece(chunk, of: value))) { result in
                switch result {
                case .success: send(chunk + 1)
                // Whether or not the chunk was written, the key keeps its current value.
                case .failure(let error): abort(.failure(error.isDefinite ? error : .unavailable(.busy)))
                }
            })
    }

    private func finish() {
        mesh.post(
            .propose(operation) { result in
                guard case .success(.mismatch(let found)) = result else { return reply(result) }
                let isSwap: Bool
                switch operation {
                case .compareAndSwap(_, let expected, _): isSwap = found != expected
                case .put, .get, .delete, .openSession, .closeSession: isSwap = false
                }
                // Otherwise a node with a wrong clock collected the chunks as garbage.
                abort(isSwap ? result : .failure(.unavailable(.busy)))
            })
    }

    /// Deletes the unreferenced chunks and replies with `result`.
    private func abort(_ result: Result<KeyValueStore.Result, MeshError>) {
        mesh.post(.propose(.delete(key: manifest.keyPrefix)) { _ in })
        reply(result)
    }
}
