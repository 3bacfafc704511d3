package import MeshCore

/// The options that concern the clients are the settings and the operand of `run maelstrom`.
extension TestOptions: FieldCodable {
    package static var blank: TestOptions { TestOptions() }

    package mutating func code(_ fields: inout FieldCoder) throws(WireError) {
        try fields.field("time-limit", &timeLimit)
        try fields.field("concurrency", &clientCount)
        try fields.field("request-interval", &requestInterval)
        try fields.field("request-timeout", &requestTimeout)
        try fields.field("progress-limit", &progressLimit)
        try fields.field("recovery", &recovery)
        try fields.field("key-count", &limits.keyCount)
        try fields.field("max-txn-length", &limits.transactionLength)
        try fields.field("max-writes-per-key", &limits.writesPerKey)
        if ![clientCount, limits.keyCount, limits.transactionLength].allSatisfy((1...10_000_000).contains) {
            fields.reject("concurrency, key-count and max-txn-length must be between 1 and 10000000")
        }
        if requestTimeout <= .zero { fields.reject("request-timeout must be longer than 0s") }
    }

    /// The mean time between two requests; zero for no requests.
    private var requestInterval: Interval {
        get { Interval(nanoseconds: rate > 0 ? Int64(1e9 / rate) : 0) }
        set { rate = newValue > .zero ? 1e9 / Double(max(newValue.nanoseconds, 1_000)) : 0 }
    }

    /// The settings as a scenario spells them.
    var settingsText: String {
        namedSettings.map { setting in
            let value = setting.value?.low ?? 0
            return "\(setting.name) \(setting.unit == .time ? "\(Interval(nanoseconds: value))" : "\(value)")"
        }.joined(separator: " ")
    }

    /// The options that are no numbers, followed by `--` and the command.
    var operand: String {
        var text = "--workload \(workload) --topology \(topology.rawValue) --nodes \(nodes.joined(separator: ","))"
        if !consistencyModels.isEmpty { text += " --consistency-models \(consistencyModels.joined(separator: ","))" }
        if let availability { text += " --availability \(availability)" }
        return text + " -- " + command
    }

    /// Takes the options of an ``operand``, and returns whether it is valid.
    mutating func read(operand: String, nodeCount: Int) -> Bool {
        let parts = operand.split(separator: " -- ", maxSplits: 1)
        var words = (parts.first ?? "").split(separator: " ").map(String.init)[...]
        var isValid = parts.count == 2 && words.count % 2 == 0
        while let name = words.popFirst(), let value = words.popFirst() {
            switch (name, TestTopology(rawValue: value), Double(value)) {
            case ("--workload", _, _): workload = value
            case ("--topology", let stated?, _): topology = stated
            case ("--nodes", _, _): nodes = value.split(separator: ",").map(String.init)
            case ("--consistency-models", _, _): consistencyModels = value.split(separator: ",").map(String.init)
            case ("--availability", _, let share?): availability = share
            case _: isValid = false
            }
        }
        nodes = (0..<nodeCount).map { $0 < nodes.count ? nodes[$0] : "n\($0 + 1)" }
        command = String(parts.last ?? "")
        return isValid
    }

    /// The node of the scenario that has the clients.
    var clientsNode: NodeID { NodeID(UInt64(nodes.count + 2)) }
}
