import MeshCore

extension Mesh.Problem.Kind {
    /// A presence was not announced, because its channel was named without the creator; the subject is the name.
    static let presenceRefused: Self = Self("presence-refused")
}

/// Admitting requests to closed channels, and catching requests that omit the creator of one.
extension ChannelLoop {
    /// Returns whether a request may be served now; otherwise its channel has taken it over.
    mutating func admit(_ request: ChannelHost.Request, at now: ClockReading) throws(MeshError) -> Bool {
        let name: Bytes
        var (isEdit, isJoin, needsRole) = (false, false, true)
        switch request {
        case .append(let target, _): (name, isEdit) = (target, true)
        case .perform(let target, .join, _): (name, isJoin) = (target, true)
        case .perform(let target, .create, _):
            try channel(target, rejoins: true, at: now).admitCreation(request, at: now)
            return false
        case .perform(let target, .leave, _), .perform(let target, .delete, _), .perform(let target, .acceptLoss, _):
            (name, needsRole) = (target, false)
        case .health(let target, _) where channels[target]?.phase != nil: return true
        case .inspect(let target, _), .perform(let target, _, _), .health(let target, _), .sync(let target, _, _):
            name = target
        case .command(let target, _):
            guard let error = omittedCreator(of: target) else { return true }
            // The caller awaits no answer.
            host.configuration.problems.report(
                .presenceRefused, subject: "\(target)", "the presence is not announced: \(error)")
            throw error
        case _: return true
        }
        guard name.count > Channel.Address.nameLimit else {
            if !isJoin, let error = omittedCreator(of: name) { throw error }
            // Without the list, a new open channel may have the name of a closed one.
            if isEdit, let listingFailure, try !channel(name, rejoins: true, at: now).hasFiles {
                throw .storage(.explained(listingFailure.text))
            }
            return true
        }
        guard needsRole else { return true }
        return try channel(name, rejoins: isEdit || isJoin, at: now).admit(request, at: now)
    }

    /// Returns an error if this node lacks the open channel of a name, but has or has left a closed one.
    ///
    /// This only catches a mistake. Which channel a name means never depends on what the node knows.
    private func omittedCreator(of name: Bytes) -> MeshError? {
        guard name.count <= Channel.Address.nameLimit, channels[name]?.hasFiles != true else { return nil }
        let joined = channels.values.compactMap { $0.closed != nil && $0.hasFiles ? $0.closed : nil }
        let meant = (joined + left.keys.compactMap { ClosedChannelName(qualified: $0) }).filter { $0.resembles(name) }
        guard !meant.isEmpty else { return nil }
        let own = host.signer.identity?.publicKey
        let options = meant.map { $0.option(on: own) }.sorted(by: >)
        return .omittedCreator(of: name, options: options.prefix(5).joined(separator: " or "))
    }
}

extension MeshError {
    private static let omittedCreatorAdvice: String = "; for the open one, first run \"mesh channel join --open\""

    fileprivate static func omittedCreator(of name: Bytes, options: String) -> MeshError {
        .configuration(
            "\"\(name)\" alone names an open channel, which every node can read; "
                + "for the closed one, name its creator: \(options)\(omittedCreatorAdvice)")
    }

    /// Whether a request was refused because it was probably meant for a closed channel.
    var isOmittedCreator: Bool {
        if case .configuration(let text) = self { text.hasSuffix(Self.omittedCreatorAdvice) } else { false }
    }
}
