package import MeshCore

extension Scenario {
    /// The operations that Mesh generates for an adapter: `workload register adapter "COMMAND"`.
    package enum GeneratedWorkload: Equatable, Sendable, CaseIterable {
        case register, set, counter, queue, lock, bank, listAppend

        /// The keyword after `workload`.
        package var word: Bytes {
            switch self {
            case .register: "register"
            case .set: "set"
            case .counter: "counter"
            case .queue: "queue"
            case .lock: "lock"
            case .bank: "bank"
            case .listAppend: "list-append"
            }
        }

        /// What a `mix` chooses from; for `list-append`, the steps of a transaction.
        package var operations: [Bytes] {
            switch self {
            case .register: ["read", "write", "cas"]
            case .set, .counter: ["read", "add"]
            case .queue: ["dequeue", "enqueue"]
            case .lock: ["acquire"]
            case .bank: ["read", "transfer"]
            case .listAppend: ["read", "append"]
            }
        }

        /// The models that can check these operations, the default first.
        var models: [Bytes] {
            switch self {
            case .register: ["cas-register"]
            case .set: ["set-full", "set"]
            case .counter: ["pn-counter", "counter"]
            case .queue: ["unordered-queue", "fifo-queue", "total-queue"]
            case .lock: ["mutex"]
            case .bank: ["bank"]
            case .listAppend: ["list-append"]
            }
        }
    }

    /// Whether Mesh generates the operations of processes, and so ends the run with an audit.
    package var drivesClients: Bool { workloads.contains { $0.generated != nil } }

    /// Whether Mesh knows how to read every key, so that the timeline may say `audit`.
    package var takesAudits: Bool { steps == nil && (drivesClients || workloads.contains { $0.kind == .kv }) }
}

extension Scenario.Workload {
    /// The workload with the model that its generated operations imply, unless it names one.
    package var withDefaultModel: Scenario.Workload {
        var workload = self
        workload.model = model ?? generated?.models[0]
        return workload
    }

    /// Returns what is wrong with the settings of a workload that has an adapter.
    func adapterError(_ generated: Scenario.GeneratedWorkload) -> String? {
        guard valueSize == nil else { return "a workload with an adapter has no \"values\"" }
        if let target, !target.isKnownBeforeTheRun, target != .leader, target != .followers {
            return "clients with an adapter are \"on\" named nodes, the leader or the followers"
        }
        if let model, !generated.models.contains(model) {
            return "the model of \"\(generated.word)\" is " + generated.models.map { "\($0)" }.joined(separator: " or ")
        }
        if generated == .lock, consistency != nil { return "a lock has no \"consistency\"" }
        guard let count = keys?.count else { return nil }
        if generated == .bank, count.value < 2 { return "a bank needs at least 2 keys, which are its accounts" }
        return count.highest > 1_000 ? "the audit reads every key at every node: choose at most 1000 keys" : nil
    }
}
