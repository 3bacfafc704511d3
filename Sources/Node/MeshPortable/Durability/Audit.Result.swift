package import MeshCore

extension Audit {
    /// What an audit has found.
    package struct Result: Sendable {
        package let view: ClusterView
        /// Later writes may not be counted.
        package let startTime: Instant
        /// Whether it has relied on no earlier audit.
        let isThorough: Bool
        private(set) var endTime: Instant = .zero
        /// In the order of their kinds.
        package private(set) var counts: [CopyCount] = []
        /// The number of holdings, held or not, which determines the cost.
        private(set) var itemCount: Int = 0
        private(set) var summary: Summary = Summary()
        /// By the raw value of their kind.
        private(set) var receipts: [SortedMap<NodeID, ReplicaCount.Receipt>] = DataKind.allCases.map { _ in .init() }
        private var dependencies: [[Obstacle]] = DataKind.allCases.map { _ in [] }
        /// The holdings with a label that no other node has confirmed, each without the subject among its replicas.
        private var exposed: [Holding] = []
        /// The connected peers that are to get something which no other node has confirmed, apart from the log.
        private(set) var recipients: SortedSet<NodeID> = SortedSet()
        private var secretCounts: (announced: Int, listed: Int) = (0, 0)

        init(view: ClusterView, startTime: Instant, isThorough: Bool) {
            (self.view, self.startTime, self.isThorough) = (view, startTime, isThorough)
        }

        mutating func add(
            _ kind: DataKind, _ inventory: Inventory, _ replicas: [ReplicaCount], digests: [UInt64], of subject: NodeID,
            at now: Instant
        ) {
            let (holdings, index) = (inventory.holdings, Int(kind.rawValue))
            let count = CopyCount(kind, holdings: holdings, replicas: replicas)
            counts.insert(count, at: counts.count { $0.kind.rawValue < kind.rawValue })
            (dependencies[index], endTime) = (inventory.dependencies, now)
            itemCount += holdings.count
            summary.add(holdings, count, on: subject)
            for replica in replicas { receipts[index][replica.node] = replica.receipt(digests: digests) }
            for var holding in count.onlyHereIndices.map({ holdings[$0] }) where !holding.label.isEmpty {
                holding.replicas.removeAll { $0 == subject }
                exposed.append(holding)
            }
            for index in count.onlyHereIndices where kind != .store && holdings[index].wantedCopies > 1 {
                for peer in holdings[index].recipients where view.connected.contains(peer) { recipients.insert(peer) }
            }
            secretCounts.announced += inventory.secretCount
            secretCounts.listed += holdings.count { $0.isSecret }
        }

        mutating func addFailure(of kind: DataKind, _ reason: String, at now: Instant) {
            let cause: String = "its \(kind.name) could not be counted (\(reason))"
            (dependencies[Int(kind.rawValue)], endTime) = ([Obstacle(cause: cause, remedy: "see its problems")], now)
        }

        /// Whether every kind could be listed.
        var isComplete: Bool { counts.count == DataKind.allCases.count }

        /// Why the node cannot be taken out now, without repetitions.
        package var obstacles: [Obstacle] {
            (counts.flatMap { $0.obstacles } + dependencies.joined()).reduce(into: []) {
                if !$0.contains($1) { $0.append($1) }
            }
        }

        /// Returns what would be lost without the subject, as far as a member may learn it.
        ///
        /// The replicated log is omitted, because consensus commits a removal only after all earlier entries.
        package func losses(for asker: NodeID) -> LossReport {
            var report = LossReport()
            var texts: [String] = counts.filter { $0.kind != .store && $0.onlyHere.count > 0 }.map {
                "no other node has confirmed \($0.kind.describe(count: $0.onlyHere.count))"
            }
            for kind in DataKind.allCases where kind != .store {
                texts += dependencies[Int(kind.rawValue)].map {
                    kind == .channels ? "a channel depends on it, as \"mesh status\" on that node shows" : $0.cause
                }
            }
            for text in texts where !report.texts.contains(text) { report.texts.append(text) }
            for holding in exposed {
                if holding.isSecret, asker != view.own, !holding.replicas.contains(asker) {
                    report.hiddenCount += 1
                } else if holding.replicas.isEmpty {
                    report.lost.append(holding.id)
                } else {
                    report.incomplete.append(holding.id)
                }
            }
            report.announcedSecretCount = secretCounts.announced
            report.checkedSecretCount = secretCounts.listed
            return report
        }
    }

    /// What the other nodes keep of a node's last audit, for the case that it is removed while it is down.
    ///
    /// It has only numbers, so it reveals no names and seldom changes.
    package struct Summary: Equatable, Sendable {
        /// The number of secret holdings that another node has confirmed, and of the others.
        private(set) var sharedSecretCount: Int = 0
        private(set) var exposedSecretCount: Int = 0
        /// The number of holdings without a label and another replica, by the raw value of their kind.
        private var soleCounts: [Int] = DataKind.allCases.map { _ in 0 }

        package init() {}

        fileprivate mutating func add(_ holdings: [Holding], _ count: CopyCount, on node: NodeID) {
            let exposed: [Holding] = count.onlyHereIndices.map { holdings[$0] }
            exposedSecretCount += exposed.count { $0.isSecret }
            sharedSecretCount += holdings.count { $0.isSecret } - exposed.count { $0.isSecret }
            // Every member has the log and the gossip state, whichever replicas are counted.
            guard count.kind != .store, count.kind != .gossip else { return }
            soleCounts[Int(count.kind.rawValue)] = exposed.count { $0.label.isEmpty && $0.replicas == [node] }
        }

        /// What only the node had, each as a clause.
        var losses: [String] {
            DataKind.allCases.filter { soleCounts[Int($0.rawValue)] > 0 }.map {
                "at its last count it was the only replica of \($0.describe(count: soleCounts[Int($0.rawValue)]))"
            }
        }

        package var encoded: Bytes {
            var writer = WireWriter()
            for count in [sharedSecretCount, exposedSecretCount] + soleCounts { writer.number(count) }
            return Bytes(writer.take())
        }

        /// Decodes a summary; a missing number is zero.
        package init(decoding bytes: Bytes?) {
            var reader = WireReader(bytes ?? Bytes())
            sharedSecretCount = Int(clamping: (try? reader.number()) ?? 0)
            exposedSecretCount = Int(clamping: (try? reader.number()) ?? 0)
            soleCounts = DataKind.allCases.map { _ in Int(clamping: (try? reader.number()) ?? 0) }
        }
    }
}
