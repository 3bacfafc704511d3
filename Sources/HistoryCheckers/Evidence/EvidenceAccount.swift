package import MeshCore

/// What a claim needs a run or a history to show, row by row, and which of the rows are still open.
///
/// A system that does nothing violates nothing, so a claim without a violation holds only if no row is open.
package struct EvidenceAccount: Equatable, Sendable {
    /// What a row is about, in the order in which open rows are reported.
    package enum Topic: UInt8, CaseIterable, Sendable {
        case workload, operation, node, key, client, fault, property

        /// The noun for a number of such rows.
        package func noun(for count: Int) -> String {
            switch self {
            case .workload: count == 1 ? "workload" : "workloads"
            case .operation: count == 1 ? "kind of operation" : "kinds of operation"
            case .node: count == 1 ? "node" : "nodes"
            case .key: count == 1 ? "key" : "keys"
            case .client: count == 1 ? "client" : "clients"
            case .fault: count == 1 ? "fault" : "faults"
            case .property: count == 1 ? "property" : "properties"
            }
        }
    }

    /// Why a row is open, and what would close it.
    package struct Gap: Equatable, Sendable {
        package var reason: String
        package var advice: String

        package init(_ reason: String, _ advice: String) { (self.reason, self.advice) = (reason, advice) }
    }

    package struct Row: Equatable, Sendable {
        package let topic: Topic
        /// What identifies the row among those of its topic, in every run of a scenario.
        package let name: Bytes
        /// `nil` if the row is closed.
        package var gap: Gap?
    }

    package private(set) var rows: [Row] = []
    /// By topic, the closed rows that are only counted, because there can be a million keys.
    private var unnamedCounts: [Int] = []

    /// How many open rows a message names; more would not fit on two lines of a terminal.
    private static var namedGapCount: Int { 3 }

    package init() {}

    /// Adds a row; a row of the same name stays open only if both are.
    package mutating func add(_ topic: Topic, _ name: Bytes, _ gap: Gap?) {
        guard let index = rows.firstIndex(where: { $0.topic == topic && $0.name == name }) else {
            return rows.append(Row(topic: topic, name: name, gap: gap))
        }
        if gap == nil { rows[index].gap = nil }
    }

    /// Adds an open row that nothing else has a say in.
    ///
    /// - Complexity: O(1), unlike ``add(_:_:_:)``.
    package mutating func open(_ topic: Topic, _ gap: Gap) {
        rows.append(Row(topic: topic, name: Bytes(gap.reason), gap: gap))
    }

    /// Notes that at least this many rows of a topic are closed.
    package mutating func count(_ topic: Topic, closed count: Int) {
        if unnamedCounts.isEmpty { unnamedCounts = [Int](repeating: 0, count: Topic.allCases.count) }
        unnamedCounts[Int(topic.rawValue)] = max(unnamedCounts[Int(topic.rawValue)], count)
    }

    /// Adds the rows of another run or claim, which says nothing about a row that it does not list.
    package mutating func merge(_ other: EvidenceAccount) {
        for row in other.rows { add(row.topic, row.name, row.gap) }
        for (topic, closed) in zip(Topic.allCases, other.unnamedCounts) { count(topic, closed: closed) }
    }

    package func closedCount(of topic: Topic) -> Int {
        let named: Int = rows.count { $0.topic == topic && $0.gap == nil }
        return unnamedCounts.isEmpty ? named : max(named, unnamedCounts[Int(topic.rawValue)])
    }

    /// The same account without its open rows, and without names.
    package var counts: EvidenceAccount {
        var account = EvidenceAccount()
        for topic in Topic.allCases { account.count(topic, closed: closedCount(of: topic)) }
        return account
    }

    /// The first topic with an open row; the rows of later topics are often open for the same cause.
    package var openTopic: Topic? {
        Topic.allCases.first { topic in rows.contains { $0.topic == topic && $0.gap != nil } }
    }

    /// Names the open rows of ``openTopic``, with the advice for the first; `nil` if no row is open.
    package var gap: Gap? {
        guard let topic = openTopic else { return nil }
        let gaps: [Gap] = rows.compactMap { row in
            guard row.topic == topic, let gap = row.gap else { return nil }
            return topic == .property ? Gap("\(row.name) was not tested: \(gap.reason)", gap.advice) : gap
        }
        // Each property has advice of its own.
        let named: [String] = gaps.prefix(topic == .property ? 1 : Self.namedGapCount).map { $0.reason }
        let rest: [String] = gaps.count > named.count ? ["and \(gaps.count - named.count) more"] : []
        return Gap((named + rest).joined(separator: "; "), gaps[0].advice)
    }

    /// The reasons of the first ten open rows, those of ``openTopic`` first.
    ///
    /// A violation has the first as its text and the others as evidence, so that their number is no part of its
    /// signature.
    package var openReasons: [String] {
        Array(
            Topic.allCases.flatMap { topic in rows.compactMap { $0.topic == topic ? $0.gap?.reason : nil } }.prefix(10))
    }

    /// The numbers of closed rows, such as `3 nodes, 10 keys, 1 fault`; empty if there are none.
    package var summary: String {
        Topic.allCases.compactMap { topic -> String? in
            let count: Int = closedCount(of: topic)
            return count == 0 ? nil : "\(count) \(topic.noun(for: count))"
        }.joined(separator: ", ")
    }
}
