extension History {
    /// An event of the nemesis, such as `start-partition`.
    struct FaultChange: Sendable {
        var function: Value
        /// The number of earlier events.
        var position: Int
        var line: Int
    }

    /// The positions of the events between the start of a fault and the end of all faults.
    struct FaultPeriod {
        var start: Int
        var end: Int = .max
        /// The line of the start.
        var line: Int
    }

    /// The periods with faults, in order, as far as the nemesis uses Jepsen's names.
    var faultPeriods: [FaultPeriod] {
        // Where nodes are killed, `start` restarts them; elsewhere it starts a fault.
        let hasKills = faultChanges.contains { values.name($0.function) == "kill" }
        var (periods, open) = ([FaultPeriod](), [String]())
        for change in faultChanges {
            let (name, wasQuiet) = (values.name(change.function) ?? "", open.isEmpty)
            let subject = String(decoding: name.utf8.drop { $0 != UInt8(ascii: "-") }, as: UTF8.self)
            switch name {
            case "start" where hasKills, "restart": open.removeAll { $0 == "kill" }
            case "resume": open.removeAll { $0 == "pause" }
            case "stop", "heal": open = []
            case "start", "kill", "pause": open.append(name)
            case "start" + subject: open.append(subject)
            case "stop" + subject: open.removeAll { $0 == subject }
            case _: break
            }
            if wasQuiet, !open.isEmpty { periods.append(FaultPeriod(start: change.position, line: change.line)) }
            if !wasQuiet, open.isEmpty { periods[periods.count - 1].end = change.position }
        }
        return periods
    }
}
