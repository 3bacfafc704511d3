import MeshCore

/// The replicated state in a backup file: a snapshot, and the commands after it.
struct BackupLog {
    private var state: [UInt8] = []
    private var commands: [Bytes] = []

    init(state: [UInt8], commands: [Bytes]) { (self.state, self.commands) = (state, commands) }

    init(reading path: String) throws {
        _ = try BackupReader.read(path, progress: { _ in }) { item in
            if case .state(let part) = item { state += part.slice }
            if case .entry(_, let command?) = item { commands.append(command) }
        }
    }

    /// Describes what an earlier state has and this one may have lost; `nil` if this one has all of it.
    func shortfall(against old: BackupLog) throws -> String? {
        if old.state.isEmpty && old.commands.isEmpty { return nil }
        if state == old.state, commands.starts(with: old.commands) { return nil }
        guard let oldStore = old.store else { return "nothing shows that the new log continues its log" }
        let newStore = store
        var reader = WireReader(oldStore.snapshot)
        var (count, example): (Int, Bytes?) = (0, nil)
        for _ in 0..<(try reader.count(limit: .max)) {
            let key = try reader.bytes(limit: KeyValueStore.keyByteLimit)
            _ = try reader.sharedBytes(limit: KeyValueStore.valueByteLimit)
            if newStore?.value(of: key) != oldStore.value(of: key) { (count, example) = (count + 1, example ?? key) }
        }
        return example.map {
            "it has values of the store that were since changed, deleted or lost (\(count)), such as \($0)"
        }
    }

    /// The store after all commands; `nil` if the state is that of a custom state machine.
    var store: KeyValueStore? {
        guard var store = state.isEmpty ? KeyValueStore() : try? .init(snapshot: Bytes(state)) else { return nil }
        for command in commands {
            guard store.apply(command) != nil else { return nil }
        }
        return store
    }
}
