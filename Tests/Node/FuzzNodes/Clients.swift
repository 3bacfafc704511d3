import MeshCore
import MeshRuntime

/// Passes the requests of a scenario's clients to the process on a host.
struct Clients: Sendable {
    let host: SimulatedHost

    func submit(_ request: KeyValueStore.Request) {
        let reply: Reply<KeyValueStore.Result> = { outcome in
            switch outcome {
            case .success(let result): host.output(.reply(.init(to: request, Self.stripped(result))))
            case .failure(let error): if error.isDefinite { host.output(.reply(.init(to: request, nil))) }
            }
        }
        guard let process = host.process else { return reply(.failure(.notRunning)) }
        switch request.operation {
        case .get(let key): process.post(.read(key) { reply($0.map { .value($0) }) })
        case .put(let key, let value): process.post(.propose(.put(key: key, value: Self.padded(value)), reply))
        case .compareAndSwap(let key, let old, let new):
            let old = old.map { Self.padded($0) }
            process.post(.propose(.compareAndSwap(key: key, expected: old, value: Self.padded(new)), reply))
        case .delete: process.post(.propose(request.operation, reply))
        // A real node manages its own sessions.
        case .openSession, .closeSession: reply(.failure(.notRunning))
        }
    }

    /// Pads one value in ten, so that some values exceed a single buffer.
    private static func padded(_ value: Bytes) -> Bytes {
        var digest = Digest()
        digest.mix(value)
        let lengths = [700, 700, 5_000, 5_000, 40_000, 100_000]
        let index = Int(digest.value % 60)
        return Bytes(value.storage + [UInt8](repeating: 0xff, count: index < lengths.count ? lengths[index] : 0))
    }

    private static func stripped(_ result: KeyValueStore.Result) -> KeyValueStore.Result {
        func strip(_ value: Bytes) -> Bytes {
            let short = Bytes(Array(value.slice.prefix { $0 != 0xff }))
            return padded(short) == value ? short : "damaged"
        }
        return switch result {
        case .value(let value): .value(value.map(strip))
        case .mismatch(let value): .mismatch(value.map(strip))
        case .done, .session, .refused: result
        }
    }
}
