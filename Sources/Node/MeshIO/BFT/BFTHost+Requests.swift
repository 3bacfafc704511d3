package import MeshBFT
package import MeshCore

// The operations of the store and of the log.
extension BFTHost {
    /// Starts an operation that needs consensus, and returns whether the request was one.
    func take(_ request: Request) -> Bool {
        switch request {
        case .propose(let operation, let reply):
            submit(.request(KeyValueStore.Request(id: 0, operation))) { reply($0.map(\.result)) }
        case .proposeCommand(let command, let reply):
            submit(BFT.Entry(command: command)) { reply($0.map(\.index)) }
        case .read(let key, let reply):
            submit(.request(KeyValueStore.Request(id: 0, .get(key: key)))) { outcome in
                reply(
                    outcome.map { if case .value(let value) = $0.result { value } else { nil } }
                        .mapError { $0 == .outcomeUnknown ? .unavailable(.noLeader) : $0 })
            }
        case _: return false
        }
        return true
    }

    /// Appends an entry to the log, and replies once this node has applied it.
    package func submit(
        _ entry: BFT.Entry, _ reply: @escaping Reply<(result: KeyValueStore.Result, index: Raft.LogIndex)>
    ) {
        guard entry.isValid else { return reply(.failure(.tooLarge)) }
        guard let service = try? service else { return reply(.failure(.notRunning)) }
        service.request(
            { .submit(id: $0, entry) },
            reply: { [self] outcome in
                reply(
                    outcome.flatMap { output in
                        guard case .reply(let answer, let index) = output else { return .failure(.outcomeUnknown) }
                        switch answer.result {
                        case nil where status?.voters.contains(id) == true: return .failure(.busy)
                        case nil: return .failure(.configuration(Self.notAVoterText))
                        case .refused(.full)?: return .failure(.configuration("the store is full; delete some keys"))
                        case let result?: return .success((result, Raft.LogIndex(index)))
                        }
                    })
            })
    }

    /// The next decisions after an index, and the index from which to continue.
    func decisions(
        after position: Raft.LogIndex
    ) async throws(MeshError) -> (decisions: [Mesh.Decision], position: Raft.LogIndex) {
        var position = position
        while true {
            let service = try service
            let (base, entries) = entries(after: position, limit: 1_024)
            guard position >= base else {
                let ledger = try await service.inspect { $0.ledger }
                let index = Raft.LogIndex(ledger.appliedIndex)
                return ([.snapshot(ledger.store.snapshot, upTo: index)], index)
            }
            let decisions: [Mesh.Decision] = entries.compactMap {
                if case .command(let command) = $0.payload { .command(command, at: $0.index) } else { nil }
            }
            position = entries.last?.index ?? position
            if entries.isEmpty || !decisions.isEmpty { return (decisions, position) }
        }
    }
}

extension Mesh {
    /// Passes this node's replica of the store to a function that must not block; `nil` if there is none.
    package func inspectStore(_ body: @escaping @Sendable (KeyValueStore?) -> Void) {
        guard let host = configuration.bftHost else { return post(.inspect { body((try? $0.get())?.node.store) }) }
        guard let service = try? host.service else { return body(nil) }
        service.inspect({ $0.ledger.store }, reply: { body(try? $0.get()) })
    }
}
