/// The changes that messages make to the tree; see ``Plumtree/ReferenceSelector``.
extension Plumtree.Node {
    /// Prunes the link that delivered a duplicate, unless that might split the tree.
    mutating func pruneIfRedundant(_ peer: NodeID, duplicateOf index: Int, at now: Instant, into outbox: inout Effects)
    {
        // A peer that pushes over a lazy link may have missed the prune.
        var isRedundant = !isEager(peer)
        // Without new messages there are no references, and a neighbour that catches up would keep all its links.
        if recent[index].id == references.current || references.isIdle(at: now, window: settings.referenceWindow) {
            // The link closes a cycle only if the first copy came over another link that is still in the tree.
            isRedundant = isRedundant || recent[index].value.parent.map { $0 != peer && isEager($0) } ?? true
        }
        #if MUTANTS
        if Mutant.everyMessageChangesTree.isEnabled { isRedundant = true }
        #endif
        guard isRedundant else { return }
        setEager(false, peer)
        outbox.send(.prune, to: peer)
    }

    /// Adds the link over which the first copy of a message was pushed to the tree, if the message is the reference.
    mutating func adoptParent(_ peer: NodeID, of message: Broadcast.MessageID, into outbox: inout Effects) {
        #if MUTANTS
        if Mutant.everyMessageChangesTree.isEnabled { return setEager(true, peer) }
        #endif
        guard message == references.current, isLinked(to: peer), !isEager(peer) else { return }
        setEager(true, peer)
        // A prune may be on its way to the peer.
        outbox.send(.graft(nil), to: peer)
    }

    /// Replaces the eager link to the parent with a lazy link that offers a much shorter path.
    ///
    /// Source: "Epidemic Broadcast Trees", 3.8.
    mutating func optimizeTree(_ index: Int, _ hops: Int, _ peer: NodeID, into outbox: inout Effects) {
        guard let parent = recent[index].value.parent, parent != peer,
            recent[index].value.hops - (hops + 1) >= settings.optimizationThreshold, isLinked(to: peer),
            recent[index].id == references.current, references.hasStableOrigin, isEager(parent)
        else { return }
        recent[index].value.parent = peer
        recent[index].value.hops = hops + 1
        setEager(true, peer)
        setEager(false, parent)
        outbox.send(.graft(nil), to: peer)
        outbox.send(.prune, to: parent)
    }

    /// Requests a missing message; only the request for a reference adds the link to the tree.
    mutating func request(_ index: Int, from peer: NodeID, into outbox: inout Effects) {
        var changesTree = recent[index].value.isReference
        #if MUTANTS
        if Mutant.everyMessageChangesTree.isEnabled { changesTree = true }
        #endif
        for link in links.indices where links[link].peer == peer {
            if changesTree { links[link].isEager = true }
            links[link].needsPrune = !links[link].isEager
        }
        outbox.send(.graft(recent[index].id), to: peer)
    }

    /// Follows the requests over each lazy link with one prune, because a graft makes the link eager at the peer.
    mutating func pruneAfterRequests(into outbox: inout Effects) {
        for link in links.indices where links[link].needsPrune {
            links[link].needsPrune = false
            outbox.send(.prune, to: links[link].peer)
        }
    }

    private func isEager(_ peer: NodeID) -> Bool { links.contains { $0.peer == peer && $0.isEager } }
}
