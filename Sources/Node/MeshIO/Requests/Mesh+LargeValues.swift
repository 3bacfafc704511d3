package import MeshCore

extension Mesh {
    /// Performs an operation on the replicated store, writing a large value in chunks first.
    package func propose(_ operation: KeyValueStore.Operation, _ reply: @escaping Reply<KeyValueStore.Result>) {
        if case .compareAndSwap(let key, let expected?, let value) = operation,
            expected.count > KeyValueStore.valueByteLimit
        {
            return swap(key, expected, value, reply)
        }
        guard ChunkedStoreWrite.isNeeded(for: operation) else { return post(.propose(operation, reply)) }
        let (number, timeout) = (UInt64.random(in: 0 ... .max), configuration.operationTimeout)
        guard let write = ChunkedStoreWrite(operation, number: number, at: SystemClock.now, timeout: timeout) else {
            return reply(.failure(.tooLarge))
        }
        inspectStore { [self] store in
            for deletion in store.map(write.garbage) ?? [] { post(.propose(deletion) { _ in }) }
        }
        advance(write, after: nil, reply)
    }

    private func advance(
        _ write: ChunkedStoreWrite, after last: Result<KeyValueStore.Result, MeshError>?,
        _ reply: @escaping Reply<KeyValueStore.Result>
    ) {
        let outcome: ChunkedStoreWrite.Outcome? =
            switch last {
            case nil: nil
            case .success(let result): .applied(result)
            case .failure(let error): .failed(isDefinite: error.isDefinite)
            }
        var write = write
        switch write.step(after: outcome, at: SystemClock.now.elapsed) {
        case .propose(let operation): post(.propose(operation) { [self, write] in advance(write, after: $0, reply) })
        case .finish: last.map(reply)
        case .abort(let failure):
            post(.propose(write.cleanUp) { _ in })
            (failure.map { .failure(MeshError($0)) } ?? last).map(reply)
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
