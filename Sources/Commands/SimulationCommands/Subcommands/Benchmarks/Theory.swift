import Foundation
import MeshCore
import Scenarios

/// The values that the literature predicts for a setting.
///
/// The manual's page on convergence cites the sources. Floating point is acceptable here because no simulation depends
/// on the results.
struct Theory {
    /// The statistic of the measured times that the formula predicts.
    enum Statistic: String {
        case mean, p50
    }

    /// A time in milliseconds, or in rounds.
    struct Time {
        var value: Double
        var statistic: Statistic
        /// The formula as text, shown below a table.
        var formula: String
    }

    /// The predicted time for each of the family's measures; `nil` where there is no formula.
    var times: [Time?]
    /// The mean-field prediction for the same rules, which avoids the formula's simplifications.
    var expected: Double?
    var messages: Double?
    var duplicates: Double?
    /// The formulas for messages and duplicates, as text.
    var loadFormula: String?

    init(_ subject: ConvergenceProtocol, _ setting: Convergence.Experiment) {
        times = setting.family.measures.map { _ in nil }
        guard subject.hasFormulas else { return }
        switch setting.family {
        case .push: setPush(setting, rounds: .max)
        case .keyValueRounds: setPush(setting, rounds: Self.pushRounds(setting))
        case .pushPull: setPushPull(setting)
        case .keyValue, .journal: setKeyValue(setting)
        case .antiEntropy: setAntiEntropy(setting)
        case .broadcast: setBroadcast(setting)
        case .plumtree: setTree(setting)
        case .swim: setSwim(setting)
        }
    }

    private static func deliveryRate(_ setting: Convergence.Experiment) -> Double {
        1 - Double(setting.loss.millionths) / 1e6
    }

    /// The term of the push protocol's round count that grows with N: log_(1+f) N + ln N / f, for f peers reached per
    /// round.
    static func pushGrowth(nodes: Double, reached: Double) -> Double {
        log(nodes) / log(1 + reached) + log(nodes) / reached
    }

    /// The term of the push-pull protocol's round count that grows with N.
    ///
    /// Without loss the tail is short, because uninformed nodes pull too: each round raises the uninformed fraction to
    /// the power 1 + f. With loss some pulls fail, and the tail decays like that of push.
    static func callGrowth(nodes: Double, calls: Double, deliveryRate: Double) -> Double {
        let growth = log(nodes) / log(1 + calls * deliveryRate * (1 + deliveryRate))
        let pullFailureRate = 1 - deliveryRate * deliveryRate
        guard pullFailureRate > 0 else { return growth + log(log(nodes)) / log(1 + calls) }
        return growth + log(nodes) / (calls * (deliveryRate - log(pullFailureRate)))
    }

    /// The O(1) term of the literature: the expected rounds minus the growing term, for large N.
    ///
    /// It varies slightly with N because rounds are discrete, so this is the mean from a million to a billion nodes.
    static func constant(beyondGrowth: (_ nodes: Double) -> Double) -> Double {
        let sizes = (0..<60).map { pow(10, 6 + Double($0) / 20) }
        return sizes.reduce(0) { $0 + beyondGrowth($1) } / Double(sizes.count)
    }

    private mutating func setPush(_ setting: Convergence.Experiment, rounds: Int) {
        let nodes = Double(setting.nodes)
        let reached = Double(setting.fanout) * Self.deliveryRate(setting)
        switch setting.topology {
        case .full, .regions:
            let constant = Self.constant {
                MeanField.pushes(nodes: $0, reached: reached) - Self.pushGrowth(nodes: $0, reached: reached)
            }
            times[0] = Time(
                value: Self.pushGrowth(nodes: nodes, reached: reached) + constant, statistic: .mean,
                formula: "log_(1+f) N + ln N / f + c rounds, f = fanout x delivery rate, c = 0.8 to 1.2 by f")
            expected = MeanField.spread(setting, interval: 1, rounds: rounds)
            if rounds == .max {
                messages = log(nodes) / Self.deliveryRate(setting) + 0.5772
                duplicates = log(nodes) + 0.5772 - 1
                loadFormula = "ln N + 0.58 copies that arrive"
            } else {
                setCopies(setting)
            }
        case .ring, .tree: setFlood(setting, hop: 1)
        }
    }

    private mutating func setPushPull(_ setting: Convergence.Experiment) {
        guard setting.topology == .full || setting.topology == .regions else { return }
        let deliveryRate = Self.deliveryRate(setting)
        let calls = Double(max(setting.fanout, 1))
        let constant = Self.constant {
            MeanField.calls(nodes: $0, calls: calls, deliveryRate: deliveryRate)
                - Self.callGrowth(nodes: $0, calls: calls, deliveryRate: deliveryRate)
        }
        let growth = Self.callGrowth(nodes: Double(setting.nodes), calls: calls, deliveryRate: deliveryRate)
        times[0] = Time(
            value: growth + constant, statistic: .mean,
            formula: "log_(1+2f) N + log_(1+f) ln N + c rounds; with loss the tail is ln N / decay")
        expected = MeanField.calls(
            nodes: Double(setting.nodes), calls: min(calls, Double(setting.nodes - 1)), deliveryRate: deliveryRate)
    }

    /// Predicts anti-entropy at random times: k informed nodes meet the other N - k at a rate of 2 k (N - k) / (N - 1)
    /// per round.
    private mutating func setAntiEntropy(_ setting: Convergence.Experiment) {
        guard setting.topology == .full || setting.topology == .regions else { return }
        times[0] = Time(
            value: (log(Double(setting.nodes)) + 0.5772) / pow(Self.deliveryRate(setting), 3), statistic: .mean,
            formula: "ln N + 0.58 rounds, divided by the share of exchanges whose three messages arrive")
    }

    private mutating func setKeyValue(_ setting: Convergence.Experiment) {
        let interval = 200.0
        switch setting.topology {
        case .full, .regions:
            if setting.topology == .full {
                expected = MeanField.spread(setting, interval: 200, rounds: Self.pushRounds(setting))
            }
            if setting.topology == .full, setting.nodes >= 50 {
                let reached = Double(setting.fanout) * Self.deliveryRate(setting)
                times[0] = Time(
                    value: Self.floodAndPushes(nodes: Double(setting.nodes), reached: reached, interval: interval),
                    statistic: .mean,
                    formula: "ln N / ln f hops + g sum (1 - e^(-N u e^(-f r))), r = 0, 1, ...; u = e^(-f (1 - u))")
            }
            setCopies(setting)
        case .ring, .tree: setFlood(setting, hop: 1)
        }
    }

    /// The time for a flood, in which every node forwards an update at once, plus periodic pushes that reach the rest.
    ///
    /// The flood misses a fraction u of the nodes, and each later round of pushes misses a fraction e^-f of those N u
    /// nodes. A fanout too small to flood takes 2 ln N g / f, like periodic pushes alone.
    static func floodAndPushes(nodes: Double, reached: Double, interval: Double) -> Double {
        guard reached > 1.1 else { return 2 * log(nodes) * interval / reached }
        var left = exp(-reached)
        for _ in 0..<1_000 { left = exp(-reached * (1 - left)) }
        var rounds = 0.0
        var uninformed = nodes * left
        while uninformed > 1e-9 {
            rounds += 1 - exp(-uninformed)
            uninformed *= exp(-reached)
        }
        return log(nodes) / log(reached) + interval * rounds
    }

    /// Predicts a flood in which each node forwards to all neighbours at once, so that updates take shortest paths.
    private mutating func setFlood(_ setting: Convergence.Experiment, hop: Double) {
        guard setting.loss == .zero, setting.fanout >= (setting.topology == .ring ? 2 : 3) else { return }
        let isRing = setting.topology == .ring
        let hops = isRing ? Double(setting.nodes / 2) : Self.treeEccentricity(setting.nodes)
        times[0] = Time(
            value: hops * hop, statistic: .mean,
            formula: isRing ? "N / 2 hops" : "the distance to the farthest leaf, averaged over the writers")
        messages = isRing ? 1 + 1 / Double(setting.nodes) : 1 - 1 / Double(setting.nodes)
        duplicates = isRing ? 2 / Double(setting.nodes) : 0
        loadFormula = "one copy per edge"
    }

    /// The average distance, in hops, from a node of a binary tree in heap order to the farthest one.
    static func treeEccentricity(_ nodes: Int) -> Double {
        func depth(_ index: Int) -> Int { (Int.bitWidth - 1) - index.leadingZeroBitCount }
        let height = depth(nodes)
        var sum = 0
        for index in 1...nodes {
            // From a node on the left the farthest leaf is on the right, one level higher if the last leaf is on the
            // left.
            let isLeft = index > 1 && (index >> (depth(index) - 1)) == 2
            let lastIsLeft = nodes > 1 && (nodes >> (height - 1)) == 2
            let other = index == 1 ? height : (isLeft && lastIsLeft ? height - 1 : height)
            sum += depth(index) + max(other, 0)
        }
        return Double(sum) / Double(nodes)
    }

    /// Predicts a flood over the links of `Broadcast.Settings.degree`, which span powers of b on a ring.
    ///
    /// A path follows the base-b digits of the distance, each at most b / 2.
    private mutating func setBroadcast(_ setting: Convergence.Experiment) {
        guard setting.topology == .full || setting.topology == .regions else { return setFlood(setting, hop: 1) }
        let digits = setting.fanout
        guard setting.loss == .zero, setting.nodes > 2 * digits + 1 else { return }
        var base = 2
        while pow(Double(base), Double(digits)) < Double(setting.nodes) { base += 1 }
        if setting.topology == .full {
            times[0] = Time(
                value: Double(Self.ringEccentricity(setting.nodes, base: base, digits: digits)), statistic: .p50,
                formula: "the farthest node, at most F floor(b / 2) hops; b the F-th root of N, rounded up")
        }
        messages = Double(2 * digits - 1)
        duplicates = Double(2 * digits - 2)
        loadFormula = "over every link but the incoming one: RMR = 2 F - 2"
    }

    /// Predicts a spanning tree, which the first flood selects from a random graph with F + 1 links per node.
    private mutating func setTree(_ setting: Convergence.Experiment) {
        guard setting.topology == .full, setting.loss == .zero, setting.nodes > setting.fanout + 2 else { return }
        let nodes = Double(setting.nodes)
        let fanout = Double(setting.fanout)
        if setting.fanout >= 2, setting.nodes >= 50 {
            times[0] = Time(
                value: (log(nodes) + log(log(nodes))) / log(fanout), statistic: .mean,
                formula: "log_F N + log_F ln N hops, the depth of a random graph of F + 1 links per node")
        }
        expected = MeanField.hops(setting)
        messages = fanout
        duplicates = 0
        loadFormula = "one payload, and an id over each of the F - 1 lazy links: RMR = 0"
    }

    /// The distance, in hops, to the farthest node of a ring with links at the powers of a base; equal for all nodes.
    static func ringEccentricity(_ nodes: Int, base: Int, digits: Int) -> Int {
        var hops = [Int](repeating: -1, count: nodes)
        hops[0] = 0
        var reached = [0]
        var next = 0
        while next < reached.count {
            let index = reached[next]
            next += 1
            var distance = 1
            for _ in 0..<digits {
                for far in [(index + distance) % nodes, (index + nodes - distance % nodes) % nodes]
                where hops[far] < 0 {
                    hops[far] = hops[index] + 1
                    reached.append(far)
                }
                distance *= base
            }
        }
        return hops[reached[reached.count - 1]]
    }

    private mutating func setSwim(_ setting: Convergence.Experiment) {
        let period = 1_000.0
        let reached = Double(setting.fanout) * Self.deliveryRate(setting)
        let nodes = Double(setting.nodes)
        let suspicion = (1 + log(2)) * period
        let refuting = 4 * max(1, log10(nodes)) * period
        let spreading = 2 * log(nodes) * 200 / reached
        times[0] = Time(value: suspicion, statistic: .p50, formula: "first suspicion: (1 + ln 2) T'")
        times[1] = Time(value: suspicion + refuting, statistic: .p50, formula: "first dead: + S = 4 max(1, lg N) T'")
        if setting.topology == .full {
            times[3] = Time(
                value: suspicion + refuting + spreading, statistic: .p50, formula: "all know: + 2 ln N g / f")
        }
        guard setting.loss == .zero else { return }
        messages = 2
        loadFormula = "2 messages per period: a ping and its ack"
    }

    private mutating func setCopies(_ setting: Convergence.Experiment) {
        guard setting.nodes - 1 > setting.fanout else { return }
        let copies = Double(setting.fanout * Self.pushRounds(setting))
        messages = copies
        duplicates = max(copies * Self.deliveryRate(setting) - 1, 0)
        loadFormula = "ln N + 4 copies are sent per node, in whole rounds of F"
    }

    /// The number of times that a `Gossip` node pushes the same update.
    static func pushRounds(_ setting: Convergence.Experiment) -> Int {
        let peers = setting.nodes - 1
        guard peers > setting.fanout else { return 1 }
        let logarithm = Int.bitWidth - peers.leadingZeroBitCount
        return ((logarithm * 7 + 9) / 10 + 4 + setting.fanout - 1) / setting.fanout
    }
}

/// A mean-field model of rumor spreading: the expected number of uninformed nodes, hop by hop.
///
/// The probability that a node hears the rumor depends on the number of pushes. Spreading ends when the last nodes that
/// were missed by chance have heard it; their number is approximately Poisson distributed.
enum MeanField {
    /// The expected number of rounds until all nodes are informed, if each informed node reaches `reached` others per
    /// round.
    static func pushes(nodes: Double, reached: Double) -> Double {
        let isMissed = max(1 - reached / (nodes - 1), 0)
        return rounds(nodes) { pow(isMissed, nodes - $0) }
    }

    /// The expected number of rounds until all nodes are informed, if every node calls peers and both sides learn.
    static func calls(nodes: Double, calls: Double, deliveryRate: Double) -> Double {
        let isMissed = max(1 - calls * deliveryRate / (nodes - 1), 0)
        return rounds(nodes) { uninformed in
            let informed = nodes - uninformed
            return pow(isMissed, informed)
                * pow(max(1 - deliveryRate * deliveryRate * informed / (nodes - 1), 0), calls)
        }
    }

    /// - Parameter left: Given the number of uninformed nodes, the fraction of them that is still uninformed after a
    ///   round.
    private static func rounds(_ nodes: Double, left: (Double) -> Double) -> Double {
        var uninformed = nodes - 1
        var rounds = 0.0
        while uninformed > 1e-9, rounds < 10_000 {
            rounds += 1 - exp(-uninformed)
            uninformed *= left(uninformed)
        }
        return rounds
    }

    /// The expected number of hops to the farthest node of a random graph in which each node has F + 1 links.
    ///
    /// This accounts for hops being discrete, which the formula's logarithms ignore. With 1, 1 + 5, 1 + 5 + 20, ...
    /// paths from the sender, the probability that all of them miss a node is e^(-paths / N).
    static func hops(_ setting: Convergence.Experiment) -> Double {
        let nodes = Double(setting.nodes)
        let fanout = Double(setting.fanout)
        var paths = 1.0
        var next = fanout + 1
        var hops = 0.0
        while hops < 1_000 {
            let uninformed = (nodes - 1) * exp(-paths / nodes)
            guard uninformed > 1e-9 else { break }
            hops += 1 - exp(-uninformed)
            paths += next
            next *= fanout
        }
        return hops
    }

    /// The expected number of hops until all nodes are informed.
    ///
    /// - Parameters:
    ///   - interval: The number of hops between two pushes of a node.
    ///   - rounds: The number of times that each node pushes.
    static func spread(_ setting: Convergence.Experiment, interval: Int, rounds: Int) -> Double? {
        let nodes = Double(setting.nodes)
        let deliveryRate = 1 - Double(setting.loss.millionths) / 1e6
        let fanout = min(Double(setting.fanout), nodes - 1)
        let isMissed = 1 - fanout * deliveryRate / (nodes - 1)
        // In its first push, a state machine skips the node from which it received the update.
        let isMissedFirst =
            setting.family.isModel || fanout > nodes - 2 ? isMissed : 1 - fanout * deliveryRate / (nodes - 2)
        var newlyInformed = [1.0]
        var uninformed = [nodes - 1]
        // Spreading ends some time after the last push of the last node to be informed.
        while newlyInformed.count < 200_000 {
            let now = newlyInformed.count - 1
            var pushing = 0.0
            var index = now
            var left = rounds
            if now > 0, left > 0 {
                index -= interval
                left -= 1
            }
            while index >= 0 && left > 0 {
                pushing += newlyInformed[index]
                index -= interval
                left -= 1
            }
            let first = now > 0 ? pow(max(isMissedFirst, 0), newlyInformed[now]) : 1
            let next = uninformed[now] * first * pow(max(isMissed, 0), pushing)
            newlyInformed.append(uninformed[now] - next)
            uninformed.append(next)
            if next < 1e-9 { break }
            if rounds != .max, now > interval * rounds,
                newlyInformed[max(now - interval * rounds, 0)...].allSatisfy({ $0 < 1e-12 })
            {
                break
            }
        }
        // Only nodes that the pushes reach count; the others are repaired by other means.
        let neverReached = uninformed.last ?? 0
        return uninformed.reduce(0) { $0 + 1 - exp(-($1 - neverReached)) }
    }
}
