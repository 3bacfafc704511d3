extension Channel {
    /// Who holds what durably, and which appends wait for that.
    struct Holders: Sendable {
        struct Holder: Sendable {
            /// The number of the member's latest receipt.
            var number: UInt64 = 0
            /// The batches that the member holds.
            var cut = Cut()
            /// Batches of its latest receipt that are not known here.
            var missing: [Mark] = []
            /// The batches that were here when it last lacked some, and when that was; `nil` if it holds everything.
            ///
            /// Receipts for less do not count, so that no liar delays forgetting for longer than a silent member.
            var debt: (cut: Cut, since: Instant)?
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
            holder.resolve(graph)
            members[receipt.author] = holder
        }

        /// Looks again for batches that receipts name.
        mutating func resolve(_ graph: Graph) {
            for place in 0..<members.count where !members.values[place].missing.isEmpty {
                members[at: place].resolve(graph)
            }
        }

        /// Notes since when members owe receipts.
        mutating func review(_ list: [NodeID], _ graph: Graph, at now: Instant) {
            let all = Cut(everythingIn: graph)
            for member in list {
                var holder = members[member] ?? Holder()
                if let debt = holder.debt, !holder.cut.covers(debt.cut) { continue }
                holder.debt = holder.cut.covers(all) ? nil : (all, now)
                members[member] = holder
            }
        }

        /// Whether a member has owed a receipt since before a time.
        func isSilent(_ member: NodeID, since time: Instant) -> Bool {
            guard let holder = members[member], let debt = holder.debt else { return false }
            return debt.since < time && !holder.cut.covers(debt.cut)
        }

        /// The batches that all of some members hold.
        func cut(heldBy list: [NodeID], _ graph: Graph) -> Cut {
            var cut = Cut(everythingIn: graph)
            #if MUTANTS
            if Mutant.batchForgottenEarly.isPlanted { return cut }
            #endif
            for member in list { cut.limit(to: members[member]?.cut ?? Cut()) }
            return cut
        }

        /// The number of members besides this one that hold a batch.
        func count(holding place: Int, except id: NodeID, _ graph: Graph) -> Int {
            let vertex = graph.vertices[place]
            return zip(members.keys, members.values).count { $0 != id && $1.cut.contains(vertex) }
        }
    }
}

extension Channel.Holders.Holder {
    /// Adds what known batches had seen.
    fileprivate mutating func resolve(_ graph: Channel.Graph) {
        missing.removeAll { mark in
            guard let place = graph.place(of: mark) else { return false }
            cut.add(place, in: graph)
            return true
        }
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
