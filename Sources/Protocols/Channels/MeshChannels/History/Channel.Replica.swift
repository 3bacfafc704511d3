extension Channel {
    /// One node's replica of a channel: the causal graph of the applied batches, and the resulting CRDT states.
    package struct Replica: Sendable {
        var graph = CausalGraph()
        package internal(set) var contents = SortedMap<Bytes, Content>()
        var pending = PendingBatches()
        /// The batches that proved invalid, which the node must remove from its store if they were pending.
        var invalid: [Batch] = []
        var keys: AuthorKeys = AuthorKeys()

        package var waitingCount: Int { pending.count - pending.heldCount }

        /// The result of adding a batch.
        package enum AddResult: Sendable {
            /// These batches were applied: the new one, and any pending ones that it has unblocked.
            case applied([AppliedBatch])
            /// The batch is waiting for a missing dependency.
            case pending
            case duplicate
            /// The batch does not continue its author's operation numbers, so every node rejects it.
            case invalid
        }

        package struct AppliedBatch: Sendable {
            package let batch: Batch
            let index: Int
            /// Whether the author has signed another batch with the same operation number.
            package let isEquivocation: Bool
        }

        package init() {}

        /// Creates an author's next batch from edit requests, or returns `nil` if one has an invalid position.
        ///
        /// - Complexity: O(sizes of the edited texts and lists) for several requests, because each sees the effect of
        ///   the earlier ones.
        package func batch(_ requests: [EditRequest], by author: NodeID, time: Stamp, isTagged: Bool = false) -> Batch?
        {
            let requests = requests.count > 1 ? EditRequest.coalesced(requests) : requests
            let previous = graph.latest(of: author)
            let first = previous.map { graph.vertices[$0].last + 1 } ?? 1
            let branch = Int32(graph.nextBranch(after: previous))
            var number = first
            var operations: [Operation] = []
            var drafts = Drafts()
            for request in requests {
                let stream = request.stream
                let draft = requests.count > 1 ? drafts.index(for: request, in: contents) : nil
                let changes =
                    if let draft { drafts.changes(for: request, at: draft) } else { changes(for: request) }
                guard let changes else { return nil }
                for change in changes {
                    let referenced = change.translated({ graph.reference(to: $0, by: author, isTagged: isTagged) }) {
                        graph.references(to: $0, by: author, isTagged: isTagged)
                    }
                    guard let referenced else { return nil }
                    operations.append(Operation(stream, referenced))
                    if let draft {
                        let version = TotalOrderKey(stamp: .limit, author: author, number: number, hash: .none)
                        let dot = Dot(branch: branch, number: number)
                        let context = OperationContext(index: graph.vertices.count, dot: dot, version: version)
                        drafts.apply(change, at: draft, context, graph)
                    }
                    number += UInt32(change.count)
                }
            }
            if operations.isEmpty { operations.append(Operation(Bytes(), .pass)) }
            let previousHash = previous.map { graph.vertices[$0].hash } ?? .none
            var dependencies: [BatchHash] = []
            for head in graph.heads where Int(head) != previous { dependencies.append(graph.vertices[Int(head)].hash) }
            if dependencies.count > 1 { dependencies = Array(dependencies.sorted().prefix(Batch.dependencyLimit)) }
            return Batch(
                author: author, first: first, time: time, previous: previousHash, dependencies: dependencies,
                operations: operations)
        }

        private func changes(for request: EditRequest) -> [Change<Dot>]? {
            let (index, isPresent) = contents.position(of: request.stream)
            guard isPresent else { return Content().changes(for: request.edit, on: request.basis) }
            // Reading only the text avoids retaining the arrays of all other CRDTs for each keystroke.
            switch request.edit {
            case .type(let added, at: let offset): return contents.values[index].text.changes(typing: added, at: offset)
            case .erase(let offset, let count): return contents.values[index].text.changes(erasing: count, at: offset)
            case .write, .add, .reset, .insert, .remove, .append, .place, .drop, .at, .clear:
                return contents[at: index].changes(for: request.edit, on: request.basis)
            }
        }

        /// Applies a batch that this replica has just created, which is valid and has all of its dependencies.
        mutating func addLocal(_ batch: Batch) {
            // After a loss of stored data, pending batches may be waiting for the same batch.
            if pending.count > 0 { _ = add(batch) } else { _ = apply(batch) }
        }

        /// Applies a batch, or buffers it until all of its dependencies have been applied.
        package mutating func add(_ batch: Batch) -> AddResult {
            guard !graph.contains(batch) else { return .duplicate }
            #if MUTANTS
            if Mutant.causesNotAwaited.isEnabled { return .applied([applyReady(batch)]) }
            if Mutant.forkRefused.isEnabled, let last = graph.latest(of: batch.author),
                graph.vertices[last].last >= batch.first
            {
                return .invalid
            }
            #endif
            if graph.missing(for: batch) != nil {
                return pending.contains(batch) ? .duplicate : applyOrBuffer([batch], after: [])
            }
            guard graph.isValid(batch) else {
                invalid.append(batch)
                return .invalid
            }
            let applied = applyReady(batch)
            return applyOrBuffer(pending.release(after: batch.hash), after: [applied])
        }

        /// Applies or buffers batches, and then those that they unblock and the held ones that they wait for.
        private mutating func applyOrBuffer(_ batches: [Batch], after earlier: [AppliedBatch]) -> AddResult {
            var (ready, applied) = (batches, earlier)
            while let next = ready.popLast() {
                if let missing = graph.missing(for: next) {
                    if let held = pending.takeHeld(missing) { ready.append(held) }
                    pending.add(next, waitingFor: missing)
                    continue
                }
                guard graph.isValid(next) else {
                    invalid.append(next)
                    continue
                }
                guard graph.index(of: next.hash) == nil else { continue }
                applied.append(applyReady(next))
                ready += pending.release(after: next.hash)
            }
            return applied.isEmpty ? .pending : .applied(applied)
        }

        /// Applies a batch without checking its dependencies.
        mutating func applyReady(_ batch: Batch) -> AppliedBatch {
            let (index, isEquivocation) = apply(batch)
            return AppliedBatch(batch: batch, index: index, isEquivocation: isEquivocation)
        }

        private mutating func apply(_ batch: Batch) -> (index: Int, isEquivocation: Bool) {
            let added = graph.add(batch)
            applyOperations(of: batch, at: added.index)
            return added
        }

        /// Applies the operations of a batch that is in the graph.
        mutating func applyOperations(of batch: Batch, at index: Int) {
            let vertex = graph.vertices[index]
            var number = batch.first
            for operation in batch.operations {
                if let change = graph.resolve(operation.change, in: index) {
                    let version = TotalOrderKey(
                        stamp: vertex.stamp, author: batch.author, number: number, hash: batch.hash)
                    let context = OperationContext(
                        index: index, dot: Dot(branch: vertex.branch, number: number), version: version,
                        date: vertex.date)
                    contents[operation.stream, default: Content()].apply(change, context, graph)
                }
                number += UInt32(operation.change.count)
            }
        }
    }
}
