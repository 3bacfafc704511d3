package import MeshCore
import Scenarios

/// A fault of a test's timeline.
///
/// Source: Jepsen, `nemesis/combined.clj`.
package struct TestFault: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        /// The network is split in one of Jepsen's shapes.
        case partition
        /// Some nodes cannot reach the others, but still hear from them.
        case oneWay = "one-way"
        /// Some nodes are frozen.
        case pause
        /// Some nodes are killed, and restarted when the fault ends.
        case kill
        /// One node is killed, and restarted when the fault ends.
        case crash

        package static var names: [String] { allCases.map(\.rawValue) }
        package var affectsNetwork: Bool { self == .partition || self == .oneWay }

        /// The functions with which Jepsen records the start and the end.
        var functions: (start: String, end: String) {
            switch self {
            case .partition, .oneWay: ("start-partition", "stop-partition")
            case .pause: ("pause", "resume")
            case .kill, .crash: ("kill", "start")
            }
        }
    }

    let kind: Kind
    private(set) var actions: [Scenario.Action] = []
    package private(set) var text: String = ""
    package private(set) var start: Instant = .zero
    package private(set) var end: Instant?

    package var endText: String { kind.affectsNetwork ? "healed" : kind == .pause ? "resumed" : "restarted" }

    /// Its start and its end, as Jepsen records them.
    var changes: [(time: Instant, function: String, text: String)] {
        [(start, kind.functions.start, text)] + (end.map { [($0, kind.functions.end, endText)] } ?? [])
    }

    /// Plans the faults of a test, in which the network and the processes each alternate between a fault and none.
    ///
    /// Periods are uniform between zero and twice the interval. Deviation: none takes more than half of the test, and
    /// the first at most half as long, so that even a short test has a fault and a recovery from it.
    static func plan(_ options: TestOptions, seed: UInt64) -> [TestFault] {
        var (random, faults, limit) = (TestRandom(seed: ~seed), [TestFault](), Instant.zero + options.timeLimit)
        let longest = Double(min(options.faultInterval * 2, options.timeLimit / 2).nanoseconds)
        func period(_ share: Double) -> Interval { .nanoseconds(Int64(longest * share * random.fraction()) + 1) }
        let network = options.nodes.count > 1 ? options.faults.filter(\.affectsNetwork) : []
        var tracks = [network, options.faults.filter { !$0.affectsNetwork }].filter { !$0.isEmpty }.map {
            (kinds: $0, next: Instant.zero + period(0.5), isActive: false)
        }
        while let index = tracks.indices.min(by: { tracks[$0].next < tracks[$1].next }), tracks[index].next < limit {
            let now = tracks[index].next
            tracks[index].next = now + period(1)
            tracks[index].isActive.toggle()
            guard tracks[index].isActive else { continue }
            var fault = TestFault(random.element(of: tracks[index].kinds), among: options.nodes, &random)
            (fault.start, fault.end) = (now, min(tracks[index].next, limit))
            faults.append(fault)
        }
        return faults
    }

    /// The part of a planned fault that has happened by an instant, in a test whose workload began at `origin`.
    func shifted(to origin: Instant, until now: Instant) -> TestFault? {
        var fault = self
        fault.start = origin + (start - .zero)
        fault.end = end.map { origin + ($0 - .zero) }.flatMap { $0 <= now ? $0 : nil }
        return fault.start <= now ? fault : nil
    }

    private init(_ kind: Kind, among names: [String], _ random: inout TestRandom) {
        self.kind = kind
        func list(_ nodes: [Int]) -> String { nodes.map { names[$0] }.joined(separator: " ") }
        func target(_ nodes: [Int]) -> Scenario.Target {
            let targets = nodes.map { Scenario.Target.node(NodeID(UInt64($0 + 1))) }
            return targets.count == 1 ? targets[0] : .list(targets)
        }
        let (count, order) = (names.count, random.shuffled(Array(names.indices)))
        // One node, fewer than a third, and the largest part that is no majority.
        let sizes = [1, (count - 1) / 3, count / 2].filter { $0 > 0 }
        if kind == .partition, count > 2, random.number(sizes.count + 1) == 0 {
            // Every node hears from a majority, and no two from the same one. Of three, each hears only one other.
            let before = (count / 2 + 1) / 2
            let windows = order.indices.map { place in (place...place + before).map { order[$0 % count] } }
            // The services and the clients, which follow the nodes, belong to every group.
            actions =
                count == 3
                ? windows.map { .cut(Scenario.Links(from: target([$0[1]]), to: target([$0[0]]))) }
                : [.partition(.groups(windows.map { target($0 + [count, count + 1]) }))]
            let heard = count == 3 ? "the node before it" : "the \(2 * before) nearest nodes"
            text = "ring \(list(order)): each hears only from \(heard)"
        } else if kind.affectsNetwork {
            let size = random.element(of: sizes)
            let (few, others) = (order[..<size].sorted(), order[size...].sorted())
            actions = [.cut(Scenario.Links(from: target(few), to: target(others), isBothWays: kind == .partition))]
            text = "\(list(few)) \(kind == .partition ? "|" : "no longer reaches") \(list(others))"
        } else {
            let choices = [1, (count - 1) / 3, count / 2, count / 2 + 1, count, 1 + random.number(count)]
            let nodes = order[..<(kind == .crash ? 1 : random.element(of: choices.filter { $0 > 0 }))].sorted()
            actions = [kind == .pause ? .pause(target(nodes)) : .crash(target(nodes), .cleanly)]
            text = "\(list(nodes)) \(nodes.count == 1 ? "is" : "are") \(kind == .pause ? "paused" : "killed")"
        }
    }
}
