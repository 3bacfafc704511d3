// The version of metadata is the incarnation at which it was published, as in memberlist, where metadata is part of the
// alive message. Deviation: here it is separate from claims and sent only after a change, so that a refutation does not
// carry up to 512 bytes to every member.

extension Swim {
    /// A metadata change that is still being disseminated.
    struct NoticeRumor: Sendable {
        var node: NodeID
        var stamp: MetadataVersion
    }
}

extension Swim.Node {
    /// Returns a member's latest known metadata, or `nil` if there is none.
    ///
    /// - Complexity: O(log n) in the number of members with metadata.
    public func metadata(of node: NodeID) -> Swim.Metadata? { notices[node]?.metadata }

    /// Publishes new metadata for this node under its next incarnation.
    mutating func handleDescribe(_ metadata: Swim.Metadata, at now: Instant, into effects: inout Effects) {
        guard lifecycle == .active else { return effects.output(.ignored(.notTakingPart)) }
        guard fits(metadata) else { return effects.output(.ignored(.metadataTooLong)) }
        guard metadata != notices[id]?.metadata ?? Swim.Metadata() else { return }
        guard incarnation < .limit else { return effects.output(.ignored(.incarnationExhausted)) }
        self.metadata = metadata
        advertise(incarnation.next, at: now, into: &effects)
        publish(at: now, into: &effects)
    }

    /// Returns whether metadata fits in a message by itself.
    private func fits(_ metadata: Swim.Metadata) -> Bool {
        let notice = Swim.MetadataNotice(id, at: .limit, metadata)
        return metadata.byteCount <= Swim.Metadata.byteLimit
            && notice.byteCount + Swim.Message.headerBytes <= settings.maxPayloadBytes
    }

    /// Disseminates this node's metadata at its current incarnation.
    mutating func publish(at now: Instant, into effects: inout Effects) {
        let notice = Swim.MetadataNotice(id, at: incarnation, metadata)
        store(notice)
        spread(notice, at: now, into: &effects)
    }

    /// Returns the locally known version of a member's metadata.
    func stamp(of node: NodeID) -> Swim.MetadataVersion { notices[node]?.stamp ?? .none }

    /// Applies a member's metadata, or a reference to it.
    ///
    /// Metadata at an incarnation also proves that the member was alive at it.
    ///
    /// - Parameter spreadsNewcomers: Whether new information about other members is disseminated.
    /// - Returns: Whether the notice was new, which includes a reference to unknown metadata.
    /// - Complexity: O(log n) in the number of members with metadata, and O(n) to store that of a new one.
    @discardableResult
    mutating func applyMetadata(
        _ notice: Swim.MetadataNotice, from source: Swim.Source, spreadsNewcomers: Bool = true, at now: Instant,
        into effects: inout Effects
    ) -> Bool {
        if notice.node == id { return refuteMetadata(notice.stamp, at: now, into: &effects) }
        let claim = Swim.Update(notice.node, .alive, notice.version)
        apply(claim, from: source, spreadsNewcomers: spreadsNewcomers, at: now, into: &effects)
        guard members.position(of: notice.node) != nil, stamp(of: notice.node) < notice.stamp else { return false }
        guard let metadata = notice.metadata else { return true }
        store(notice)
        if spreadsNewcomers { spread(notice, at: now, into: &effects) }
        effects.output(.described(notice.node, metadata))
        return true
    }

    /// Overrides metadata from before a restart by publishing the current metadata at a higher incarnation.
    private mutating func refuteMetadata(
        _ stamp: Swim.MetadataVersion, at now: Instant, into effects: inout Effects
    ) -> Bool {
        guard self.stamp(of: id) < stamp else { return false }
        #if MUTANTS
        if Mutant.oldMetadataKept.isEnabled { return false }
        #endif
        let highest = max(incarnation, stamp.version)
        guard highest < .limit else {
            effects.output(.ignored(.incarnationExhausted))
            return false
        }
        advertise(highest.next, at: now, into: &effects)
        publish(at: now, into: &effects)
        return true
    }

    private mutating func store(_ notice: Swim.MetadataNotice) {
        let isLive = members.claim(about: notice.node)?.status.isLive ?? false
        if isLive { noticeHash = noticeHash &- hash(of: notice.node) }
        notices[notice.node] = notice
        if isLive { noticeHash = noticeHash &+ hash(of: notice.node) }
    }

    /// Returns the contribution of a member's metadata to the view hash.
    private func hash(of node: NodeID) -> UInt64 {
        guard let stamp = notices[node]?.stamp else { return 0 }
        let word = UInt64(stamp.version.rawValue) << 32 | UInt64(stamp.fingerprint)
        return Random.finish(Random.absorb(Random.absorb(0x4e4f_5445, node.rawValue), word))
    }

    /// Adds a member's metadata to the view hash when it becomes live, and removes it when it stops being live.
    mutating func updateMetadataHash(of node: NodeID, wasLive: Bool, isLive: Bool) {
        guard wasLive != isLive, !notices.isEmpty else { return }
        let share = hash(of: node)
        noticeHash = isLive ? noticeHash &+ share : noticeHash &- share
    }

    mutating func dropNotice(of node: NodeID) {
        guard !notices.isEmpty, members.position(of: node) == nil else { return }
        notices[node] = nil
    }
}

// MARK: - Synchronizing views

extension Swim.Node {
    /// The hash compared in a sync, which covers the live members, their incarnations and their metadata.
    package var viewHash: UInt64 { members.viewHash &+ noticeHash }

    /// Requests referenced metadata from a peer, in as many messages as necessary.
    mutating func ask(_ mentions: [Swim.MetadataNotice], of peer: NodeID, into effects: inout Effects) {
        send(mentions, as: .ask, to: peer, into: &effects)
    }

    /// Replies with the requested metadata that this node has.
    mutating func handleAsk(_ mentions: [Swim.MetadataNotice], from peer: NodeID, into effects: inout Effects) {
        var answer: [Swim.MetadataNotice] = []
        for mention in mentions {
            if let notice = notices[mention.node], mention.stamp <= notice.stamp { answer.append(notice) }
        }
        send(answer, as: .syncReply(lower: 1, upper: 0, isComplete: false), to: peer, into: &effects)
    }

    private func send(
        _ notices: [Swim.MetadataNotice], as purpose: Swim.Message.Purpose, to peer: NodeID, into effects: inout Effects
    ) {
        var part: [Swim.MetadataNotice] = []
        let room = settings.maxPayloadBytes - Swim.Message.headerBytes
        var budget = room
        for notice in notices where notice.byteCount <= room {
            if notice.byteCount > budget {
                effects.send(Swim.Message(purpose, sender: members.ownClaim, notices: part), to: peer)
                part = []
                budget = room
            }
            budget -= notice.byteCount
            part.append(notice)
        }
        guard !part.isEmpty else { return }
        effects.send(Swim.Message(purpose, sender: members.ownClaim, notices: part), to: peer)
    }
}
