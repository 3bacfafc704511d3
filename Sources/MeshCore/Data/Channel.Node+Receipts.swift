extension Channel {
    /// Who holds what durably, and which appends wait for that.
    struct Holders: Sendable {
        struct Holder: Sendable {
            /// The number of the member's latest receipt.
            var number: UInt64 = 0
            /// The last number on each branch that the member holds.
            var clock: [UInt32] = []
            /// Batches of its latest receipt that are not known here.
            var missing: [Mark] = []
            /// The time since when it owes a receipt; `nil` if it holds everything.
            var owing: Instant?
            /// The time since when its receipts name batches that are not known here.
            var ahead: Instant?
        }

        struct Open: Sendable {
            let id: UInt64
            let mark: Mark
            /// The number of other members that must hold the batch.
            let others: Int
        }

        private(set) var members = SortedMap<NodeID, Holder>()
        var open: [Open] = []

        /// Takes a receipt that is newer than the member's last one.
        mutating func note(_ receipt: Receipt, _ graph: Graph) {
            var holder = members[receipt.author] ?? Holder()
            holder.number = receipt.number
            holder.missing = receipt.seen
            holder.owing = nil
            holder.resolve(graph)
            members[receipt.author] = holder
        }

        /// Looks again for batches that receipts name.
        mutating func resolve(_ graph: Graph) {
            for place in 0..<members.count where !members.values[place].missing.isEmpty {
                members[at: place].resolve(graph)
            }
        }

        /// Forgets what depends on the order of branches; the receipts follow again.
        mutating func forgetClocks() { members = SortedMap() }

        /// Notes since when members owe receipts for the latest batches, and since when they hold unknown ones.
        mutating func review(_ list: [NodeID], _ graph: Graph, at now: Instant) {
            for member in list {
                var holder = members[member] ?? Holder()
                let isBehind = graph.heads.contains { head in
                    let vertex = graph.vertices[Int(head)]
                    return Int(vertex.branch) >= holder.clock.count || holder.clock[Int(vertex.branch)] < vertex.last
                }
                holder.owing = isBehind ? holder.owing ?? now : nil
                holder.ahead = holder.missing.isEmpty ? nil : holder.ahead ?? now
                members[member] = holder
            }
        }

        /// Whether a member has owed a receipt since before a time.
        func isSilent(_ member: NodeID, since time: Instant) -> Bool {
            members[member]?.owing.map { $0 < time } ?? false
        }

        /// Whether a member besides one has held batches that are not known here since before a time.
        func isAnyAhead(except peer: NodeID, since time: Instant) -> Bool {
            zip(members.keys, members.values).contains { $0 != peer && $1.ahead.map { $0 < time } ?? false }
        }

        /// The batches that all of some members hold.
        func cut(heldBy list: [NodeID], _ graph: Graph) -> Cut {
            var cut = Cut(everythingIn: graph)
            #if MUTANTS
            if Mutant.batchForgottenEarly.isPlanted { return cut }
            #endif
            for member in list { cut.limit(to: members[member]?.clock ?? []) }
            return cut
        }

        /// The number of members besides this one that hold a batch.
        func count(holding place: Int, except id: NodeID, _ graph: Graph) -> Int {
            let vertex = graph.vertices[place]
            var count = 0
            for (member, holder) in zip(members.keys, members.values) where member != id {
                if Int(vertex.branch) < holder.clock.count, holder.clock[Int(vertex.branch)] >= vertex.last {
                    count += 1
                }
            }
            return count
        }
    }
}

extension Channel.Holders.Holder {
    /// Adds what known batches had seen.
    fileprivate mutating func resolve(_ graph: Channel.Graph) {
        missing.removeAll { mark in
            guard let place = graph.place(of: mark) else { return false }
            while clock.count < graph.branches.count { clock.append(0) }
            for branch in 0..<clock.count {
                let number = graph.clock(of: place, branch)
                if number > clock[branch] { clock[branch] = number }
            }
            return true
        }
        if missing.isEmpty { ahead = nil }
    }
}

extension Channel.Node {
    /// Reports the appends that enough members hold.
    ///
    /// It stands behind the records of the same step, so that a report leaves the node when they are durable.
    mutating func confirm(into outbox: inout Effects) {
        guard !holders.open.isEmpty else { return }
        var left: [Channel.Holders.Open] = []
        for open in holders.open {
            // An unsigned batch is not stored yet.
            guard let place = copy.graph.place(of: open.mark), !isUnsigned(open.mark) else {
                left.append(open)
                continue
            }
            #if MUTANTS
            let isEager = Mutant.sentCountedAsHeld.isPlanted
            let count = isEager ? members.count - 1 : holders.count(holding: place, except: id, copy.graph)
            #else
            let count = holders.count(holding: place, except: id, copy.graph)
            #endif
            if count >= open.others {
                outbox.output(.held(id: open.id, open.mark, by: count))
            } else {
                left.append(open)
            }
        }
        holders.open = left
    }

    private func isUnsigned(_ mark: Channel.Mark) -> Bool {
        (0..<unsigned.count).contains { unsigned[$0].mark == mark }
    }

    mutating func setReceiptTimer(at now: Instant, into outbox: inout Effects) {
        guard !hasReceiptTimer else { return }
        hasReceiptTimer = true
        outbox.setTimer(.receipt, at: now + settings.receipt)
    }

    /// Writes a receipt for everything here, unless the last one says the same.
    mutating func handleReceiptTimer(at now: Instant, into outbox: inout Effects) {
        hasReceiptTimer = false
        guard !copy.graph.heads.isEmpty, members.position(of: id).isPresent else { return }
        // Something of this node is not durable yet.
        guard unsigned.isEmpty else { return setReceiptTimer(at: now, into: &outbox) }
        // Forks made more heads than a receipt can name. The rest follows when a batch has joined them.
        let heads = copy.graph.heads.map { copy.graph.vertices[Int($0)].mark }.sorted().prefix(Channel.Batch.seenLimit)
        let last = comparer.replica.store.item(Channel.Item(Channel.Receipt(author: id, number: 0, seen: [])).name)
        if case .receipt(let receipt)? = last?.kind, receipt.seen == Array(heads) { return }
        let number = holders.members[id]?.number ?? 0
        let receipt = Channel.Receipt(author: id, number: number + 1, seen: Array(heads))
        unsigned.append(Channel.Item(receipt))
        outbox.output(.sign(receipt.mark))
    }
}
