package import HistoryCheckers
import MeshCore

/// What the clients of a test have seen, and what that proves.
package struct TestOutcome {
    package let history: TestHistory
    package let model: History.Model
    /// The faults that began, at their times in the run.
    package let faults: [TestFault]
    /// The messages to clients that answered none of their requests, and the first of them.
    package let strayReplies: (count: Int, first: String)
    /// How many requests began within the time limit, and how many of them succeeded.
    package let timedCounts: (total: Int, succeeded: Int)
    /// The first contract violation, after which nothing is checked.
    package internal(set) var violation: (node: String, violation: ContractViolation)?
    /// The checker's report; `nil` if nothing was checked.
    package private(set) var report: History.Report?
    package private(set) var findings: [TestFinding] = []
    /// Why the history proves nothing, if so.
    package internal(set) var unknownReason: String?
    /// The missing replies that do not prevent a pass.
    package private(set) var notes: [String] = []
    private let clients: TestClients

    /// One request in this many may go unanswered without faults, which leaves room for a change of leader.
    private static let toleratedOneIn: Int = 5
    /// How many requests in a row a silent node ignores if messages are lost; half of all reach that once in 1,000.
    private static let silentStreakWithLoss: Int = 10

    /// - Parameter planned: The faults of the timeline, with times from the start of the workload.
    init(_ clients: TestClients, faults planned: [TestFault], at now: Instant) {
        (self.clients, model, strayReplies) = (clients, clients.workload.model, clients.strayReplies)
        faults = clients.start.map { start in planned.compactMap { $0.shifted(to: start, until: now) } } ?? []
        history = clients.history.adding(faults)
        let timed = history.operations.prefix(clients.timedCount ?? .max)
        timedCounts = (timed.count, timed.count { $0.outcome == .succeeded })
    }

    package var isAvailable: Bool {
        Double(timedCounts.succeeded) >= (clients.options.availability ?? 0) * Double(timedCounts.total)
    }

    mutating func check(hadFault: Bool, hasLoss: Bool, console: (any TestConsole)?) {
        let budget = History.Budget { progress in
            console?.showProgress("checking: \(progress.phase)", requestCount: nil)
            return true
        }
        let result = history.check(model, clients.options.consistencyModels, budget: budget)
        report = try? result.get()
        findings = history.findings(of: result, nodes: clients.options.nodes)
        if !isAvailable {
            let missed = history.operations.first { $0.outcome != .succeeded }
            let text = "\(timedCounts.succeeded) of \(timedCounts.total) requests succeeded"
            findings.append(TestFinding("availability", text, missed.map { [$0] } ?? []))
        }
        checkReplies(hadFault: hadFault, hasLoss: hasLoss)
        checkOpenRows(hasLoss: hasLoss)
        unknownReason = lackOfProgress(hadFault: hadFault) ?? unknownReason
    }

    private func lackOfProgress(hadFault: Bool) -> String? {
        if timedCounts.total == 0 { return "no request was sent" }
        if clients.hasEndlessFinalReads { return "the final polls never reached the end of the logs" }
        let stall =
            "no \(clients.goal.missing.joined(separator: " and no ")) succeeded within "
            + "\(clients.options.progressLimit) after the \(hadFault ? "faults had ended" : "time limit")"
        guard let reason = report?.unknownReason ?? (clients.goal.missing.isEmpty ? nil : stall) else { return nil }
        var lastReads: [String: TestOperation.Outcome] = [:]
        for read in history.operations where read.isFinal { lastReads[read.node] = read.outcome }
        let refusing = lastReads.filter { $0.value != .succeeded }.keys.sorted()
        return refusing.isEmpty ? reason : "the final read failed at \(refusing.joined(separator: ", "))"
    }

    /// Finds the requests that got no reply, although no fault explains that.
    ///
    /// Deviation: Maelstrom asks only for one success of each kind of request, at any node.
    private mutating func checkReplies(hadFault: Bool, hasLoss: Bool) {
        let requests = history.operations.filter { !$0.isFinal }
        for node in clients.options.nodes.filter(clients.goal.silentNodes.contains) {
            let streak = requests.filter { $0.node == node }.reversed().prefix { $0.reply == nil }.count
            guard streak > 0 else { continue }
            let text = "\(node) did not reply to its last \(streak) \(streak == 1 ? "request" : "requests")"
            let isSilent = !hasLoss || streak >= Self.silentStreakWithLoss
            addMissingReplies(text + ", although no fault was active at the end", preventsPass: isSilent)
        }
        guard !hadFault, !hasLoss, let start = requests.firstIndex(where: { $0.outcome == .succeeded }) else { return }
        // A cluster may drop requests until it has started.
        let (total, ignored) = (requests.count - start, requests[start...].count { $0.reply == nil })
        guard ignored > 0, unknownReason == nil else { return }
        addMissingReplies(
            "\(ignored) of \(total) requests got no reply in time, although the test had no fault",
            preventsPass: ignored * Self.toleratedOneIn > total)
    }

    private mutating func checkOpenRows(hasLoss: Bool) {
        guard unknownReason == nil, let gap = clients.goal.account.gap else { return }
        // Only a few attempts fit into the limit, and they may all be lost by chance.
        let lostShare = Double(history.operations.count { $0.reply == nil }) / Double(history.operations.count)
        let isChance: Bool = hasLoss || clients.goal.mayBeChance(lostShare: lostShare)
        addMissingReplies("at the end, without a fault, " + gap.reason, preventsPass: !isChance)
    }

    /// With `--availability`, the user has said how many requests may fail.
    private mutating func addMissingReplies(_ text: String, preventsPass: Bool) {
        if preventsPass, clients.options.availability == nil, unknownReason == nil {
            unknownReason = text
        } else {
            notes.append(text)
        }
    }
}
